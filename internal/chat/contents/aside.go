package contents

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// A device that rolls its log back, or rejoins a chat, may have shown events that can never settle locally: the
// new line (log branch) settled them before the device joined it, or rejects them. Such events are set aside. The
// store holds them like unsettled events, with their contents, so they are searched, edited, deleted and expired
// like all others. But they are not pending, and have no position (spec/members.md#entering-again).

// Keys of the stored values.
var (
	// the anchor of the first event, then all IDs
	asideValue = storekey.NewChat("aside", storekey.OfChat, storekey.KeptOnRejoin)
	// the anchor of each event; if absent, all share the first one's
	asideAnchors = storekey.NewChat("aside.anchors", storekey.OfChat, storekey.KeptOnRejoin)
	// followed by a device: the name of its person
	asideName = storekey.NewChatPrefix("aside.name:", storekey.OfChat, storekey.KeptOnRejoin)
	// for each device, its last event that had settled before a rollback
	settledValue = storekey.NewChat("aside.settled", storekey.OfChat, storekey.KeptOnRejoin)
)

// asideEvents are the events that were set aside.
type asideEvents struct {
	order   []demes.EventID // display order; may include IDs that were removed from at
	at      map[demes.EventID]anchor
	names   map[demes.DeviceID]string // of their authors, whom the new line may not know
	settled map[demes.DeviceID]uint64 // pending events up to this number had settled before
	changed bool                      // at differs from the stored value
	tried   [2]uint64                 // head index and number of pending events at the last RetryCandidates

	stranded strandedCache
}

// anchor is where the log ended when an event was set aside. The event is displayed there.
type anchor struct{ index, position uint64 }

// Aside holds the events that were shown before a rollback or rejoin and have no place in the current log, and
// keeps displaying them at their anchors.
type Aside struct {
	facts    *session.Facts
	roster   *session.Roster
	out      *session.Turn
	index    *amends.Index
	contents *Contents
	views    *Views

	events asideEvents // shown earlier, but not part of the current log
}

// currentAnchor returns the display location (anchor) just after the last committed message.
func (as *Aside) currentAnchor() anchor {
	return anchor{as.facts.State().Head.Index, as.facts.State().Position}
}

// has reports whether an event is set aside: still displayed, but no longer part of the log.
func (a *asideEvents) has(id demes.EventID) bool {
	_, is := a.at[id]
	return is
}

// Inherit keeps old events visible in the UI after this device has rejoined a chat whose new log lacks them.
//
// The events must be in display order. The unsettled set marks those that were never committed. The first two
// arguments are the chat's stored values and state from before the rejoin.
func (as *Aside) Inherit(values journal.Values, before *wire.State, events []*demes.Event, unsettled map[demes.EventID]bool) {
	if as.contents.restoreStored(values) != nil {
		as.contents.timers.expireMs = as.facts.Now().Wall // DeleteExpired retries
	}
	names := map[demes.DeviceID]string{}
	for _, m := range before.GetMembers() {
		names[wire.Device(m.GetDevice())] = m.GetName()
	}
	for _, m := range before.GetGone() {
		names[wire.Device(m.GetDevice())] = m.GetName()
	}
	as.events = asideEvents{settled: readSettled(values)}
	for _, e := range events {
		as.events.add(e.ID, as.currentAnchor(), values)
		if d := e.ID.Device; names[d] != "" && as.events.names[d] != names[d] {
			as.events.names[d] = names[d]
			as.out.Put(asideName.With(d.String()), []byte(names[d]))
		}
	}
	as.saveAside()
	after := as.facts.State().Settings.DisappearAfter
	if was := before.GetSettings().GetDisappearAfterMs(); was > 0 {
		after = was
	}
	for _, e := range events {
		if unsettled[e.ID] {
			as.settleAside(e, after)
		}
	}
}

