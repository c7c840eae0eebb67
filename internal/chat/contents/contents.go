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
	"errors"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/metadata"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/feature/all"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Keys of the stored values.
var (
	// the index from which entries wait for their keys
	unreadValue = storekey.NewChat("unread", storekey.InBackup, storekey.DeletedOnRejoin)
	// set once the chat has an amend
	amendedValue = storekey.NewChat("amended", storekey.InBackup, storekey.KeptOnRejoin)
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
	prologue *Prologue
	timers   *Timers
	views    *Views

	waitingFrom uint64 // index of the first settled event that waits for keys; 0: none
	newKeys     bool   // keys have arrived since the last OpenWaiting
	ahead       ahead  // settled events of epochs that have not begun here
	cleared     cleared
	healing     healing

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
	c.aside = &Aside{facts: facts, roster: roster, out: out, index: c.index, contents: c}
	c.fetcher = &Fetcher{facts: facts, roster: roster, peers: peers, out: out, keys: keys, metadata: c.metadata, contents: c}
	c.prologue = &Prologue{facts: facts, roster: roster, peers: peers, out: out, contents: c, stored: prologueState{States: &receivedStates{}}}
	c.timers = &Timers{facts: facts, peers: peers, out: out, outbox: own, contents: c}
	c.views = &Views{
		facts: facts, roster: roster, peers: peers, reads: reads,
		outbox: own, features: c.features, metadata: c.metadata, index: c.index, contents: c, aside: c.aside, fetcher: c.fetcher,
	}
	c.aside.views = c.views
	c.timers.restoreSchedule(nil)
	return c
}

// Span is a range of the settled log, including both ends. The zero value is empty.
type Span struct{ From, To uint64 }

// Empty reports whether the range has no entries.
func (s Span) Empty() bool { return s.From == 0 }

// add extends the range to include index.
func (s *Span) add(index uint64) {
	if s.Empty() {
		s.From = index
	}
	s.From, s.To = min(s.From, index), max(s.To, index)
}

// truncate shortens the range so that it ends no later than the given index.
func (s *Span) truncate(to uint64) {
	s.To = min(s.To, to)
	if s.From > s.To {
		*s = Span{}
	}
}

