package node

import (
	"context"
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

// A person has one name. Like their picture, it reaches their other devices through the chats, so the devices need
// not be online together. The last write wins.

// Rename changes the user's display name, in every chat and on all of the user's devices.
func (n *Node) Rename(ctx context.Context, name string) error {
	if err := n.me.ChooseName(name, max(n.now().Wall, n.me.ChosenName().GetChosenMs()+1)); err != nil {
		return err
	}
	n.hub.Publish(demes.LiveEvent{Type: "account"})
	var problems []error
	for _, r := range n.runners() {
		if err := n.announceNameIn(ctx, r.id); !isUnknownChat(err) {
			problems = append(problems, err)
		}
	}
	return errors.Join(problems...)
}

// announceNameIn announces the user's name in a chat that has another.
func (cs *chats) announceNameIn(ctx context.Context, id demes.ChatID) error {
	return cs.change(ctx, id, func(r *runner, c *chat.Chat, now demes.Now) error {
		for _, m := range c.Facts().State().Members {
			if m.Account == cs.me.Account && m.Name != cs.me.Name() {
				return r.announceName(now, cs.addresses())
			}
		}
		return nil
	})
}

// announceName queues an event that sets the user's display name in the chat. It does nothing if that name is
// already queued, or this device is not a member.
func (r *runner) announceName(now demes.Now, addresses []string) error {
	c, chosen := r.chat, r.me.ChosenName()
	if r.announcedName == chosen.GetChosenMs() || !c.Facts().State().IsMember(c.Facts().Self()) {
		return nil
	}
	if c.Facts().Phase() == demes.PhaseLeft || c.Facts().Phase() == demes.PhaseRemoved {
		return nil
	}
	if c.Roster().IsSecluded() {
		addresses = c.Facts().State().Members[c.Facts().Self()].Addresses
	} else if wire.IsRequest(addresses) { // the acceptance has not settled yet
		addresses = r.addresses()
	}
	err := c.At(now).Outbox().PublishName(chosen, addresses)
	if err == nil {
		r.announcedName = chosen.GetChosenMs()
	}
	return err
}

// syncName compares the user's display name in the chat with the name in the profile, and overwrites the older
// with the newer. As an exception, a name chosen when joining the chat is kept until the user's next rename.
func (r *runner) syncName(now demes.Now) {
	own, there, me := r.me.ChosenName(), r.chat.Roster().ChosenName(r.me.Account), r.chat.Facts().State().Members[r.me.Device]
	switch {
	case there.GetChosenMs() > own.GetChosenMs():
		if r.me.ChooseName(there.GetName(), there.GetChosenMs()) == nil { // otherwise retried in the next turn
			r.hub.Publish(demes.LiveEvent{Type: "account"})
			r.profileChanged()
		}
	case me == nil || own.GetChosenMs() <= me.SinceMs && !me.IsRequested(): // a prepared request can be months old
	case me.Name != own.GetName() || r.chat.Roster().Name(r.me.Device) != own.GetName():
		_ = r.announceName(now, me.Addresses) // if the chat rejects it now, it is retried in the next turn
	case there.GetChosenMs() == own.GetChosenMs():
		r.announcedName = 0 // an address update that was written meanwhile still has the old name
	}
}
