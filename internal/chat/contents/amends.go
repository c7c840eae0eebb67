package contents

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/feature/activity"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// MaxReactions limits how many different emoji a message shows, so that a flood of reactions cannot fill the UI.
// Any number of people can use the same emoji.
const MaxReactions = amends.MaxEach

// applyAmend applies a committed edit, deletion, reaction or metadata change, if its author was authorized. It
// erases deleted content from the disk and notifies the UI. index is the log index of e, which may be below the
// log's end if e was decrypted late.
func (c *Contents) applyAmend(e *demes.Event, index uint64) {
	said, err := wire.OpenContent(e, e.Plain)
	if !wire.IsStorable(err) {
		return
	}
	a := said.GetAmend()
	target := wire.GetRef(a.GetTarget())
	if !c.roster.MayAmend(e.ID.Device, target.Device, a, index) {
		return
	}
	change := amend{Entry: journal.Entry{Index: index, Event: e}, Says: a}
	if a.GetBoard() != nil {
		c.metadata.Apply(e, a, index)
		if !wire.IsPin(a) || !c.eraseIfTargetDeleted(e, target) {
			c.features.Settled(change)
			c.index.RecordApplied(change)
		}
		return
	}
	switch kind := a.GetKind().(type) {
	case *wire.Amend_Title:
		c.metadata.ApplyTitle(e, kind.Title, index)
		return
	case *wire.Amend_Delete:
		c.eraseExcept(target, Gone, e.ID)
	default:
		if c.eraseIfTargetDeleted(e, target) {
			break
		}
		if a.GetEdit() != "" && c.metadata.MayEdit(e.ID.Device, index) {
			c.unindexReplacedText(target, version{e.ID, index})
		}
		c.features.Settled(change)
	}
	c.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: target})
}

// isDeleted reports whether this device has received an authorized deletion of the given message. The message's
// own content need not be stored locally.
func (c *Contents) isDeleted(target demes.EventID) bool {
	for _, about := range c.index.Of(target) {
		if about.Deletes() && c.isAuthorized(about, target) {
			return true
		}
	}
	return false
}

// amendsOf reads all edits, deletions and reactions of message target from the store, in the order in which they
// apply. Prefer the cached c.index, which is cheaper.
func (c *Contents) amendsOf(target demes.EventID) []journal.Entry {
	if !c.hasAmends {
		return nil
	}
	entries, err := c.facts.Store().Amends(c.facts.ChatID(), []demes.EventID{target})
	if err != nil {
		return nil
	}
	return c.aside.orderAmends(entries)
}

// amend is a decrypted change to a message, such as an edit, deletion or reaction.
type amend = amends.Amend

// isAuthorized reports whether the author of an edit, deletion or reaction was allowed to change message target.
// Both the author's role and the chat's policy must permit it.
func (c *Contents) isAuthorized(about amend, target demes.EventID) bool {
	// An unsettled change counts as it would in the next entry: after a rollback, its author's role may be unsettled too.
	index := cmp.Or(about.Index, c.facts.State().Head.Index+1)
	// A guest does not know the roles from before it joined, so the sender of a prologue has checked those.
	hasRight := c.roster.MayAmend(about.Event.ID.Device, target.Device, about.Says, index) || c.prologueIndexOf(about.Event) != 0
	return hasRight && c.standingAt(about.Event, about.Index).Allows(c.effectOf(about.Event, about.Says))
}

// newIndex returns an index that looks up the edits, deletions and reactions of this chat's messages.
func (c *Contents) newIndex() *amends.Index {
	return amends.NewIndex(amends.Chat{
		Stored:    c.amendsOf,
		Departure: c.departure,
		Pending:   func(id demes.EventID) *demes.Event { return c.facts.Pending().Get(id) },
		Author: func(about amend, target demes.EventID) (demes.AccountID, bool) {
			by := about.Event.ID.Device
			if action := about.Says.GetAction(); action != nil && about.Says.GetBoard() == nil {
				return c.verifyCert(action.GetCert(), by)
			}
			return cmp.Or(c.roster.PersonOf(by), demes.AccountID(by)), c.isAuthorized(about, target)
		},
		Poll: func(id demes.EventID) *activity.Poll {
			e := c.findEvent(id).Event
			if e == nil {
				return nil
			}
			content, _ := wire.OpenContent(e, e.Plain)
			return activity.BeginPoll(content.GetActivity())
		},
	})
}

