package node

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/wire"
)

// ServerRequests returns the component that adds servers to this member's chats.
func (n *Node) ServerRequests() *servers.Requests { return n.serverRequests }

// serverChooser gives the requests to servers access to the chats. It implements servers.Chats.
type serverChooser struct{ offerer }

func (s serverChooser) Views() (all []demes.ChatView) {
	for _, r := range s.runners() {
		v := r.feed.Last()
		isIn := v.Phase == demes.PhaseLive || v.Phase == demes.PhaseLobby
		if isIn && v.Request == nil {
			all = append(all, v)
		}
	}
	return all
}

func (s serverChooser) CheckMayChoose(ctx context.Context, id demes.ChatID) error {
	_, err := readChat(ctx, s.chats, id, func(_ *runner, c *chat.Chat) (bool, error) { return true, c.Mailbox().Boxes().CheckSetRelays() })
	return err
}

func (s serverChooser) KeeperLink(ctx context.Context, id demes.ChatID, old string) (string, error) {
	open, err := s.Invites(ctx, id)
	if err != nil {
		return "", err
	}
	if old != "" && slices.ContainsFunc(open, func(i demes.OpenInviteView) bool { return i.ID == s.InviteID(old) }) {
		return old, nil
	}
	link, _, err := s.InviteKeeper(ctx, id)
	return link, err
}

func (s serverChooser) Use(ctx context.Context, id demes.ChatID, keeper demes.DeviceID, takesApp bool) error {
	if takesApp {
		_, err := s.mail.Operations().UseServer(ctx, id, keeper, true)
		return err
	}
	return s.mail.Operations().UseServerMailbox(ctx, id, keeper)
}

func (s serverChooser) Ask(ctx context.Context, to wire.Target, request []byte) ([]byte, error) {
	answer, _, err := s.transport.Join(ctx, to, request)
	return answer, err
}

// AddHomeServer gives a chat that the user has just founded the server to which the user has agreed, if any. Until the
// server is in, the chat shares the mailbox of the home chat.
func (cs *chats) AddHomeServer(ctx context.Context, id demes.ChatID) error {
	home, isAgreed, err := cs.serverRequests.AddToNew(ctx, id)
	if err != nil || !isAgreed {
		return err
	}
	return cs.inheritFrom(ctx, id, home)
}

// ChatsSharingMailbox returns the titles of the user's other chats whose mailbox is that of a chat at a server. They
// lose it when the server is removed from that chat.
func (cs *chats) ChatsSharingMailbox(ctx context.Context, id demes.ChatID) ([]string, error) {
	tag, err := readChat(ctx, cs, id, func(_ *runner, c *chat.Chat) (string, error) {
		return wire.ServerTag(c.Facts().State().Group.ID()), nil
	})
	if err != nil {
		return nil, err
	}
	var titles []string
	for _, r := range cs.runners() {
		if r.id != id && slices.ContainsFunc(cs.mail.Relays(r.id), func(url string) bool { return wire.HasServerTag(url, tag) }) {
			titles = append(titles, r.feed.Last().Title)
		}
	}
	return titles, nil
}