// settleAside applies an event that stays visible but will never be committed. If it is a disappearing message,
// its timer starts; if it is a deletion, its target is erased. timerMs is the chat's lifetime for disappearing
// messages.
func (as *Aside) settleAside(e *demes.Event, timerMs int64) {
	isReadableMessage := e.Kind == demes.KindMessage && len(e.Plain) > 1
	if timerMs > 0 && isReadableMessage && e.ExpiresMs == 0 {
		as.contents.timers.expire(e, as.facts.Now().Wall+timerMs)
	}
	as.contents.timers.expire(e, as.contents.timers.unsettledExpiry(e))
	for _, about := range amends.Open(journal.Entry{Event: e}) {
		if _, deletes := about.Says.GetKind().(*wire.Amend_Delete); deletes {
			as.contents.applyAmend(e, as.events.at[e.ID].index)
		}
	}
}

// SetAside keeps the given events visible in the UI after a rollback has dropped them from the log. They are
// displayed after the last committed message.
func (as *Aside) SetAside(events []*demes.Event) {
	if len(events) == 0 {
		return
	}
	as.events.order = slices.DeleteFunc(as.events.order, func(id demes.EventID) bool { return !as.events.has(id) })
	for _, e := range events {
		as.events.add(e.ID, as.currentAnchor(), nil)
		as.contents.timers.expire(e, as.contents.timers.unsettledExpiry(e))
	}
	as.events.changed = true
}

// clampAnchors updates the display positions (anchors) of rolled-back messages, so that none lies beyond the end
// of the log. Call it after a rollback.
func (as *Aside) clampAnchors() {
	for id, at := range as.events.at {
		if at.index > as.facts.State().Head.Index {
			as.events.at[id], as.events.changed = as.currentAnchor(), true
		}
	}
}

// RecordSettled persistently marks rolled-back events as having once been committed (settled). The user has seen
// them, so they stay visible even if they are never committed again.
func (as *Aside) RecordSettled(events []*demes.Event) {
	last := map[demes.DeviceID]uint64{}
	for d, seq := range as.events.settled {
		if m := as.facts.State().Members[d]; m == nil || m.LastSeq < seq {
			last[d] = seq
		}
	}
	for _, e := range events {
		if e.ID.Seq < firstSpare {
			last[e.ID.Device] = max(last[e.ID.Device], e.ID.Seq)
		}
	}
	var value []byte
	for _, d := range demes.SortedDevices(last) {
		value = appendID(value, demes.EventID{Device: d, Seq: last[d]})
	}
	as.events.settled = last
	as.out.Put(settledValue, value)
}

// HadSettled reports whether e was once committed (settled) and then rolled back. It returns false if e is not
// decrypted.
func (as *Aside) HadSettled(e *demes.Event) bool {
	return e.Plain != nil && e.ID.Seq <= as.events.settled[e.ID.Device] && !as.facts.Config().Planted.Has(planted.Careless)
}

// readSettled decodes, for each device, the last sequence number that was committed before a rollback.
func readSettled(values journal.Values) map[demes.DeviceID]uint64 {
	last := map[demes.DeviceID]uint64{}
	for _, id := range readIDs(values[settledValue]) {
		last[id.Device] = id.Seq
	}
	return last
}

// add records that an event was dropped from the log but stays visible at the given place in the message list. It
// also caches the author's name, which it reads from the chat's stored values.
func (a *asideEvents) add(id demes.EventID, at anchor, values journal.Values) {
	if a.at == nil {
		a.at, a.names = map[demes.EventID]anchor{}, map[demes.DeviceID]string{}
	}
	if !a.has(id) { // the log can be rolled back twice before the first rollback is stored
		a.order = append(a.order, id)
	}
	a.at[id] = at
	a.stranded.isValid = false
	if _, known := a.names[id.Device]; !known {
		a.names[id.Device] = string(values[asideName.With(id.Device.String())])
	}
}

// anchorSize is the length of a stored anchor.
const anchorSize = 16

// appendAnchor appends the binary encoding of a display location (log index and message position) to a buffer.
func appendAnchor(to []byte, at anchor) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(to, at.index), at.position)
}

// readAnchor decodes a display location (log index and message position) from the start of a buffer.
func readAnchor(from []byte) anchor {
	return anchor{journal.ReadNumber(from), journal.ReadNumber(from[8:])}
}

// appendID appends the binary encoding of an event ID to a buffer.
func appendID(to []byte, id demes.EventID) []byte {
	return binary.BigEndian.AppendUint64(append(to, id.Device[:]...), id.Seq)
}