// union returns the smallest range that includes both s and other.
func (s Span) union(other Span) Span {
	if !other.Empty() {
		s.add(other.From)
		s.add(other.To)
	}
	return s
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

// OpenPending decrypts a new, uncommitted event. If the keys are missing, it schedules a request to other members
// for the plaintext.
func (c *Contents) OpenPending(e *demes.Event) {
	if waits, noKeys := c.Open(e); waits || noKeys {
		c.fetcher.retryPending()
	}
}

// Open decrypts an event and stores its plaintext. If the keys are missing, waits is true when they may still
// arrive, and noKeys is true when they never will.
func (c *Contents) Open(e *demes.Event) (waits, noKeys bool) {
	c.aside.reinstate(e)
	if !e.Kind.HasContent() || c.facts.IsKeeper() {
		return false, false
	}
	if mine := c.facts.Pending().Get(e.ID); mine != nil && mine.Hash == e.Hash && mine.Plain != nil {
		e.Plain, e.ExpiresMs = mine.Plain, mine.ExpiresMs // a duplicate: its key was consumed on the first delivery
	}
	if e.Plain != nil {
		return false, false
	}
	if e.ID.Device == c.facts.Self() || wire.IsDropped(e) {
		return false, true // MLS does not let a sender open its own messages
	}
	if c.roster.LeftBefore(e) {
		return true, false // this device has keys until the commit that removes it, and does not use them
	}
	header, err := mls.Inspect(e.Payload)
	if err != nil || header.WireFormat != mls.WirePrivate || header.ContentType != mls.ContentApplication {
		c.Save(e, Unreadable)
		return false, false
	}
	opened, known, err := c.keys.OpenContent(e.Payload, header.Epoch)
	if err != nil && c.keys.CatchUp(e) {
		opened, known, err = c.keys.OpenContent(e.Payload, header.Epoch)
	}
	if !known {
		return c.keys.MayObtain(header.Epoch), !c.keys.MayObtain(header.Epoch)
	}
	// Other keys may be of another log's epoch with the same number.
	hasAuthorsKeys := func() bool {
		return header.Epoch == c.facts.State().Epoch && c.keys.Current() && !c.mayBeOfAnotherLog(e)
	}
	switch {
	case err != nil && !provesInvalid(err):
		return false, true
	case err != nil && c.keys.MayObtain(header.Epoch):
		return true, false
	case err != nil && !hasAuthorsKeys():
		return false, true
	}
	if err != nil || !c.matchesEvent(e, opened) {
		c.Save(e, Unreadable)
		return false, false
	}
	// The message key is deleted in the same transaction that stores the plaintext.
	c.Save(e, c.discardIfBlocked(e, opened.Data))
	return false, false
}

// mayBeOfAnotherLog reports whether the author of e had a head that the local log lacks. The author was then in
// another line or further ahead, or a host has told the two devices different orders.
func (c *Contents) mayBeOfAnotherLog(e *demes.Event) bool {
	head := c.facts.State().Head
	if e.Seen.Line != head.Line || e.Seen.Index > head.Index {
		return true
	}
	hash, isKnown := c.facts.HashAt(e.Seen.Index)
	return isKnown && hash != e.Seen.Hash
}

// messageErrors are the errors of MLS that depend only on a message and on the keys of its epoch.
var messageErrors = []error{
	mls.ErrTruncated, mls.ErrNotCanonical, mls.ErrTrailingBytes, mls.ErrTooLarge, mls.ErrMalformed,
	mls.ErrWrongGroup, mls.ErrDecrypt, mls.ErrSignature, mls.ErrLeaf, mls.ErrOwnMessage,
}

// provesInvalid reports whether an MLS decryption error proves that the author sent an invalid message.
func provesInvalid(err error) bool {
	// Any other error may be caused by this device's own ratchet, so the caller requests the plaintext from a member.
	return slices.ContainsFunc(messageErrors, func(one error) bool { return errors.Is(err, one) })
}

// matchesEvent reports whether a decrypted MLS message belongs to event e. The message must come from e's author,
// be bound to e by its authenticated data, and match the plaintext hash that the author signed.
func (c *Contents) matchesEvent(e *demes.Event, opened *mls.Received) bool {
	context, err := wire.Context(e)
	if err != nil || opened.Kind != mls.ContentApplication || string(opened.AuthenticatedData) != string(context[:]) {
		return false
	}
	isByAuthor := ledger.LeafDevice(opened.Leaf) == e.ID.Device
	if !isByAuthor && !c.facts.Config().Planted.Has(planted.Credulous) {
		return false
	}
	_, err = wire.OpenContent(e, opened.Data)
	return wire.IsStorable(err)
}

// Save stores plain as the plaintext of event e, and starts its expiry timer if it has one. If e edits or reacts
// to a deleted message, a tombstone is stored instead. A tombstone from this turn stays.
func (c *Contents) Save(e *demes.Event, plain []byte) {
	// The caller may have read e from the store, which lacks this turn's tombstones. That of a dropped event is not e's.
	if mark := c.batchedTombstone(e.ID); mark != nil && !slices.Contains(c.out.Batch().Drop, e.ID) {
		e.Plain, e.ExpiresMs = mark, 0
		c.cancelDeletion(e.ID)
		return
	}
	e.Plain, e.ExpiresMs = plain, 0
	if e.ID.Device != c.facts.Self() {
		e.ExpiresMs = c.timers.unsettledExpiry(e) // for this device's own events, see StartOwnTimers
	}
	target := targetOf(e)
	if target == nil || wire.IsPermanent(wire.AmendIn(plain)) || !c.eraseIfTargetDeleted(e, *target) {
		c.put(e)
	}
	c.cancelDeletion(e.ID)
	c.notifyIfChatChanged(e)
}

// notifyIfChatChanged has the UI refresh the chat if e can change its title, description, pictures, posting rule
// or pins.
func (c *Contents) notifyIfChatChanged(e *demes.Event) {
	if e.Kind == demes.KindAmend && wire.ChangesChat(wire.AmendIn(e.Plain)) {
		c.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}

// targetOf returns the ID of the message that event e edits, deletes or reacts to. It returns nil if e is
// unreadable, is of another kind, or changes the chat itself.
func targetOf(e *demes.Event) *demes.EventID {
	if e.Kind != demes.KindAmend {
		return nil
	}
	if said, err := wire.OpenContent(e, e.Plain); wire.IsStorable(err) && said.GetAmend().GetTarget() != nil {
		return new(wire.GetRef(said.GetAmend().GetTarget()))
	}
	return nil
}

// amendedWithBoard is what releases that support the board store under the key "amended".
const amendedWithBoard = 2

// put adds the plaintext and expiry time of e to the current write batch.
func (c *Contents) put(e *demes.Event) {
	content := journal.Content{
		Event: e.ID, Plain: e.Plain, SentMs: e.SentAt, ExpiresMs: e.ExpiresMs, Amends: e.Kind == demes.KindAmend, Target: targetOf(e),
	}
	if content.Amends && !c.hasAmends {
		c.hasAmends = true
		c.out.Put(amendedValue, []byte{amendedWithBoard})
	}
	b := c.out.Batch()
	if n := len(b.Contents); n > 0 && b.Contents[n-1].Event == e.ID {
		b.Contents = b.Contents[:n-1]
	}
	b.Contents = append(b.Contents, content)
	c.timers.expireMs = session.Earlier(c.timers.expireMs, e.ExpiresMs)
}

// cancelDeletion keeps the current write batch from deleting an event's plaintext.
func (c *Contents) cancelDeletion(id demes.EventID) {
	// The deletion was queued when the event's author left the chat, and is wrong if the author has rejoined.
	b := c.out.Batch()
	b.Forget = slices.DeleteFunc(b.Forget, func(other demes.EventID) bool { return other == id })
}

// OpenSettled decrypts a newly committed event and applies its content. If the keys are missing, it queues the
// event for later decryption, or for a plaintext request to other members.
func (c *Contents) OpenSettled(entry *journal.Entry) {
	e := entry.Event
	c.aside.reinstate(e)
	if e.Kind == demes.KindSettings {
		c.timers.RecordTimer(entry.Index, c.facts.State().Settings.DisappearAfter)
	}
	if e.Kind == demes.KindCommit {
		c.metadata.PrunePortraits()
	}
	if entry.Void == "" && !c.facts.IsKeeper() {
		c.prologue.recordSettled(e)
	}
	if held := c.facts.Pending().Get(e.ID); entry.Void != "" && held != nil && held.Hash == e.Hash {
		c.timers.expire(held, c.timers.unsettledExpiry(held))
	}
	if !e.Kind.HasContent() || entry.Void != "" || c.facts.IsKeeper() {
		return
	}
	c.roster.AcceptByWriting(e)
	c.recordIfAhead(entry)
	if waits, noKeys := c.Open(e); waits {
		c.markWaiting(entry.Index)
		c.newKeys = c.newKeys || c.isAhead(entry)
		return
	} else if noKeys {
		c.fetcher.addNoKeys(entry.Index)
		return
	}
	c.cancelDeletion(e.ID)
	if len(c.facts.Lines().Known) > 0 || c.fetcher.unopened.revealed {
		c.keys.ConsumeKey(e.Payload) // another member may have supplied the plaintext before this device had the key
	}
	c.settleContent(entry)
}

// isAhead reports whether a committed event is encrypted for a future MLS epoch.
func (c *Contents) isAhead(entry *journal.Entry) bool {
	// A valid event is never committed before its epoch begins, so the caller must not wait for such keys.
	header, err := mls.Inspect(entry.Event.Payload)
	return err != nil || header.Epoch > c.facts.State().Epoch
}

// settleContent applies the effects of a committed, decrypted entry: it sets the expiry time and carries out any
// edit, deletion or reaction.
func (c *Contents) settleContent(entry *journal.Entry) {
	e := entry.Event
	// Content in the part of the history that the user has cleared must not be stored.
	if c.IsCleared(entry.Index) {
		c.deleteLocally(e)
	}
	// Expiry counts from the entry's log timestamp.
	if beginsBox(e) {
		defer c.timers.expire(e, c.timers.settledExpiry(entry))
	} else if len(e.Plain) > 1 {
		c.timers.expire(e, session.Earlier(c.timers.settledExpiry(entry), c.timers.unsettledExpiry(e))) // log time may be ahead of this clock
	}
	if e.Kind == demes.KindAmend {
		c.applyAmend(e, entry.Index)
		c.changes.Opened(entry)
	} else {
		c.prologue.recordImport(e)
	}
}

// settleLate applies the effects (expiry, edit, deletion or reaction) of an event that was committed earlier but
// has only just been decrypted.
func (c *Contents) settleLate(entry *journal.Entry) {
	c.settleContent(entry)
	// If the message has since been edited, remove its original text from the search index.
	if id := entry.Event.ID; entry.Event.Kind == demes.KindMessage && c.currentText(id).event != id {
		c.out.Batch().Outdated = append(c.out.Batch().Outdated, id)
	}
}

// markWaiting persists the log index at which decryption resumes when new keys arrive, unless one is already set.
func (c *Contents) markWaiting(index uint64) {
	if c.waitingFrom == 0 {
		c.waitingFrom = index
		c.out.Put(unreadValue, journal.Number(index))
	}
}

// OpenWaiting retries the decryption of events after new keys have arrived. Uncommitted events come first.
// Committed events follow in batches, which are spread over several calls.
func (c *Contents) OpenWaiting() {
	if !c.newKeys {
		return
	}
	if !c.facts.IsDurable() || c.hosts.Raft().Ready() {
		return // the settled log is read from disk: wait until it is complete there
	}
	c.newKeys = false
	c.reviewAhead()
	for _, e := range c.facts.Pending().InOrder() {
		if e.Kind.HasContent() && e.Plain == nil {
			c.Open(e)
			if e.Plain != nil {
				c.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: e.ID})
			}
		} else if e.Kind.HasContent() && c.fetcher.unopened.revealed {
			c.keys.ConsumeKey(e.Payload)
		}
	}
	for c.waitingFrom != 0 && c.openNextBatch() {
	}
}

