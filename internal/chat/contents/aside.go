package contents

import (
	"encoding/binary"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// A device that enters a chat again may have shown events that cannot settle here any more: the
// new line has settled them before it came, or does not take them. They are set aside. The store
// holds them like unsettled events, with their contents, so they are found, edited, deleted and
// expire like all others. But they are not pending, and have no position
// (docs/protocol.md#entering-again).

// Names of the stored values.
const (
	asideValue = "aside"       // index and position, then the ids
	asideName  = "aside.name:" // and a device: what its person was called
)

// aside are the events that were set aside.
type aside struct {
	index, position uint64          // of the log when this device entered: they are shown there
	order           []demes.EventID // as they were shown; it may have ids that are no longer in has
	has             map[demes.EventID]bool
	names           map[demes.DeviceID]string // of their authors, whom the new line may not know
	changed         bool                      // has differs from what is stored
}

// Inherit continues with the contents that an earlier membership left in the store. before is the
// state of that membership. events are to be set aside, in the order in which they were shown.
// Of these, the ones in unsettled had not settled.
func (c *Contents) Inherit(values map[string][]byte, before *wire.State, events []*demes.Event, unsettled map[demes.EventID]bool) {
	if c.restoreStored(values) != nil {
		c.ExpireMs = c.Now.Wall // ForgetExpired tries again
	}
	names := map[demes.DeviceID]string{}
	for _, m := range before.GetMembers() {
		names[wire.Device(m.GetDevice())] = m.GetName()
	}
	for _, m := range before.GetGone() {
		names[wire.Device(m.GetDevice())] = m.GetName()
	}
	c.aside = aside{index: c.State.Head.Index, position: c.State.Position}
	for _, e := range events {
		c.aside.add(e.ID, values)
		if d := e.ID.Device; names[d] != "" && c.aside.names[d] != names[d] {
			c.aside.names[d] = names[d]
			c.Put(asideName+d.String(), []byte(names[d]))
		}
	}
	c.saveAside()
	after := c.State.Settings.DisappearAfter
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
		c.expire(e, c.Now.Wall+after)
	}
	for _, about := range readable([]journal.Entry{{Event: e}}) {
		if _, deletes := about.says.GetKind().(*wire.Amend_Delete); deletes {
			c.applyAmend(e, c.aside.index)
		}
	}
}

func (a *aside) add(id demes.EventID, values map[string][]byte) {
	if a.has == nil {
		a.has, a.names = map[demes.EventID]bool{}, map[demes.DeviceID]string{}
	}
	a.order, a.has[id] = append(a.order, id), true
	if _, known := a.names[id.Device]; !known {
		a.names[id.Device] = string(values[asideName+id.Device.String()])
	}
}

// AsideIn returns the events that saved values set aside, in the order in which they are shown.
func AsideIn(values map[string][]byte) (ids []demes.EventID) {
	const device = len(demes.DeviceID{})
	value := values[asideValue]
	for value = value[min(len(value), 16):]; len(value) >= device+8; value = value[device+8:] {
		ids = append(ids, demes.EventID{Device: demes.DeviceID(value[:device]), Seq: journal.ReadNumber(value[device:])})
	}
	return ids
}

// RestoreAside reads after a restart which events are set aside. It returns the other ones of
// those that the store holds: they are pending.
func (c *Contents) RestoreAside(values map[string][]byte, held []*demes.Event) (pending []*demes.Event) {
	for _, id := range AsideIn(values) {
		c.aside.add(id, values)
	}
	if len(c.aside.has) == 0 {
		return held
	}
	c.aside.index, c.aside.position = journal.ReadNumber(values[asideValue]), journal.ReadNumber(values[asideValue][8:])
	return slices.DeleteFunc(slices.Clone(held), func(e *demes.Event) bool { return c.aside.has[e.ID] })
}

func (c *Contents) saveAside() {
	a := &c.aside
	a.order = slices.DeleteFunc(a.order, func(id demes.EventID) bool { return !a.has[id] })
	var value []byte
	if len(a.order) > 0 {
		value = append(journal.Number(a.index), journal.Number(a.position)...)
	}
	for _, id := range a.order {
		value = binary.BigEndian.AppendUint64(append(value, id.Device[:]...), id.Seq)
	}
	c.Put(asideValue, value)
	a.changed = false
}

// SaveAside stores with this turn which events are no longer set aside.
func (c *Contents) SaveAside() {
	if c.aside.changed {
		c.saveAside()
	}
}

// takeBack is called for each event that becomes pending or settles. If it was set aside, it is no
// longer, and gets its content back. If another event had its id, that one goes: the store has one
// place for both.
func (c *Contents) takeBack(e *demes.Event) {
	if !c.aside.has[e.ID] {
		return
	}
	delete(c.aside.has, e.ID)
	c.aside.changed = true
	switch entry, known, err := c.Config.Log.Event(c.ChatID, e.ID); {
	case err != nil || !known: // the user hears of a disk error elsewhere
	case entry.Event.Hash == e.Hash:
		e.Plain, e.ExpiresMs = entry.Event.Plain, entry.Event.ExpiresMs
	case e.Plain == nil:
		c.Batch().Forget = append(c.Batch().Forget, e.ID)
		fallthrough
	default:
		c.Batch().Drop = append(c.Batch().Drop, e.ID)
	}
}

// AsidePosition returns the position after which the messages that were set aside are shown.
func (c *Contents) AsidePosition() uint64 { return c.aside.position }

// Aside returns the messages that were set aside, without those that the history has brought since.
func (c *Contents) Aside() (out []demes.MessageView, _ error) {
	for _, id := range c.aside.order {
		entry, known, err := c.Config.Log.Event(c.ChatID, id)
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
	return entry.Index == 0 && c.aside.has[entry.Event.ID]
}

// author names who wrote an event, also if only an earlier membership knew them.
func (c *Contents) author(d demes.DeviceID) demes.Peer {
	peer := demes.Peer{Device: d.String(), Name: c.PersonName(d)}
	if account := c.PersonOf(d); account != (demes.AccountID{}) {
		peer.Account = account.String()
	}
	if name := c.aside.names[d]; name != "" && peer.Name == d.Short() {
		peer.Name = name
	}
	return peer
}

// placeAside lets the amends that were set aside count where this device entered: before all that
// settled since. Updates of mini apps stay without an index, because each needs its own.
func (c *Contents) placeAside(amends []journal.Entry) []journal.Entry {
	if len(c.aside.has) == 0 {
		return amends
	}
	var earlier, between, later []journal.Entry
	for _, entry := range amends {
		switch {
		case c.isAside(entry):
			if said, _ := wire.OpenContent(entry.Event, entry.Event.Plain); said.GetAmend().GetAction().GetAppUpdate() == nil {
				entry.Index = c.aside.index
			}
			between = append(between, entry)
		case entry.Index != 0 && entry.Index <= c.aside.index:
			earlier = append(earlier, entry)
		default:
			later = append(later, entry)
		}
	}
	return slices.Concat(earlier, between, later)
}