// readIDs decodes a concatenation of event IDs.
func readIDs(value []byte) (ids []demes.EventID) {
	const device = len(demes.DeviceID{})
	for ; len(value) >= device+8; value = value[device+8:] {
		ids = append(ids, demes.EventID{Device: demes.DeviceID(value[:device]), Seq: journal.ReadNumber(value[device:])})
	}
	return ids
}

// AsideIn returns the IDs of the events that stay visible although they were dropped from the log, in display
// order. It decodes them from a chat's stored values.
func AsideIn(values journal.Values) []demes.EventID {
	value := values[asideValue]
	return readIDs(value[min(len(value), anchorSize):])
}

// RestoreAside reloads, after a restart, which events are set aside: dropped from the log, but still displayed. It
// takes all stored uncommitted events and returns those that are not set aside.
func (as *Aside) RestoreAside(values journal.Values, held []*demes.Event) (pending []*demes.Event) {
	as.events.settled = readSettled(values)
	for i, id := range AsideIn(values) {
		at := readAnchor(values[asideValue])
		if anchors := values[asideAnchors]; len(anchors) >= (i+1)*anchorSize {
			at = readAnchor(anchors[i*anchorSize:])
		}
		as.events.add(id, at, values)
	}
	if len(as.events.at) == 0 {
		return held
	}
	return slices.DeleteFunc(slices.Clone(held), func(e *demes.Event) bool { return as.events.has(e.ID) })
}

// saveAside persists the IDs and display locations of the set-aside events (displayed, but not in the log). It
// also invalidates the cache of edits and reactions.
func (as *Aside) saveAside() {
	a := &as.events
	a.order = slices.DeleteFunc(a.order, func(id demes.EventID) bool { return !a.has(id) })
	var value, anchors []byte
	if len(a.order) > 0 {
		value = appendAnchor(nil, a.at[a.order[0]])
	}
	for _, id := range a.order {
		value, anchors = appendID(value, id), appendAnchor(anchors, a.at[id])
	}
	as.out.Put(asideValue, value)
	as.out.Put(asideAnchors, anchors)
	a.changed = false
	as.index.Invalidate()
}

// SaveAside persists the list of set-aside events (displayed, but not in the log) if it has changed.
func (as *Aside) SaveAside() {
	if as.events.changed {
		as.saveAside()
	}
}

// reinstate restores the plaintext of an event that was dropped from the log and has now returned, and stops
// tracking it as dropped. Call it for each event that becomes pending or is committed.
func (as *Aside) reinstate(e *demes.Event) {
	if same := as.FreeID(e); same != nil {
		e.Plain, e.ExpiresMs = same.Plain, same.ExpiresMs
		delete(as.events.at, e.ID)
		as.events.changed = true
	}
}

// ApplyAdopted applies the set-aside amends of messages that a fetched history has put into the log. Their contents
// are here already, so no reveal does that.
func (as *Aside) ApplyAdopted() {
	for _, id := range as.events.order {
		entry := as.contents.findEvent(id)
		if entry.Index != 0 && entry.Void == "" && isPartOfState(wire.AmendIn(entry.Event.Plain)) {
			as.contents.applyAmend(entry.Event, entry.Index)
		}
	}
}

// FreeID makes room in the store for e by removing any different, rolled-back event with the same ID. It returns
// nil unless e itself was rolled back, in which case it returns the stored copy and changes nothing.
func (as *Aside) FreeID(e *demes.Event) (same *demes.Event) {
	if !as.events.has(e.ID) {
		return nil
	}
	entry, known, _ := as.facts.Store().Event(as.facts.ChatID(), e.ID) // an error ends the chat
	if known && entry.Event.Hash == e.Hash {
		return entry.Event
	}
	// A different event has the ID. Move it to an unused ID if it must stay visible, and delete the original.
	if b := as.out.Batch(); known {
		as.PreserveAsSpare(entry.Event, e)
		b.Drop = append(b.Drop, e.ID)
		if e.Plain == nil {
			b.Forget = append(b.Forget, e.ID)
		}
	}
	delete(as.events.at, e.ID)
	as.events.changed = true
	return nil
}