// openNextBatch decrypts the next batch of committed events that were waiting for keys. It reports whether the
// caller may continue with another batch at once.
func (c *Contents) openNextBatch() (more bool) {
	entries, err := c.facts.Store().Settled(c.facts.ChatID(), c.waitingFrom, wire.MaxBatch)
	if err != nil {
		return false
	}
	var ids []demes.EventID
	next := uint64(0)
	for i := range entries {
		entry := &entries[i]
		if entry.Event != nil && IsGone(entry.Event.Plain) {
			c.keys.ConsumeKey(entry.Event.Payload) // it may have been deleted before its key arrived
		}
		hasContent := entry.Event != nil && entry.Event.Kind.HasContent() && entry.Void == ""
		if !hasContent || entry.Event.Plain != nil {
			continue
		}
		waits, noKeys := c.openLate(entry)
		if waits {
			next = entry.Index
			break
		}
		if noKeys {
			c.fetcher.addNoKeys(entry.Index)
			continue
		}
		c.settleLate(entry)
		ids = append(ids, entry.Event.ID)
	}
	if len(ids) > 0 {
		c.out.Notify(session.Notice{Kind: session.NoticeSettled, Ids: ids})
	}
	if next == 0 && len(entries) > 0 && entries[len(entries)-1].Index < c.facts.State().Head.Index {
		next, more = entries[len(entries)-1].Index+1, len(ids) == 0
		c.newKeys = true
	}
	c.waitingFrom = next
	c.out.Put(unreadValue, numberOrNone(next))
	return more
}

