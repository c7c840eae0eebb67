package node

import (
	"context"
	"crypto/ed25519"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// joins gives the embedded field of Node a name that is not exported.
type joins = join.Joins

// entrance lets joins into the chats of this node. It implements join.Chats.
type entrance struct{ *chats }

// Room implements join.Chats.
func (e *entrance) Room() error { return e.room() }

// IsMember implements join.Chats.
func (e *entrance) IsMember(ctx context.Context, id demes.ChatID) bool {
	return e.holds(ctx, id, func(*chat.Chat) bool { return true })
}

// IsStranded implements join.Chats.
func (e *entrance) IsStranded(ctx context.Context, id demes.ChatID, invite ed25519.PublicKey) bool {
	return e.holds(ctx, id, func(c *chat.Chat) bool {
		if c.Phase != demes.PhaseLive || !c.Recovery.IsAlone() || len(invite) != ed25519.PublicKeySize {
			return false
		}
		known := c.State.Invites[[32]byte(invite)]
		return known == nil || c.IsConnected(known.Author) && !c.SameLine(known.Author)
	})
}

// isIn reports whether this device is in the chat already and stays in it, whatever state somebody
// has sent. It moves to that state only if
//   - it has nobody else in the chat that it has,
//   - it was let in anew there, so the others have gone on without it,
//   - and a member whom it knows has signed to be there. Otherwise anybody could lure away a member
//     who is alone.
func (e *entrance) isIn(ctx context.Context, id demes.ChatID, sent *chat.Chat) bool {
	return e.holds(ctx, id, func(c *chat.Chat) bool {
		here, there := c.State.Members[e.me.Device], sent.State.Members[e.me.Device]
		var moved []demes.DeviceID // whom it knows, and who have signed to be there
		for d, stand := range sent.Lines.Stands {
			if stand.Line == sent.State.Head.Line && d != e.me.Device && c.State.IsMember(d) {
				moved = append(moved, d)
			}
		}
		anew := here != nil && there != nil && (here.SinceIndex != there.SinceIndex || here.SinceMs != there.SinceMs)
		return !anew || len(moved) == 0 || !c.Recovery.IsAlone(moved...)
	})
}

// holds reports whether this device is in a chat of which something is true.
func (e *entrance) holds(ctx context.Context, id demes.ChatID, what func(*chat.Chat) bool) bool {
	r := e.runner(id)
	if r == nil || r.feed.hidden.Load() {
		return false
	}
	yes, err := ask(ctx, r, nil, func(c *chat.Chat) (bool, error) {
		return (c.Phase == demes.PhaseLobby || c.Phase == demes.PhaseLive) && what(c), nil
	})
	return err == nil && yes
}

// findInviter returns an error for the user if this device is alone in its chat, and does not know the
// person who made the invite. Otherwise this device is where the invite leads: another join was
// faster, or it never left.
func (e *entrance) findInviter(ctx context.Context, id demes.ChatID, sent *chat.Chat, inviter *demes.AccountID) error {
	var early, left bool
	var name string
	if !e.holds(ctx, id, func(c *chat.Chat) bool {
		for d, m := range sent.State.Members {
			if inviter != nil && m.Account == *inviter {
				_, was := c.State.Gone[d]
				name, left = m.Name, left || was
			}
		}
		early = c.Recovery.IsSearching(e.now())
		return name != "" && !c.State.People()[*inviter] && c.Recovery.IsAlone()
	}) {
		return nil
	}
	switch {
	case early:
		return join.ErrEarly
	case left:
		return demes.Problem(demes.CodeWrongPhase, name+" is no longer in this chat",
			"This invite does not lead to the other members. To write to "+name+", start another chat.")
	}
	return demes.Problem(demes.CodeWrongPhase, name+" is not in your copy of this chat yet",
		fmt.Sprintf("%s joined while you were away, and nobody who knows both of you is online. Open the chat, continue without the missing members, and send %s an invite. No messages are lost.", name, name))
}

// Enter implements join.Chats.
func (e *entrance) Enter(ctx context.Context, id demes.ChatID, base *wire.Base, inviter *demes.AccountID, keys *mls.KeyPackageSecrets) error {
	e.entering.Lock()
	defer e.entering.Unlock()
	check := chat.CheckBase
	if keys == nil {
		check = chat.CheckKeeperBase
	}
	if err := check(base, id, e.me.Device, inviter); err != nil {
		return err
	}
	c, err := chat.Enter(e.chatConfig(), e.now(), base, keys)
	if err != nil {
		return err
	}
	if e.isIn(ctx, id, c) {
		return e.findInviter(ctx, id, c, inviter)
	}
	if c.Phase == demes.PhaseLeft || c.Phase == demes.PhaseRemoved {
		return demes.Problem(demes.CodeWrongPhase, "You have just left this chat", "The members are still removing you, for which most of them have to be online. Use the link again in a few minutes.")
	}
	if e.isDeleted(id) {
		return e.enterDeleted(ctx, id, c)
	}
	var saved *journal.Saved
	if old := e.runner(id); old != nil { // this device was a member before
		stayed := e.IsMember(ctx, id)
		e.end(old)
		if saved, err = e.store.Load(id); err != nil {
			return err
		}
		c.Inherit(saved, stayed)
	}
	_, err = e.begin(ctx, c, saved)
	return err
}
