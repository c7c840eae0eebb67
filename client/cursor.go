package client

import "github.com/demes-chat/demes"

// cursor tells the new messages of one chat from those that were seen.
//
// Positions cannot tell: they change when members who were apart come together. Ids stay, and the
// messages of a device settle in the order of their sequence numbers. So a version vector says
// what was seen, in a size that does not grow with the chat.
type cursor struct {
	floor     uint64                    // messages up to this position are old
	seen      map[demes.DeviceID]uint64 // the highest sequence number of each author
	encrypted map[string]bool           // the ids of new messages that the node could not decrypt yet
	early     map[string]bool           // the ids of unsettled messages that are not new any more
}

func newCursor(floor uint64) *cursor {
	return &cursor{floor: floor, seen: map[demes.DeviceID]uint64{}, encrypted: map[string]bool{}, early: map[string]bool{}}
}

// advance records a message, and reports whether it is to be yielded.
func (c *cursor) advance(m demes.MessageView) bool {
	if isUnsettled(m) {
		return c.advanceUnsettled(m)
	}
	wasEarly := c.early[m.ID]
	delete(c.early, m.ID)
	old := m.Position != nil && *m.Position <= c.floor
	awaited := m.State == demes.StateSettled && c.awaits(m)
	due := awaited || !old && c.markSeen(m)
	if !due || wasEarly {
		return false
	}
	delete(c.encrypted, m.ID)
	if m.Problem != nil && m.Problem.Code == demes.CodeNoKeys {
		c.encrypted[m.ID] = true
	}
	return isForCaller(m)
}

// advanceUnsettled is advance for a message without a place in the order. It may have had one that was taken back.
func (c *cursor) advanceUnsettled(m demes.MessageView) bool {
	id, err := demes.ParseEventID(m.ID)
	isNew := id.Seq > c.seen[id.Device] && !c.early[m.ID] || c.awaits(m)
	if err != nil || !isNew || !isForCaller(m) {
		return false
	}
	delete(c.encrypted, m.ID)
	c.early[m.ID] = true
	return true
}

func isUnsettled(m demes.MessageView) bool {
	return m.State == demes.StatePending || m.State == demes.StateSent
}

func isForCaller(m demes.MessageView) bool { return !m.Mine && !m.Deleted && m.Problem == nil }

// awaits reports whether a message came when the node could not decrypt it.
func (c *cursor) awaits(m demes.MessageView) bool { return c.encrypted[m.ID] }

// markSeen adds a message to the version vector if it is settled, and reports whether it was missing.
func (c *cursor) markSeen(m demes.MessageView) bool {
	id, err := demes.ParseEventID(m.ID)
	if err != nil || m.State != demes.StateSettled || id.Seq <= c.seen[id.Device] {
		return false
	}
	c.seen[id.Device] = id.Seq
	return true
}
