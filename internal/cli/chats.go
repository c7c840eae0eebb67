package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/platform/pace"
)

func newCommand(p *program) *cobra.Command {
	var lobby, notes bool
	var with []string
	command := &cobra.Command{
		Use:   "new [TITLE]",
		Short: "Create a chat",
		Long: `Create a chat, and print its id. You can write at once: the first person who
joins also gets the messages from before.

People whom you share a chat with need no invite link: demes new --with Ben opens
your chat with Ben. He joins by himself when he is online.

With --notes, the command opens your notes to self: one chat that only your own
devices are in. Write there with demes send --chat "Note to self".

With --lobby, people gather first, and the chat begins when you start it.`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(with) > 0 || notes {
				return takesOne("title")(cmd, args)
			}
			return needs("a title")(cmd, args)
		},
	}
	command.Flags().BoolVar(&lobby, "lobby", false, "wait in a lobby until you start the chat with demes chat start")
	command.Flags().BoolVar(&notes, "notes", false, "open your notes to self, and create them if there are none")
	command.Flags().StringSliceVar(&with, "with", nil, "add the person with this `NAME`, whom you know from another chat; can be repeated")
	return p.nodeCommand(command, func(ctx context.Context, t *task) error {
		people, err := t.known(ctx, with)
		if err != nil {
			return err
		}
		body := map[string]any{"title": strings.Join(t.args, " "), "lobby": lobby, "with": people}
		if notes { // a node of an earlier release refuses the field
			body["notes"] = true
		}
		chat, err := client.Post[demes.ChatView](ctx, t.node, "/chats", body)
		if err != nil {
			return err
		}
		t.answer(chat, "%s\n", chat.ID)
		return nil
	})
}

// chatList is how the API and --json list chats.
type chatList struct {
	Chats     []demes.ChatView `json:"chats"`
	Returning []demes.JoinView `json:"returning"` // those that this device is still rejoining
}

func (t *task) chats(ctx context.Context) (chatList, error) {
	return client.Get[chatList](ctx, t.node, "/chats")
}

func chatsCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{Use: "chats", Short: "List your chats"}, func(ctx context.Context, t *task) error {
		list, err := t.chats(ctx)
		if err != nil {
			return err
		}
		rows := [][]string{{"ID", "TITLE", "UNREAD", "MEMBERS", "STATE"}}
		for _, chat := range list.Chats {
			rows = append(rows, []string{short(chat.ID), chat.Title, fmt.Sprint(chat.Desk.Unread), fmt.Sprint(len(otherPeople(chat)) + 1), summary(chat)})
		}
		for _, join := range list.Returning {
			rows = append(rows, []string{short(join.Chat), join.Title, "-", "-", rejoinState(join)})
		}
		t.answerTable(list, rows)
		return nil
	})
}

// summary is a chat's problem or its state, for a table. demes status --verbose shows both,
// and what to do about the problem.
func summary(chat demes.ChatView) string {
	if problem := problemOf(chat); problem != nil {
		return "! " + problem.Title
	}
	return stateOf(chat)
}

// stateOf says in a few words how a chat is.
func stateOf(chat demes.ChatView) string {
	state := string(chat.Phase)
	switch {
	case chat.Apart != nil:
		state += ", " + apartAdvice(chat)
	case isHostStalled(chat):
		state += fmt.Sprintf(", nothing gets through at %s's device: see %s", chat.Host.Name, commandFor(chat, "chat continue"))
	case chat.Phase == demes.PhaseLive && chat.Mode == demes.ModeProvisional:
		state += ", waiting for " + cmp.Or(chat.WaitingText, "members")
		if slices.ContainsFunc(chat.Members, func(m demes.MemberView) bool { return m.Incompatible }) {
			state += " (an update is needed: see demes member list)"
		} else if chat.MembersChanging {
			state += " (to change members)"
		}
	}
	if chat.CatchingUp != nil {
		state += fmt.Sprintf(", catching up: %d of %d", chat.CatchingUp.Done, chat.CatchingUp.Total)
	}
	if len(chat.Knocks) > 0 {
		state += fmt.Sprintf(", %d asking to join (see demes member knocks)", len(chat.Knocks))
	}
	return state + consentState(chat) + deskState(chat.Desk)
}

// rejoinState says in a few words why this device is not back in a chat yet.
func rejoinState(join demes.JoinView) string {
	switch {
	case join.Problem != nil:
		return "! " + join.Problem.Title
	case join.Waits != "":
		return "rejoining, waiting for " + join.Waits
	}
	return "rejoining"
}

// startWithin is how long measuring the members and the first election may take.
const startWithin = 30 * time.Second

func startCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "start",
		Short: "Start a chat that is still in its lobby",
		Long: `Start a chat that is still in its lobby. Only its founder can do that. DeMes
measures the connections between all members, and the best connected one becomes
the host.

The command ends when the chat has started. From then on people need an invite
to join.`,
	}, func(ctx context.Context, t *task) error {
		if err := t.node.Call(ctx, "POST", t.inChat("start"), nil, nil); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, startWithin)
		defer cancel()
		for {
			chat, err := client.Get[demes.ChatView](ctx, t.node, t.inChat())
			if err != nil {
				return err
			}
			if chat.Phase != demes.PhaseLobby {
				t.answer(chat, "")
				return nil
			}
			if !pace.Sleep(ctx, lookEvery) {
				return demes.Problem(demes.CodeUnreachable, "The chat is still starting", "Check its progress with demes status.")
			}
		}
	})
}

func leaveCommand(p *program) *cobra.Command {
	var yes bool
	command := &cobra.Command{
		Use:         "leave",
		Annotations: map[string]string{requestRule: requestsEqual},
		Short:       "Leave a chat",
		Long: `Leave a chat, on all your devices. On a terminal you are asked first.

A script needs no answer: it leaves unless its standard input holds a line other
than y or yes. With --yes, the command does not read its input.`,
	}
	command.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return p.listedChatCommand(command, func(ctx context.Context, t *task) error {
		if !yes {
			sure, err := t.confirmUnlessScript(ctx, fmt.Sprintf("Leave %s on all your devices? You will need a new invite to come back.", inQuotes(t.chat.Title)))
			if err != nil || !sure {
				return err
			}
		}
		return t.node.Call(ctx, "POST", t.inChat("leave"), nil, nil)
	})
}
