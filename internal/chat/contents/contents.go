// Package contents decrypts, stores and renders the messages of a chat.
//
// The order of a chat does not depend on the plaintext of its events, so a content (plaintext) can arrive after
// its event. Each is decrypted as soon as this device has the keys, and stored in the same transaction that
// deletes the message key. If the keys will never arrive, another member supplies the content, which is verified
// against the author's signature (spec/members.md#revealing).
//
// The caller passes new events to OpenPending and settled events to OpenSettled. It calls OpenWaiting and
// Fetcher.RequestContents in each turn, and Timers.DeleteExpired, ClearNextBatch and HealNextBatch when they are
// due.
package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/chat/feature/all"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/metadata"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/richtext"
	"github.com/demes-chat/demes/internal/wire"
)

// Contents decrypts the messages and amends (edits, deletions, reactions) of a chat, stores their plaintext, and
// applies their effects.
type Contents struct {
	facts  *session.Facts
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	out    *session.Turn

	outbox  *outbox.Outbox
	keys    *keys.Keys
	changes *changes.Changes

	features *all.Features
	metadata *metadata.Metadata
	index    *amends.Index
	aside    *Aside
	fetcher  *Fetcher
	prologue prologue
	timers   *Timers
	views    *Views

	waitingFrom uint64 // index of the first settled event that waits for keys; 0: none
	newKeys     bool   // keys have arrived since the last OpenWaiting
	ahead       ahead  // settled events of epochs that have not begun here
	cleared     cleared
	healing     healing

	localErasures uint64 // see LocalErasures

	hasAmends    bool                       // some event of the chat amends another
	edited       map[demes.EventID]version  // by message: its latest edit that has settled in this turn
	certAccounts map[string]demes.AccountID // cache of verified certificates
}

// New returns the component that decrypts and stores a chat's messages, with nothing decrypted yet.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, reads *session.Reads, out *session.Turn,
	own *outbox.Outbox, keys *keys.Keys, changes *changes.Changes,
) *Contents {
	c := &Contents{facts: facts, roster: roster, peers: peers, hosts: hosts, out: out, outbox: own, keys: keys, changes: changes}
	c.index = c.newIndex()
	c.features = all.New(writer{facts, roster, out, own}, reader{c}, reader{c})
	c.metadata = metadata.New(facts, roster, peers, out, own, changes, func(id demes.EventID) {
		c.putTombstones(journal.Content{Event: id, Plain: Gone, Amends: true, Target: new(wire.BoardTarget())})
	})
	c.metadata.SetProvisional(func() metadata.View { return c.Views().Provisional().View })
	c.aside = &Aside{facts: facts, roster: roster, out: out, index: c.index, contents: c}
	c.fetcher = &Fetcher{facts: facts, roster: roster, peers: peers, out: out, keys: keys, contents: c}
	c.timers = &Timers{facts: facts, peers: peers, reads: reads, out: out, outbox: own, contents: c}
	c.views = &Views{
		facts: facts, roster: roster, peers: peers, reads: reads,
		outbox: own, features: c.features, metadata: c.metadata, index: c.index, contents: c, aside: c.aside, fetcher: c.fetcher,
	}
	c.aside.views = c.views
	c.outbox.SetMentionsOf(func(id demes.EventID) []richtext.Mention {
		return c.views.mentionsIn(c.views.findWording(id, demes.EventID{}))
	})
	c.timers.restoreSchedule(nil)
	return c
}

// Unsettle discards the state derived from log entries above the given index, after a rollback. Those entries are
// processed again when they are recommitted.
func (c *Contents) Unsettle(to uint64) {
	c.features.Unsettle(to)
	c.aside.clampAnchors()
	if c.waitingFrom > to {
		c.waitingFrom = 0
		c.out.Put(unreadValue, nil)
	}
	c.ahead.truncate(to)
	c.saveAhead()
	c.timers.timedOwn = 0
	c.timers.truncateSchedule(to)
	c.metadata.Unsettle(to)
	c.rollBackCleared(to)
	c.fetcher.unsettle(to)
}

// Restore loads the persisted decryption, request and expiry state after a restart.
func (c *Contents) Restore(values journal.Values) error {
	c.waitingFrom, c.newKeys = journal.ReadNumber(values[unreadValue]), true
	c.fetcher.restore(values)
	c.restoreAhead(values[aheadValue])
	c.timers.restoreSchedule(values[scheduleValue])
	err := c.restoreStored(values)
	c.timers.startPendingTimers()
	c.timers.restoreUnsent(values)
	if err == nil && c.hasAmends && values[amendedValue][0] != amendedWithBoard {
		c.out.Put(amendedValue, []byte{amendedWithBoard})
		err = c.applyStoredBoard()
	}
	if err == nil && !slices.Equal(values[historyAppliedValue], []byte{appliedSettings}) {
		err = c.applyStoredHistorySetting()
	}
	return err
}

// restoreStored loads the persisted bookkeeping for a chat's message contents: how much history the user has
// cleared, unfinished background work, the next expiry time, and whether the chat has any edits or reactions.
func (c *Contents) restoreStored(values journal.Values) (err error) {
	c.hasAmends, c.fetcher.unopened.revealed = len(values[amendedValue]) > 0, len(values[revealedValue]) > 0
	c.fetcher.restoreMissed(values)
	c.prologue.restore(values)
	c.restoreCleared(values[clearedValue])
	c.restoreHealing(values)
	if b := c.out.BatchSoFar(); b != nil && b.Unsettle != nil { // this device enters again
		c.rollBackCleared(*b.Unsettle)
	}
	_, c.timers.expireMs, err = c.facts.Store().Expiring(c.facts.ChatID(), 0, 0)
	return err
}

// Metadata returns the component that holds the chat's title, description and pictures.
func (c *Contents) Metadata() *metadata.Metadata { return c.metadata }

// Aside returns the component that keeps events visible after a rollback or rejoin has dropped them from the log.
func (c *Contents) Aside() *Aside { return c.aside }

// Fetcher returns the component that requests missing plaintext from other members.
func (c *Contents) Fetcher() *Fetcher { return c.fetcher }

// Views returns the component that renders messages for the UI.
func (c *Contents) Views() *Views { return c.views }

// Timers returns the component that deletes disappearing messages when they expire.
func (c *Contents) Timers() *Timers { return c.timers }
