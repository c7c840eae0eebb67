package node

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// An account sync mails the user's blocks, chat requests and later chats to another of their devices that has no
// link to this one (spec/members.md#dispatches). They travel in one frame, so that no chat arrives before the block
// or request that applies to it.

const (
	syncTopic = "account"
	syncTTL   = 28 * 24 * time.Hour
	// maxSyncedChats limits the chats in one sync. The others follow as the device joins these.
	maxSyncedChats = 32
)

// syncState identifies the inputs of a sync, so that an unchanged one is not built again.
type syncState struct {
	carrier demes.ChatID
	consent uint64     // its version
	missing demes.Hash // of the chats that the device is not in
	steps   int        // how many of them are worth a push
}

// mailSyncs queues a sync for each of the user's devices that has no link, if its inputs have changed.
func (a *announcer) mailSyncs(ctx context.Context) {
	cs := a.chats
	isLinked := func(d demes.DeviceID) bool { return d == cs.me.Device || cs.links.IsUp(d) }
	if !slices.ContainsFunc(a.own, func(d demes.DeviceID) bool { return !isLinked(d) }) {
		return
	}
	for device, carrier := range cs.carriersTo(cs.me.Account) {
		if isLinked(device) {
			continue
		}
		missing := cs.mailedChatsWithout(device)
		var ids []byte
		steps := 0
		for _, id := range missing {
			ids = append(ids, id[:]...)
			if cs.isWorthPush(id) {
				steps++
			}
		}
		state := syncState{carrier, cs.consent.Version(), demes.Sum(ids), steps}
		if a.syncStates[device] != state {
			a.syncStates[device] = state
			cs.mailSync(ctx, device, carrier, missing)
		}
	}
}

// isWorthPush reports whether a device that seems to lack a chat should be woken for it.
func (cs *chats) isWorthPush(id demes.ChatID) bool {
	r := cs.runner(id)
	return r != nil && r.hasMessage.Load() && r.hasReadMail.Load()
}

// mailedChatsWithout returns the live chats that have a mailbox, and do not have the device as a member.
func (cs *chats) mailedChatsWithout(device demes.DeviceID) (ids []demes.ChatID) {
	for _, r := range cs.runners() {
		readers := r.mailReaders()
		if _, isMember := readers[device]; len(readers) > 0 && !isMember {
			ids = append(ids, r.id)
		}
	}
	return ids
}

// mailSync builds the sync for a device, and queues it in the mailbox of the carrier chat.
func (cs *chats) mailSync(ctx context.Context, device demes.DeviceID, carrier demes.ChatID, missing []demes.ChatID) {
	out := &wire.AccountSync{Consent: cs.consent.Parts()}
	version := slices.Clone(out.Consent) // without titles and contacts, which change often
	var steps []string
	for _, id := range missing {
		one := cs.joinInfoFor(ctx, id, device)
		canReturnByMail := one != nil && !one.GetAgain()
		if !canReturnByMail || len(out.Chats) == maxSyncedChats {
			continue
		}
		out.Chats = append(out.Chats, one)
		version = append(version, slices.Concat(one.GetChat(), one.GetInvitee()))
		if cs.isWorthPush(id) {
			steps = append(steps, joinStep(id))
		}
	}
	cs.inMailbox(ctx, carrier, func(m *dispatch.Queue) {
		if len(version) == 0 {
			m.Withdraw(device, syncTopic)
			return
		}
		frame := &wire.Frame{Kind: &wire.Frame_AccountSync{AccountSync: out}}
		m.Send(dispatch.Dispatch{To: device, Topic: syncTopic, Version: demes.Sum(version...), Frame: frame, TTL: syncTTL.Milliseconds(), Steps: steps})
	})
}

// applyMailedSyncs handles the syncs that have arrived.
func (a *announcer) applyMailedSyncs(ctx context.Context) {
	handleEach(a, &a.chats.mailedSyncs, func(from demes.DeviceID, in *wire.AccountSync) error { return a.applySync(ctx, from, in) })
}

// applySync merges the blocks and requests of a sync, and then starts joining its chats. It is idempotent.
func (a *announcer) applySync(ctx context.Context, from demes.DeviceID, in *wire.AccountSync) error {
	for _, part := range in.GetConsent() {
		if err := a.chats.mergeConsent(ctx, part); err != nil {
			return err
		}
	}
	for _, one := range in.GetChats()[:min(len(in.GetChats()), maxSyncedChats)] {
		if a.joins.Load().IsJoining(demes.ChatID(wire.HashOf(one.GetChat()))) { // that join may yet be refused
			a.chats.mailedSyncs.add(from, &wire.AccountSync{Chats: []*wire.AddedChat{one}}, maxSyncedChats)
			continue
		}
		if err := a.handleOwnChat(ctx, from, one); journal.IsStorageError(err) {
			return err
		}
	}
	return nil
}
