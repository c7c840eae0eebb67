package node

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

// keptChats gives a server's admissions access to its chats. It implements servers.Keeper.
type keptChats struct{ n *Node }

func (k keptChats) ChatsOf(ctx context.Context, d demes.DeviceID) ([]demes.ChatID, demes.AccountID) {
	return k.n.chatsOf(ctx, d)
}

// chatsOf returns the chats in which a device is a member and not being removed, and its account.
func (cs *chats) chatsOf(ctx context.Context, d demes.DeviceID) (ids []demes.ChatID, account demes.AccountID) {
	for _, r := range cs.runners() {
		if in := r.members.Load(); in != nil && in.devices[d] == nil { // a chat that has just started has no list yet
			continue
		}
		owner, _ := submitToRunner(ctx, r, nil, func(c *chat.Chat) (*demes.AccountID, error) { // nil if the chat has stopped
			m := c.Facts().State().Members[d]
			if m == nil || c.Roster().IsOut(d) || c.Facts().Gone() {
				return nil, nil
			}
			return new(m.Account), nil
		})
		if owner != nil {
			ids, account = append(ids, r.id), *owner
		}
	}
	return ids, account
}

func (k keptChats) Serves(id demes.ChatID) bool {
	r := k.n.runner(id)
	return r != nil && !r.feed.Hidden() && r.isIn()
}

// homeChats returns the chats that this keeper is in by its operator's choice.
func (cs *chats) homeChats() (ids []demes.ChatID) {
	for _, r := range cs.allRunners() {
		if r.isIn() && cs.admissions.IsHome(r.id) {
			ids = append(ids, r.id)
		}
	}
	return ids
}

// HomeChats returns the chats whose members may bring further chats to this server.
func (n *Node) HomeChats() ([]demes.ChatID, error) {
	if n.server == nil {
		return nil, errNoServer
	}
	return n.homeChats(), nil
}

// MoveHomeChat makes a chat of this server a home chat in place of another. Whoever is only in the old one can then
// bring no more chats.
func (n *Node) MoveHomeChat(ctx context.Context, from, to demes.ChatID) error {
	homes, err := n.HomeChats()
	if err != nil {
		return err
	}
	if !slices.Contains(homes, from) || from == to || !(keptChats{n}).Serves(to) {
		return demes.Problem(demes.CodeBadInput, "Name a home chat of this server, and another of its chats", "List them with: demes node home-chat")
	}
	tag, err := readChat(ctx, n.chats, from, func(_ *runner, c *chat.Chat) (string, error) {
		return wire.ServerTag(c.Facts().State().Group.ID()), nil
	})
	if err == nil {
		err = n.admissions.MoveHome(from, tag, to)
	}
	n.wakeAll() // the two chats send new offers
	return err
}

// isIn reports whether this device is in the chat. Any goroutine may call it.
func (r *runner) isIn() bool {
	in := r.members.Load()
	return in != nil && in.active != nil
}

func (k keptChats) Release(ctx context.Context, id demes.ChatID) bool {
	joins := k.n.announcer.joins.Load()
	if k.Serves(id) || joins == nil || joins.IsWaitingFor(id) {
		return false
	}
	if r := k.n.runner(id); r != nil && r.feed.Last().Phase == demes.PhaseRemoved {
		_ = k.n.DeleteChat(ctx, id) // the next call retries
	}
	return k.n.runner(id) == nil
}

func (k keptChats) IsDeleted(id demes.ChatID) bool {
	r := k.n.runner(id)
	return r != nil && r.feed.Hidden()
}

func (k keptChats) Join(ctx context.Context, from demes.DeviceID, link *wire.Link) error {
	return k.n.announcer.joins.Load().Serve(ctx, from, link)
}

// handleServe returns the encoded answer to a device that asks this server to join a chat.
func (a *announcer) handleServe(ctx context.Context, hold time.Duration, from demes.DeviceID, ask *wire.ServeAsk) []byte {
	switch {
	case a.chats.server == nil:
		return refusal(demes.CodeRefused)
	case a.joins.Load() == nil:
		return refusal(demes.CodeTooMany)
	}
	answer := a.chats.admissions.Handle(ctx, hold/2, from, ask) // a stranger's connection must last for a check and a request
	if answer.GetState() != wire.JoinAnswer_REFUSED {
		own := a.chats.server.Offer()
		answer.Server = &wire.ServerOffer{Origin: own.Origin, ServesApp: own.ServesApp}
	}
	return wire.Marshal(answer)
}

// SetupLink returns a link with which one chat can add this server.
func (n *Node) SetupLink(ctx context.Context) (link string, expires time.Time, err error) {
	if n.server == nil {
		return "", time.Time{}, errNoServer
	}
	secret, notAfter, err := n.admissions.NewSecret()
	if err != nil {
		return "", time.Time{}, err
	}
	n.transport.Expect(ctx, nil)
	all := n.transport.Addresses()
	contact := &wire.Contact{Addresses: trimAddresses(all)}
	if pipe := wire.PipeAddress(all); pipe != "" {
		contact.Addresses = append(contact.Addresses, pipe)
	}
	content := wire.PutSetupLink(&wire.SetupLink{Device: n.me.Device[:], Secret: secret, Contact: contact, NotAfterMs: notAfter})
	return n.server.Offer().Origin + "/" + content, time.UnixMilli(notAfter).UTC(), nil
}
