package contents

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// A device that takes its log back, or enters a chat again, may have shown events that cannot settle
// here any more: the new line has settled them before it came, or does not take them. They are set aside. The store
// holds them like unsettled events, with their contents, so they are found, edited, deleted and
// expire like all others. But they are not pending, and have no position
// (docs/protocol.md#entering-again).

// Names of the stored values.
const (
	asideValue   = "aside"         // the anchor of the first, then the ids
	asideAnchors = "aside.anchors" // the anchor of each; without it, all have that of the first
	asideName    = "aside.name:"   // and a device: what its person was called
	settledValue = "aside.settled" // the last event of each device that had settled, and was taken back
)

// aside are the events that were set aside.
type aside struct {
	order   []demes.EventID // as they were shown; it may have ids that are no longer in at
	at      map[demes.EventID]anchor
	names   map[demes.DeviceID]string // of their authors, whom the new line may not know
	settled map[demes.DeviceID]uint64 // pending events up to this number had settled before
	changed bool                      // at differs from what is stored
	tried   [2]uint64                 // the head's index and the number of pending events at the last NextAside
}

// anchor is where the log ended when an event was set aside: it is shown there.
type anchor struct{ index, position uint64 }

func (c *Contents) here() anchor { return anchor{c.s.State().Head.Index, c.s.State().Position} }

func (a *aside) has(id demes.EventID) bool {
	_, is := a.at[id]
	return is
}

// Inherit continues with the contents that an earlier membership left in the store. before is the
// state of that membership. events are to be set aside, in the order in which they were shown.
// Of these, the ones in unsettled had not settled.
func (c *Contents) Inherit(values map[string][]byte, before *wire.State, events []*demes.Event, unsettled map[demes.EventID]bool) {
	if c.restoreStored(values) != nil {
		c.expireMs = c.s.Now().Wall // ForgetExpired tries again
	}
	names := map[demes.DeviceID]string{}
	for _, m := range before.GetMembers() {
		names[wire.Device(m.GetDevice())] = m.GetName()
	}
	for _, m := range before.GetGone() {
		names[wire.Device(m.GetDevice())] = m.GetName()
	}
	c.aside = aside{settled: readSettled(values)}
	for _, e := range events {
		c.aside.add(e.ID, c.here(), values)
		if d := e.ID.Device; names[d] != "" && c.aside.names[d] != names[d] {
			c.aside.names[d] = names[d]
			c.s.Put(asideName+d.String(), []byte(names[d]))
		}
	}
	c.saveAside()
	after := c.s.State().Settings.DisappearAfter
	if was := before.GetSettings().GetDisappearAfterMs(); was > 0 {
		after = was
	}
	for _, e := range events {
		if unsettled[e.ID] {
			c.settleAside(e, after)
		}
	}
}

// settleAside deletes what would have been deleted if an event had settled. after is the timer in ms.
func (c *Contents) settleAside(e *demes.Event, after int64) {
	if after > 0 && e.Kind == demes.KindMessage && len(e.Plain) > 1 && e.ExpiresMs == 0 {
		c.expire(e, c.s.Now().Wall+after)
	}
	c.expire(e, c.endUnsettled(e))
	for _, about := range amends.Open(journal.Entry{Event: e}) {
		if _, deletes := about.Says.GetKind().(*wire.Amend_Delete); deletes {
			c.applyAmend(e, c.aside.at[e.ID].index)
		}
	}
}

// SetAside keeps showing events that are neither settled nor pending any more, where the log ends now.
func (c *Contents) SetAside(events []*demes.Event) {
	if len(events) == 0 {
		return
	}
	c.aside.order = slices.DeleteFunc(c.aside.order, func(id demes.EventID) bool { return !c.aside.has(id) })
	for _, e := range events {
		c.aside.add(e.ID, c.here(), nil)
		c.expire(e, c.endUnsettled(e))
	}
	c.aside.changed = true
}

// lowerAside moves what was set aside above the end of the log to that end.
func (c *Contents) lowerAside() {
	for id, at := range c.aside.at {
		if at.index > c.s.State().Head.Index {
			c.aside.at[id], c.aside.changed = c.here(), true
		}
	}
}