// openLate tries again to decrypt a committed event. If the keys are missing, waits is true when they may still
// arrive, and noKeys is true when they never will.
func (c *Contents) openLate(entry *journal.Entry) (waits, noKeys bool) {
	waits, noKeys = c.Open(entry.Event)
	if !waits || !c.isAhead(entry) {
		return waits, noKeys
	}
	// The event is from a future MLS epoch, and such keys are never waited for.
	if len(c.facts.Lines().Known) > 0 || c.mayBeOfAnotherLog(entry.Event) {
		return false, true // members who have its author's log may supply it
	}
	c.Save(entry.Event, Unreadable)
	return false, false
}

// numberOrNone encodes n for storage. For 0 it returns nil, which deletes the stored value.
func numberOrNone(n uint64) []byte {
	if n == 0 {
		return nil
	}
	return journal.Number(n)
}

// Restore loads the persisted decryption, request and expiry state after a restart.
func (c *Contents) Restore(values journal.Values) error {
	c.waitingFrom, c.newKeys = journal.ReadNumber(values[unreadValue]), true
	c.fetcher.restore(values)
	c.restoreAhead(values[aheadValue])
	c.timers.restoreSchedule(values[scheduleValue])
	err := c.restoreStored(values)
	c.timers.startPendingTimers()
	if err == nil && c.hasAmends && values[amendedValue][0] != amendedWithBoard {
		c.out.Put(amendedValue, []byte{amendedWithBoard})
		err = c.applyStoredBoard()
	}
	if err == nil && len(values[historyAppliedValue]) == 0 {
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

// KeysUsedBelow returns the log index below which no event is waiting for its decryption key, or 0 if none is
// waiting at all. Ciphertexts from that index on must stay on disk.
func (c *Contents) KeysUsedBelow() uint64 {
	// When a key arrives, the ciphertext is needed to use the key and then delete it.
	return c.ahead.union(Span{c.waitingFrom, c.waitingFrom}).From
}

// Unopened returns an index range that covers the committed events whose plaintext has yet to arrive.
func (c *Contents) Unopened() Span {
	if c.waitingFrom == 0 {
		return c.fetcher.missing()
	}
	return c.fetcher.missing().union(Span{c.waitingFrom, c.facts.State().Head.Index})
}

// KeysChanged records that the group keys have changed, so that the next OpenWaiting retries decryption.
func (c *Contents) KeysChanged() { c.newKeys = true }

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
