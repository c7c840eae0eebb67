// Package changes stores the system notices that appear between a chat's messages: who joined or left, and which
// settings changed.
//
// Package memberlog derives them from the settled log. They are stored and rolled back with the entries that they
// come from, so that displaying them never reads the log (spec/members.md#changes).
//
// The caller passes each entry that settles to Settled, and each content that settles or is decrypted late to
// Opened. Backfill derives the notices for a part of the log that was stored without them.
package changes

import (
	"cmp"
	"encoding/json"
	"iter"
	"slices"
	"strconv"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/memberlog"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Keys of the stored values.
var (
	// the records' format, set once the changes of the whole log are stored; older releases did not store them
	valueComplete = storekey.NewChat("changes", storekey.OfChat, storekey.KeptOnRejoin)
	// followed by a log index: one record
	valueRecord = storekey.NewChatPrefix("change:", storekey.OfChat, storekey.KeptOnRejoin)
)

// Formats of the stored records.
const (
	formatNone            = 0 // missing or damaged
	formatWithoutSettings = 1 // lacks who may invite, and the number of copies
	formatCurrent         = 2
)

// Changes holds the membership and settings changes of one chat that this device may see.
type Changes struct {
	facts  *session.Facts
	roster *session.Roster
	out    *session.Turn

	records  []record // by index
	restored byte     // the format that Restore found
}

// record holds the changes that one log entry made.
type record struct {
	index   uint64
	Changes []demes.ChangeView `json:"changes,omitempty"`
	Undo    *memberlog.Undo    `json:"undo,omitempty"`     // restores the snapshot before the entry
	ShownMs int64              `json:"shown_ms,omitempty"` // Unix ms to show in place of the log time; 0: none
	Own     []demes.ChangeView `json:"own,omitempty"`      // only for this user, and never exported
}

// newRecord returns the record of an entry. Its log time may have been held back for a guest, so a later time of
// sending is shown, as far as that is plausible.
func (c *Changes) newRecord(entry *journal.Entry, changes []demes.ChangeView, undo *memberlog.Undo) record {
	r := record{index: entry.Index, Changes: changes, Undo: undo}
	if entry.Event == nil {
		return r
	}
	sent := min(entry.Event.SentAt, c.facts.Now().Wall, entry.LogMs+wire.InviteBoxMs)
	if sent > entry.LogMs {
		r.ShownMs = sent
	}
	return r
}

// shown returns the changes with the time that users see.
func (r record) shown() []demes.ChangeView {
	changes := r.Changes
	if len(r.Own) > 0 {
		changes = slices.Concat(changes, r.Own)
	}
	if r.ShownMs == 0 {
		return changes
	}
	changes = slices.Clone(changes)
	for i := range changes {
		changes[i].At = demes.ChangeTime(r.ShownMs)
	}
	return changes
}

// isTitle reports whether the record is a change of the chat's title.
func (r record) isTitle() bool { return len(r.Changes) == 1 && r.Changes[0].Kind == demes.ChangeTitle }

// withoutTitle returns a copy of r with the chat title blanked out, for storage.
func (r record) withoutTitle() record {
	// Titles are sent encrypted, so their text is stored only as the content of the event that set them.
	if r.isTitle() {
		r.Changes = slices.Clone(r.Changes)
		r.Changes[0].Title = ""
	}
	return r
}

// withTitle fills in the new chat title in a stored title-change record, reading the text from the event that set
// it. If that event is unreadable, the returned record lists no changes.
func (c *Changes) withTitle(r record) record {
	if !r.isTitle() {
		return r
	}
	readable := false
	if entries, _ := c.facts.Store().Settled(c.facts.ChatID(), r.index, 1); len(entries) > 0 {
		r.Changes[0].Title, readable = memberlog.TitleIn(&entries[0])
	}
	if !readable {
		r.Changes = nil
	}
	return r
}

// New returns an empty list of a chat's membership and settings changes, which the UI shows between messages.
func New(facts *session.Facts, roster *session.Roster, out *session.Turn) *Changes {
	return &Changes{facts: facts, roster: roster, out: out}
}

// Begin starts the stored list of membership and settings changes when this device has just created or joined the
// chat.
func (c *Changes) Begin() {
	c.out.Put(valueComplete, []byte{formatCurrent})
	c.recordOwnJoin(c.facts.State())
}

// recordOwnJoin stores the "joined" notice for this device, unless it created the chat. state is the chat's state
// when it joined.
func (c *Changes) recordOwnJoin(state *ledger.State) {
	if me := state.Members[c.facts.Self()]; me != nil && me.SinceIndex > 1 {
		c.set(record{index: me.SinceIndex, Changes: memberlog.Arrivals(state, me)})
	}
}

// JoinedAfter returns the position of the last message before this device joined, or 0.
func (c *Changes) JoinedAfter() uint64 {
	me := c.facts.State().Members[c.facts.Self()]
	if me == nil {
		return 0
	}
	at := c.find(me.SinceIndex)
	if at == len(c.records) || c.records[at].index != me.SinceIndex || len(c.records[at].Changes) == 0 {
		return 0
	}
	return c.records[at].Changes[0].AfterPosition
}

// RecordPersonsJoin stores the "joined" notice of the user's first device, if state is the one right after that join.
func (c *Changes) RecordPersonsJoin(state *ledger.State) {
	first := state.FirstDeviceOf(c.facts.State().AccountOf(c.facts.Self()))
	if first != nil && first.SinceIndex == state.Head.Index {
		c.set(record{index: first.SinceIndex, Changes: memberlog.Arrivals(state, first)})
	}
}

// Restore loads the chat's membership and settings changes after a restart. It returns false if they are
// incomplete or damaged; the caller must then call Rebuild.
func (c *Changes) Restore(values journal.Values) (complete bool) {
	records, intact := c.read(values)
	c.records = records
	c.restored = formatNone
	if format := values[valueComplete]; intact && len(format) > 0 {
		c.restored = format[0]
	}
	return c.restored >= formatCurrent
}

// read decodes the stored membership and settings changes, sorted by log index. ok is false if one is damaged.
func (c *Changes) read(values journal.Values) (records []record, ok bool) {
	ok = true
	for name, data := range values {
		if number, is := valueRecord.Cut(name); is {
			index, err := strconv.ParseUint(number, 10, 64)
			r := record{index: index}
			ok = err == nil && json.Unmarshal(data, &r) == nil && ok
			records = append(records, c.withTitle(r))
		}
	}
	slices.SortFunc(records, func(a, b record) int { return cmp.Compare(a.index, b.index) })
	return records, ok
}

// Inherit merges this device's old record of membership and settings changes into the current one, after it has
// rejoined the chat. Old changes above the given log index are discarded.
func (c *Changes) Inherit(values journal.Values, upTo uint64) {
	fresh := c.records
	c.records, _ = c.read(values)
	c.Unsettle(upTo)
	for _, r := range fresh {
		if at := c.find(r.index); at < len(c.records) && c.records[at].index == r.index {
			r = c.records[at] // the earlier log has more detail than a base (join snapshot)
		}
		c.set(r)
	}
	c.notifyAll()
}

// Between iterates over the membership and settings changes in the log index range (after, last], in log order.
// They have their log times, which are the same on every device.
func (c *Changes) Between(after, last uint64) iter.Seq2[uint64, []demes.ChangeView] {
	return func(yield func(uint64, []demes.ChangeView) bool) {
		for _, r := range c.records[c.find(after+1):] {
			if r.index > last || !yield(r.index, r.Changes) {
				return
			}
		}
	}
}

// Shown returns the changes above a log index as users see them, in log order.
func (c *Changes) Shown(after uint64) (all []demes.ChangeView) {
	for _, r := range c.records[c.find(after+1):] {
		all = append(all, c.roster.MaskBlockedNames(r.shown())...)
	}
	return all
}

// PromotedAfter reports whether the user of device d became an admin only after the given log index. Index 0 means
// the end of the log, and always yields false.
func (c *Changes) PromotedAfter(d demes.DeviceID, index uint64) bool {
	if index == 0 {
		return false
	}
	for _, r := range c.records[c.find(index+1):] {
		for i := range r.Changes {
			if change := &r.Changes[i]; change.Kind == demes.ChangeRole && change.Member.Account == c.roster.PersonOf(d).String() {
				return change.Role == demes.RoleAdmin
			}
		}
	}
	return false
}

// Departure returns the log index at which a person first left or was removed after the given index, or 0 if that
// has not happened.
func (c *Changes) Departure(person demes.AccountID, after uint64) uint64 {
	account := person.String()
	for _, r := range c.records[c.find(after+1):] {
		for i := range r.Changes {
			if change := &r.Changes[i]; (change.Kind == demes.ChangeLeft || change.Kind == demes.ChangeRemoved) && change.Member.Account == account {
				return r.index
			}
		}
	}
	return 0
}

// Before takes a snapshot of the member list before event e is applied, so that Changes.Settled can later work out
// what e changed. It returns nil if e cannot change members or settings.
func (c *Changes) Before(e *demes.Event) *memberlog.Snapshot {
	if e == nil || c.facts.IsKeeper() {
		return nil
	}
	// An ordinary message changes nothing, provided that it continues its author's hash chain.
	if author := c.facts.State().Members[e.ID.Device]; !e.Kind.Decides() && (author == nil || author.LastHash == e.Prev) {
		return nil
	}
	before := memberlog.Of(c.facts.State())
	if author := c.facts.State().Members[e.ID.Device]; e.Kind == demes.KindLeave && author != nil && c.hasLeft(author) {
		before.RecordFarewell(author.Device)
	}
	return before
}

// hasLeft reports whether a "left the chat" notice has been recorded for member m since m last joined.
func (c *Changes) hasLeft(m *ledger.Member) bool {
	for _, changes := range c.Between(m.SinceIndex, c.facts.State().Head.Index) {
		if len(changes) > 0 && changes[0].Kind == demes.ChangeLeft && changes[0].Member.Device == m.Device.String() {
			return true
		}
	}
	return false
}

// Settled persists the membership and settings changes made by a newly committed log entry, and notifies the UI.
// before is the member snapshot from before the entry, or nil if the entry cannot change anything.
func (c *Changes) Settled(before *memberlog.Snapshot, entry *journal.Entry) {
	if before != nil && memberlog.Concerns(entry) {
		c.recordEntry(before, entry, c.facts.State().Position)
	}
}

// Opened handles a committed entry that has just been opened (decrypted). If the entry is an authorized change
// of the title or a setting, it records a notice.
func (c *Changes) Opened(entry *journal.Entry) {
	if memberlog.ChangeIn(entry).Kind != "" && entry.Index >= c.facts.Log().First() {
		// The author's rights are checked as of the entry's log index.
		c.recordEntry(c.membersAt(entry.Index), entry, c.PositionAt(entry.Index))
	}
}

// recordEntry persists the membership and settings changes made by a log entry, and notifies the UI. The caller
// passes the member list from before the entry, and the position of the last message at or before it.
func (c *Changes) recordEntry(before *memberlog.Snapshot, entry *journal.Entry, position uint64) {
	changes, undo := before.Apply(entry, position)
	r := c.newRecord(entry, changes, undo)
	c.set(r)
	if len(changes) > 0 {
		c.out.Notify(session.Notice{Kind: session.NoticeChanges, Changes: r.shown()})
	}
}

// notifyAll notifies the UI that it must reload all membership and settings changes.
func (c *Changes) notifyAll() { c.out.Notify(session.Notice{Kind: session.NoticeChanges}) }

// membersAt reconstructs the chat's member list as of a committed log index, by undoing all later changes. The log
// entries after that index must all be stored.
func (c *Changes) membersAt(index uint64) *memberlog.Snapshot {
	r := memberlog.Of(c.facts.State())
	for _, later := range slices.Backward(c.records[c.find(index+1):]) {
		if later.Undo != nil {
			r.Undo(later.Undo)
		}
	}
	return r
}

// PositionAt returns the position (ordinal among the chat's messages) of the last message at or below a log index.
func (c *Changes) PositionAt(index uint64) uint64 {
	next := func(e journal.Entry) bool { return e.Index > index && e.Position != 0 }
	const maxBytes = 4 << 10 // one of the next entries is usually a message
	for from := index + 1; from <= c.facts.Log().Durable(); {
		entries, err := c.facts.Store().Settled(c.facts.ChatID(), from, maxBytes)
		if err != nil || len(entries) == 0 {
			break
		}
		if at := slices.IndexFunc(entries, next); at >= 0 {
			return entries[at].Position - 1
		}
		from = entries[len(entries)-1].Index + 1
	}
	if b := c.out.BatchSoFar(); b != nil {
		if at := slices.IndexFunc(b.Settled, next); at >= 0 {
			return b.Settled[at].Position - 1
		}
	}
	return c.facts.State().Position
}

// Unsettle deletes the membership and settings changes above the given index, after the log was rolled back to it.
func (c *Changes) Unsettle(to uint64) {
	at := c.find(to + 1)
	for _, r := range c.records[at:] {
		c.out.Put(recordKey(r.index), nil)
		if len(r.Changes) > 0 {
			c.notifyAll()
		}
	}
	c.records = c.records[:at]
}

// set persists r, the membership and settings changes of one log entry, replacing any earlier record for that
// entry. An empty r only deletes the earlier record.
func (c *Changes) set(r record) {
	at := c.find(r.index)
	if at < len(c.records) && c.records[at].index == r.index {
		c.records = slices.Delete(c.records, at, at+1)
		c.out.Put(recordKey(r.index), nil)
	}
	if len(r.Changes) > 0 || len(r.Own) > 0 || r.Undo != nil {
		c.records = slices.Insert(c.records, at, r)
		data, _ := json.Marshal(r.withoutTitle()) // see demes.ChangeTime: nothing else could fail
		c.out.Put(recordKey(r.index), data)
	}
}

// find returns the offset in c.records of the first record at or above a log index.
func (c *Changes) find(index uint64) int {
	at, _ := slices.BinarySearchFunc(c.records, index, func(r record, index uint64) int { return cmp.Compare(r.index, index) })
	return at
}

// recordKey returns the storage key of the record at a log index.
func recordKey(index uint64) storekey.Chat { return valueRecord.With(strconv.FormatUint(index, 10)) }