// NoteSettled remembers that events had settled. If they are pending again and then dropped, they
// have to be set aside.
func (c *Contents) NoteSettled(events []*demes.Event) {
	last := map[demes.DeviceID]uint64{}
	for d, seq := range c.aside.settled {
		if m := c.s.State().Members[d]; m == nil || m.LastSeq < seq {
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
	c.aside.settled = last
	c.s.Put(settledValue, value)
}

// HadSettled reports whether a pending event has a content that was shown as settled before.
func (c *Contents) HadSettled(e *demes.Event) bool {
	return e.Plain != nil && e.ID.Seq <= c.aside.settled[e.ID.Device] && !c.s.Config().Planted.Has(planted.Careless)
}

func readSettled(values map[string][]byte) map[demes.DeviceID]uint64 {
	last := map[demes.DeviceID]uint64{}
	for _, id := range readIDs(values[settledValue]) {
		last[id.Device] = id.Seq
	}
	return last
}

func (a *aside) add(id demes.EventID, at anchor, values map[string][]byte) {
	if a.at == nil {
		a.at, a.names = map[demes.EventID]anchor{}, map[demes.DeviceID]string{}
	}
	a.order, a.at[id] = append(a.order, id), at
	if _, known := a.names[id.Device]; !known {
		a.names[id.Device] = string(values[asideName+id.Device.String()])
	}
}

// anchorSize is the length of a stored anchor.
const anchorSize = 16

func appendAnchor(to []byte, at anchor) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(to, at.index), at.position)
}

func readAnchor(from []byte) anchor {
	return anchor{journal.ReadNumber(from), journal.ReadNumber(from[8:])}
}

func appendID(to []byte, id demes.EventID) []byte {
	return binary.BigEndian.AppendUint64(append(to, id.Device[:]...), id.Seq)
}

func readIDs(value []byte) (ids []demes.EventID) {
	const device = len(demes.DeviceID{})
	for ; len(value) >= device+8; value = value[device+8:] {
		ids = append(ids, demes.EventID{Device: demes.DeviceID(value[:device]), Seq: journal.ReadNumber(value[device:])})
	}
	return ids
}

// AsideIn returns the events that saved values set aside, in the order in which they are shown.
func AsideIn(values map[string][]byte) []demes.EventID {
	value := values[asideValue]
	return readIDs(value[min(len(value), anchorSize):])
}

// RestoreAside reads after a restart which events are set aside. It returns the other ones of
// those that the store holds: they are pending.
func (c *Contents) RestoreAside(values map[string][]byte, held []*demes.Event) (pending []*demes.Event) {
	c.aside.settled = readSettled(values)
	for i, id := range AsideIn(values) {
		at := readAnchor(values[asideValue])
		if anchors := values[asideAnchors]; len(anchors) >= (i+1)*anchorSize {
			at = readAnchor(anchors[i*anchorSize:])
		}
		c.aside.add(id, at, values)
	}
	if len(c.aside.at) == 0 {
		return held
	}
	return slices.DeleteFunc(slices.Clone(held), func(e *demes.Event) bool { return c.aside.has(e.ID) })
}

func (c *Contents) saveAside() {
	a := &c.aside
	a.order = slices.DeleteFunc(a.order, func(id demes.EventID) bool { return !a.has(id) })
	var value, anchors []byte
	if len(a.order) > 0 {
		value = appendAnchor(nil, a.at[a.order[0]])
	}
	for _, id := range a.order {
		value, anchors = appendID(value, id), appendAnchor(anchors, a.at[id])
	}
	c.s.Put(asideValue, value)
	c.s.Put(asideAnchors, anchors)
	a.changed = false
	c.index.Forget()
}

// SaveAside stores with this turn which events are no longer set aside.
func (c *Contents) SaveAside() {
	if c.aside.changed {
		c.saveAside()
	}
}

// takeBack is called for each event that becomes pending or settles. If it was set aside, it is no
// longer, and gets its content back.
func (c *Contents) takeBack(e *demes.Event) {
	if same := c.MakeRoom(e); same != nil {
		e.Plain, e.ExpiresMs = same.Plain, same.ExpiresMs
		delete(c.aside.at, e.ID)
		c.aside.changed = true
	}
}

