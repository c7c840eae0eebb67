package group

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/demes-chat/demes"
)

// Call calls the node's local API: see client.Client.
func (n *Node) Call(method, path string, in, out any) error {
	if err := n.API().Call(context.Background(), method, path, in, out); err != nil {
		return fmt.Errorf("%s %s at %s: %w", method, path, n.Name, err)
	}
	return nil
}

// Must is Call, and ends the run when it fails.
func (n *Node) Must(method, path string, in, out any) {
	n.g.Helper()
	if err := n.Call(method, path, in, out); err != nil {
		n.g.Fatalf("%v\n%s", err, n.g.State())
	}
}

// Chats lists the chats of the node.
func (n *Node) Chats() []demes.ChatView {
	n.g.Helper()
	chats, err := n.API().Chats(context.Background())
	if err != nil {
		n.g.Fatalf("list the chats of %s: %v", n.Name, err)
	}
	return chats
}

// View is the group's chat as this node sees it.
func (n *Node) View() demes.ChatView {
	n.g.Helper()
	chat, err := n.chat(n.g.Chat)
	if err != nil {
		n.g.Fatalf("%v", err)
	}
	return chat
}

func (n *Node) chat(id string) (chat demes.ChatView, err error) {
	err = n.Call("GET", "/chats/"+id, nil, &chat)
	return chat, err
}

// Send sends a message to the group's chat.
func (n *Node) Send(text string) demes.MessageView {
	n.g.Helper()
	message, err := n.TrySend(context.Background(), n.g.Chat, text)
	if err != nil {
		n.g.Fatalf("send %q at %s: %v", text, n.Name, err)
	}
	return message
}

// TrySend sends a text to a chat. However often it is called with the same text, the
// message is stored once.
func (n *Node) TrySend(ctx context.Context, chat, text string) (demes.MessageView, error) {
	return n.API().Send(ctx, chat, text, fmt.Sprintf("%.16x", sha256.Sum256([]byte(text))))
}

// SetFaults replaces the faults of the node's links.
func (n *Node) SetFaults(faults ...demes.LinkFault) {
	n.g.Helper()
	if faults == nil {
		faults = []demes.LinkFault{}
	}
	n.Must("PUT", "/faults", map[string]any{"links": faults}, nil)
}

// Invite makes an invite link to the group's chat.
func (n *Node) Invite() string {
	n.g.Helper()
	var invite demes.InviteView
	n.Must("POST", "/chats/"+n.g.Chat+"/invites", nil, &invite)
	return invite.Link
}

// Log reads all messages of a chat: the settled ones from the first on, those that are not
// settled, and the head after the last settled one.
func (n *Node) Log(chat string) (settled, unsettled []demes.MessageView, head demes.PageHead, err error) {
	after := uint64(0)
	for {
		page, err := n.API().Messages(context.Background(), chat, fmt.Sprintf("after=%d&limit=1000", after))
		if err != nil {
			return nil, nil, head, fmt.Errorf("read the messages of %s: %w", n.Name, err)
		}
		before := len(settled)
		unsettled = nil
		for _, m := range page.Messages {
			if m.Position == nil {
				unsettled = append(unsettled, m)
				continue
			}
			settled, after = append(settled, m), *m.Position
		}
		if len(settled) == before || after >= page.Head.Position {
			return settled, unsettled, page.Head, nil
		}
	}
}

// Describe says in one line how a node sees a chat.
func Describe(c demes.ChatView) string {
	online, voters := count(c)
	host, next, problem := "nobody", "nobody", "none"
	if c.Host != nil {
		host = c.Host.Name
	}
	if c.Next != nil {
		next = c.Next.Name
	}
	if c.Problem != nil {
		problem = c.Problem.Title
	}
	return fmt.Sprintf("%s, %s, host %s, next %s, term %d, generation %d, position %d, head %d %.8s, %d members, %d online, council %d, waits for %q, problem: %s",
		c.Phase, c.Mode, host, next, c.Term, c.Generation, c.Position, c.Head.Index, c.Head.Hash, len(c.Members), online, voters, c.WaitingText, problem)
}

// count returns how many members of a chat are online, and how many are in its council.
func count(c demes.ChatView) (online, voters int) {
	for _, m := range c.Members {
		if m.Online {
			online++
		}
		if m.Council {
			voters++
		}
	}
	return online, voters
}