// RetryCandidates returns rolled-back events that are ready to be proposed again, at most one per author.
func (as *Aside) RetryCandidates() (out []*demes.Event) {
	if len(as.events.at) == 0 {
		return nil
	}
	state, here := as.facts.State(), [2]uint64{as.facts.State().Head.Index, uint64(as.facts.Pending().Len())}
	// Avoid repeated work: return nil until the log length or the number of pending events changes.
	if here == as.events.tried {
		return nil
	}
	as.events.tried = here
	// Only the next event in each author's sequence qualifies, and only if the author has not rejoined since.
	for _, d := range demes.SortedDevices(state.Members) {
		seq, _ := as.facts.Pending().End(state, d)
		id := demes.EventID{Device: d, Seq: seq + 1}
		if at, is := as.events.at[id]; is && d != as.facts.Self() && state.Members[d].SinceIndex <= at.index {
			if entry, known, _ := as.facts.Store().Event(as.facts.ChatID(), id); known { // an error ends the chat
				out = append(out, entry.Event)
			}
		}
	}
	return out
}

// AsidePositions returns the positions in the message list after which the UI inserts rolled-back (set-aside)
// messages. They are sorted and distinct.
func (as *Aside) AsidePositions() (out []uint64) {
	for _, at := range as.events.at {
		out = append(out, at.position)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Aside returns the UI form of the messages that stay visible although a rollback or rejoin dropped them from the
// log. It omits those that a history fetch has since put back.
func (as *Aside) Aside() ([]demes.MessageView, error) {
	return as.asideWhere(func(anchor) bool { return true })
}

// AsideAfter returns the rolled-back (set-aside) messages that the UI inserts after the given position in the
// message list.
func (as *Aside) AsideAfter(position uint64) ([]demes.MessageView, error) {
	return as.asideWhere(func(at anchor) bool { return at.position == position })
}

// asideWhere returns the UI form of the set-aside messages (displayed, but not in the log), in display order.
// wanted filters them by display location.
func (as *Aside) asideWhere(wanted func(anchor) bool) (out []demes.MessageView, _ error) {
	for _, id := range as.events.order {
		if at, is := as.events.at[id]; !is || !wanted(at) {
			continue
		}
		entry, known, err := as.facts.Store().Event(as.facts.ChatID(), id)
		if err != nil {
			return nil, err
		}
		if known && as.isAside(entry) && entry.Event.Kind == demes.KindMessage {
			out = append(out, as.views.Message(entry))
		}
	}
	return out, nil
}

// isAside reports whether a stored entry is set aside: still displayed, but without an index in the log.
func (as *Aside) isAside(entry journal.Entry) bool {
	return entry.Index == 0 && as.events.has(entry.Event.ID)
}

// author returns the display name and account of device d. If the current log has no name for d, it uses the name
// stored before this device rejoined the chat.
func (as *Aside) author(d demes.DeviceID) demes.Peer {
	peer := demes.Peer{Device: d.String(), Name: as.roster.PersonName(d)}
	if account := as.roster.PersonOf(d); account != (demes.AccountID{}) {
		peer.Account = account.String()
	}
	if name := as.events.names[d]; name != "" && peer.Name == d.Short() {
		peer.Name = name
	}
	return peer
}

// orderAmends sorts edits, deletions and reactions into the order in which they apply.
func (as *Aside) orderAmends(amends []journal.Entry) []journal.Entry {
	if len(as.events.at) == 0 {
		return amends
	}
	after := map[demes.EventID]uint64{} // the index at or after which each amend applies
	for i, entry := range amends {
		id := entry.Event.ID
		switch {
		case as.isAside(entry):
			// A rolled-back change sorts before everything committed after the rollback.
			after[id] = as.events.at[id].index
			// A mini app update needs a unique Index, which only a prologue gives it.
			amends[i].Index = as.contents.prologueIndexOf(entry.Event)
			if said, _ := wire.OpenContent(entry.Event, entry.Event.Plain); !wire.IsOfApp(said.GetAmend().GetAction()) {
				amends[i].Index = after[id]
			}
		case entry.Index == 0:
			after[id] = math.MaxUint64
		default:
			after[id] = entry.Index
		}
	}
	slices.SortStableFunc(amends, func(a, b journal.Entry) int { return cmp.Compare(after[a.Event.ID], after[b.Event.ID]) })
	return amends
}
