package runner

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// IsMemberAnd reports whether this device is a member of the given chat and the chat satisfies the given
// predicate.
func (cs *Set) IsMemberAnd(ctx context.Context, id demes.ChatID, cond func(*chat.Chat) bool) bool {
	r := cs.Runner(id)
	if r == nil || r.IsDeleted() {
		return false
	}
	yes, err := r.Query(ctx, nil, func(c *chat.Chat) (bool, error) {
		return (c.Facts().Phase() == demes.PhaseLobby || c.Facts().Phase() == demes.PhaseLive) && cond(c), nil
	})
	return err == nil && yes
}

// Enter completes joining a chat: it validates the snapshot received from a member, and then starts and persists
// the chat. Any earlier local copy of the chat is replaced. inviter is the account that made the invite, or nil.
// If keys is nil, this device joins as a storage-only peer.
func (cs *Set) Enter(ctx context.Context, id demes.ChatID, from demes.DeviceID, base *wire.Base, inviter *demes.AccountID, keys *mls.KeyPackageSecrets, otherKeys ...*mls.KeyPackageSecrets) error {
	cs.entering.Lock()
	defer cs.entering.Unlock()
	if cs.restoring.Load() {
		return ErrRestoring
	}
	c, err := chat.CheckAndEnter(cs.cfg.ChatConfig(), cs.cfg.Now(), base, id, inviter, keys, otherKeys...)
	if err != nil {
		return err
	}
	stayed := cs.IsMemberAnd(ctx, id, func(*chat.Chat) bool { return true })
	if stayed {
		enters := false // only the chat's goroutine writes it
		moves, err := cs.Runner(id).Query(ctx, func(old *chat.Chat, now demes.Now) (err error) {
			enters, err = old.HandleInviteState(now, from, c)
			old.Mailbox().FollowWelcome(from, base.GetMailboxes())
			return err
		}, func(*chat.Chat) (bool, error) { return enters, nil })
		if !moves {
			return err
		}
	}
	if c.Facts().Phase() == demes.PhaseLeft || c.Facts().Phase() == demes.PhaseRemoved {
		return demes.Problem(demes.CodeWrongPhase, "You have just left this chat", "The members are still removing you, for which most of them have to be online. Use the link again in a few minutes.")
	}
	if cs.IsDeleted(id) {
		return cs.enterDeleted(ctx, id, c)
	}
	if old := cs.Runner(id); old != nil { // this device was a member before
		// The error of a stopped chat is ignored, so that a join can replace it.
		isStale, _ := old.Query(ctx, nil, func(own *chat.Chat) (bool, error) { return own.WasRemovedSince(c), nil })
		if isStale {
			return join.ErrEarly
		}
		return cs.replace(ctx, old, c, stayed)
	}
	_, err = cs.StartNew(ctx, c)
	return err
}

// enterDeleted completes rejoining a chat that the user had deleted, starting from a snapshot that a member has
// sent. No data of the earlier membership is visible afterwards. It returns join.ErrEarly if the snapshot predates
// this device's departure.
func (cs *Set) enterDeleted(ctx context.Context, id demes.ChatID, snapshot *chat.Chat) error {
	if old := cs.Runner(id); old != nil {
		leaving, _ := old.Query(ctx, nil, func(c *chat.Chat) (bool, error) { // a chat that has stopped does not leave
			here, there := c.Facts().State().Members[c.Facts().Self()], snapshot.Facts().State().Members[c.Facts().Self()]
			isSameMembership := here != nil && there != nil && here.SinceIndex == there.SinceIndex
			return c.IsNeeded() && isSameMembership, nil
		})
		if leaving { // the responding member has not received the leave yet
			return join.ErrEarly
		}
		if err := cs.purge(old); err != nil {
			return err
		}
	}
	saved, err := cs.cfg.Store.Load(id)
	if err != nil {
		return err
	}
	if err := snapshot.CheckRemnant(saved); err != nil {
		return err
	}
	if err := snapshot.Inherit(saved, false); err != nil {
		return err
	}
	_, err = cs.StartNew(ctx, snapshot)
	return err
}

// Adopt makes this device the only member of a notes-to-self chat that was restored from a backup. It does nothing
// unless the chat's previous devices are all revoked, which leaves nobody to admit this device.
func (cs *Set) Adopt(ctx context.Context, id demes.ChatID, addresses []string) error {
	cs.entering.Lock()
	defer cs.entering.Unlock()
	r := cs.Runner(id)
	if r == nil || r.IsDeleted() || r.stopped.Load() {
		return nil
	}
	next, err := r.Query(ctx, nil, func(c *chat.Chat) (*chat.Chat, error) {
		if !c.IsOrphaned() {
			return nil, nil
		}
		return c.Adopt(cs.cfg.Now(), cs.cfg.Me.Name(), addresses)
	})
	if err != nil || next == nil {
		return err
	}
	return cs.replace(context.WithoutCancel(ctx), r, next, false)
}

// AddStored has store write a chat that this device lacks, and starts it. It does nothing if the chat exists, or a
// backup is being restored.
func (cs *Set) AddStored(id demes.ChatID, store func() error) error {
	cs.entering.Lock()
	defer cs.entering.Unlock()
	if cs.Runner(id) != nil || cs.restoring.Load() {
		return nil
	}
	if err := store(); err != nil {
		return err
	}
	return cs.openStored(id)
}