// findEvent looks up an event among the pending events, then in the store. If it is in neither, the result's Event
// is nil.
func (c *Contents) findEvent(id demes.EventID) journal.Entry {
	if e := c.facts.Pending().Get(id); e != nil {
		return journal.Entry{Event: e}
	}
	entry, _, _ := c.facts.Store().Event(c.facts.ChatID(), id) // an error ends the chat
	return entry
}

// TrackBatch updates the cache of edits and reactions with b, a write batch that is about to be stored. Call
// TrackBatch(nil) once b is stored.
func (c *Contents) TrackBatch(b *journal.Batch) {
	c.index.TrackBatch(b)
	c.edited = nil
}

// maxCachedCerts limits the cache of verified device certificates.
const maxCachedCerts = 1024

// verifyCert returns the account that issued cert, and reports whether cert is valid and certifies device.
// Verified certificates are cached.
func (c *Contents) verifyCert(cert *wire.DeviceCert, device demes.DeviceID) (demes.AccountID, bool) {
	key := string(wire.Marshal(cert))
	account, known := c.certAccounts[key]
	if !known {
		var of demes.DeviceID
		var err error
		if of, account, err = wire.OpenCert(cert); err != nil || of != device {
			return demes.AccountID{}, false
		}
		if c.certAccounts == nil || len(c.certAccounts) >= maxCachedCerts {
			c.certAccounts = map[string]demes.AccountID{}
		}
		c.certAccounts[key] = account
	}
	return account, wire.Device(cert.GetDevice()) == device
}

// pinsLookBack is how many entries of the log are searched for pins after an update.
const pinsLookBack = 10_000

// applyStoredBoard is a migration that applies stored changes to the chat's board (its description, pictures and
// pinned messages). An old release (2b75ff3) stored these changes without applying them.
func (c *Contents) applyStoredBoard() error {
	apply := func(entries []journal.Entry) {
		for _, entry := range entries {
			e := entry.Event
			tookEffect := entry.Index != 0 && entry.Void == ""
			isAmend := e != nil && e.Kind == demes.KindAmend
			if isAmend && tookEffect && wire.AmendIn(e.Plain).GetBoard() != nil {
				c.applyAmend(e, entry.Index)
			}
		}
	}
	head := c.facts.State().Head.Index
	from := head - min(head, pinsLookBack)
	entries, err := c.facts.Store().Amends(c.facts.ChatID(), []demes.EventID{wire.BoardTarget()})
	apply(slices.DeleteFunc(entries, func(e journal.Entry) bool { return e.Index >= from }))
	for err == nil {
		if entries, err = c.facts.Store().From(c.facts.ChatID(), from, ExpireBatch); len(entries) == 0 {
			break
		}
		apply(entries)
		from = entries[len(entries)-1].Index + 1
	}
	return err
}

// historyAppliedValue is the storage key that is set once applyStoredHistorySetting has run.
var historyAppliedValue = storekey.NewChat("applied-history-setting", storekey.OfChat, storekey.KeptOnRejoin)

// appliedSettings is the value of historyAppliedValue. Raise it when applyStoredHistorySetting covers another kind.
const appliedSettings = 3

// applyStoredHistorySetting is a migration that applies the changes of the history setting and of the browser app's
// address, the timer requests, and the name of a replaced chat, which an earlier release has stored without knowing them.
func (c *Contents) applyStoredHistorySetting() error {
	if !c.hasAmends {
		return nil
	}
	entries, err := c.facts.Store().Amends(c.facts.ChatID(), []demes.EventID{wire.BoardTarget()})
	for _, about := range amends.Open(entries...) {
		_, isSetting := about.Says.GetBoard().GetKind().(*wire.BoardChange_History)
		_, isWebApp := about.Says.GetBoard().GetKind().(*wire.BoardChange_WebApp)
		isAnew := about.Says.GetBoard().GetAnew() != nil
		isSettled := about.Index >= max(c.facts.Log().First(), 1) && about.Void == ""
		wasUnknown := isSetting || isWebApp || isAnew || wire.IsTimerRequest(about.Says)
		if isSettled && wasUnknown {
			c.applyAmend(about.Event, about.Index)
		}
	}
	c.out.Put(historyAppliedValue, []byte{appliedSettings})
	return err
}

// unsentEvent returns a partial event for an outbox item, with the fields that are known before it is signed.
func (c *Contents) unsentEvent(item journal.OutboxItem) *demes.Event {
	return &demes.Event{
		ID: demes.EventID{Device: c.facts.Self(), Seq: item.Seq}, Kind: item.Kind, Plain: item.Payload, Content: outbox.Commitment(item), SentAt: item.SentAt,
	}
}
