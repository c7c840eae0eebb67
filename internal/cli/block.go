package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

// blockedList is how the API and --json list the people who are blocked.
type blockedList struct {
	Blocked []demes.BlockedView `json:"blocked"`
}

func acceptCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:         "accept",
		Annotations: map[string]string{requestRule: requestsFirst},
		Short:       "Accept a chat that somebody has added you to",
		Long: `A chat that somebody has added you to is a request: it notifies you once at most,
and the others do not see whether you read or type. Accept it to end that. Writing
in it does the same.

If you do not want it, use demes chat delete, and perhaps demes member block.`,
	}, func(ctx context.Context, t *task) error {
		return t.node.Call(ctx, "POST", t.inChat("accept"), nil, nil)
	})
}

func blockCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{
		Use:   "block [NAME]",
		Short: "Block a person, or list who is blocked",
		Long: `Block a person, on all your devices. Without a name, list who is blocked. The
id of an account works in the place of a name.

They cannot add you to chats. What they write in a chat of two is discarded, and
they do not see whether you read. In groups you still see each other's messages,
but theirs do not notify you. They are not told, but may guess it.`,
		Args: takesOne("name"),
	}, func(ctx context.Context, t *task) error {
		if len(t.args) == 0 {
			return t.listBlocked(ctx)
		}
		account, err := t.anybody(ctx, t.args[0])
		if err != nil {
			return err
		}
		return t.setBlocked(ctx, "PUT", account)
	})
}

func unblockCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{
		Use:   "unblock NAME",
		Short: "Unblock a person",
		Long:  "Unblock a person. What they wrote to you in the meantime does not come back.",
		Args:  needs("a name"),
	}, func(ctx context.Context, t *task) error {
		list, err := client.Get[blockedList](ctx, t.node, "/blocked")
		if err != nil {
			return err
		}
		if len(list.Blocked) == 0 {
			return demes.Problem(demes.CodeUnknownMember, "Nobody is blocked", "There is nothing to do.")
		}
		var people []demes.Peer
		for _, one := range list.Blocked {
			people = append(people, demes.Peer{Device: one.Account, Name: one.Name})
		}
		who, err := choosePeer(people, t.args[0], "blocked person")
		if err != nil {
			return err
		}
		return t.setBlocked(ctx, "DELETE", who.Device)
	})
}

// anybody returns the account that a word is, or of the person whom it names in any chat.
func (t *task) anybody(ctx context.Context, word string) (account string, err error) {
	if id, err := demes.ParseAccountID(word); err == nil {
		return id.String(), nil
	}
	accounts, err := t.known(ctx, []string{word})
	if err != nil {
		return "", err
	}
	return accounts[0], nil
}

func (t *task) setBlocked(ctx context.Context, method, account string) error {
	var list blockedList
	if err := t.node.Call(ctx, method, client.Path("blocked", account), nil, &list); err != nil {
		return err
	}
	t.answer(list, "")
	return nil
}

func (t *task) listBlocked(ctx context.Context) error {
	list, err := client.Get[blockedList](ctx, t.node, "/blocked")
	if err != nil {
		return err
	}
	rows := [][]string{{"ACCOUNT", "NAME", "SINCE"}}
	for _, one := range list.Blocked {
		rows = append(rows, []string{short(one.Account), one.Name, one.Since.Local().Format(minuteFormat)})
	}
	t.answerTable(list, rows)
	return nil
}

// consentState continues a chat's state with what the user has not agreed to.
func consentState(chat demes.ChatView) string {
	switch {
	case chat.Blocked:
		return ", blocked"
	case chat.Request != nil:
		return ", request from " + chat.Request.Name + " (see demes chat accept)"
	}
	return ""
}