// MakeRoom frees the id of an event that is about to be stored, if another one is set aside under it. If
// the event itself is, it returns the stored one.
func (c *Contents) MakeRoom(e *demes.Event) (same *demes.Event) {
	if !c.aside.has(e.ID) {
		return nil
	}
	entry, known, _ := c.s.Store().Event(c.s.ChatID(), e.ID) // an error ends the chat
	if known && entry.Event.Hash == e.Hash {
		return entry.Event
	}
	if b := c.s.Batch(); known {
		c.KeepSpare(entry.Event, e)
		if b.Drop = append(b.Drop, e.ID); e.Plain == nil {
			b.Forget = append(b.Forget, e.ID)
		}
	}
	delete(c.aside.at, e.ID)
	c.aside.changed = true
	return nil
}

// NextAside returns the events that are set aside and come next in their authors' logs: what they build on may
// have come since. It returns none while nothing new is here, and none of an earlier membership.
func (c *Contents) NextAside() (out []*demes.Event) {
	if len(c.aside.at) == 0 {
		return nil
	}
	state, here := c.s.State(), [2]uint64{c.s.State().Head.Index, uint64(c.s.Pending().Len())}
	if here == c.aside.tried {
		return nil
	}
	c.aside.tried = here
	for _, d := range demes.SortedDevices(state.Members) {
		seq, _ := c.s.Pending().End(state, d)
		id := demes.EventID{Device: d, Seq: seq + 1}
		if at, is := c.aside.at[id]; is && d != c.s.Self() && state.Members[d].SinceIndex <= at.index {
			if entry, known, _ := c.s.Store().Event(c.s.ChatID(), id); known { // an error ends the chat
				out = append(out, entry.Event)
			}
		}
	}
	return out
}

// AsidePositions returns the positions after which messages are set aside, lowest first.
func (c *Contents) AsidePositions() (out []uint64) {
	for _, at := range c.aside.at {
		out = append(out, at.position)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Aside returns the messages that were set aside, without those that the history has brought since.
func (c *Contents) Aside() ([]demes.MessageView, error) {
	return c.asideWhere(func(anchor) bool { return true })
}

// AsideAfter returns those of them that are shown after a position.
func (c *Contents) AsideAfter(position uint64) ([]demes.MessageView, error) {
	return c.asideWhere(func(at anchor) bool { return at.position == position })
}

func (c *Contents) asideWhere(wanted func(anchor) bool) (out []demes.MessageView, _ error) {
	for _, id := range c.aside.order {
		if at, is := c.aside.at[id]; !is || !wanted(at) {
			continue
		}
		entry, known, err := c.s.Store().Event(c.s.ChatID(), id)
		if err != nil {
			return nil, err
		}
		if known && c.isAside(entry) && entry.Event.Kind == demes.KindMessage {
			out = append(out, c.Message(entry))
		}
	}
	return out, nil
}

func (c *Contents) isAside(entry journal.Entry) bool {
	return entry.Index == 0 && c.aside.has(entry.Event.ID)
}

// author names who wrote an event, also if only an earlier membership knew them.
func (c *Contents) author(d demes.DeviceID) demes.Peer {
	peer := demes.Peer{Device: d.String(), Name: c.s.PersonName(d)}
	if account := c.s.PersonOf(d); account != (demes.AccountID{}) {
		peer.Account = account.String()
	}
	if name := c.aside.names[d]; name != "" && peer.Name == d.Short() {
		peer.Name = name
	}
	return peer
}

// placeAside lets the amends that were set aside count where that happened: before all that
// settled since. Updates of mini apps stay without an index, because each needs its own.
func (c *Contents) placeAside(amends []journal.Entry) []journal.Entry {
	if len(c.aside.at) == 0 {
		return amends
	}
	after := map[demes.EventID]uint64{} // the index at or behind which each counts
	for i, entry := range amends {
		id := entry.Event.ID
		switch {
		case c.isAside(entry):
			after[id] = c.aside.at[id].index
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
