package replication

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// All who have settled a device's leave or removal may be lost, so that the others list it for ever. The device
// therefore hands those events to a member that visits it (spec/log.md#adverts).

// Departure returns the events that have taken this device out of the chat, after all that they build on. theirs is the
// head of the member that lacks them. It searches only the pending events and the last PushThreshold entries, and no
// entry from before that member came.
func Departure(facts *session.Facts, member demes.DeviceID, theirs demes.Head) (out []*wire.Event) {
	came, isMember := facts.State().JoinedAt(member)
	if !isMember {
		return nil
	}
	size := 0
	for _, e := range departureIn(eventsAfter(facts, theirs, came), facts.Self()) {
		size += e.Size()
		if size > maxPushBytes {
			break
		}
		out = append(out, wire.PutEvent(e))
	}
	return out
}

// eventsAfter returns the newest events that a log with the given head may lack, in causal order. It reads no
// entry before the index first.
func eventsAfter(facts *session.Facts, theirs demes.Head, first uint64) (events []*demes.Event) {
	own := facts.State().Head
	shared := min(theirs.Index, own.Index, facts.Lines().SharedUpTo(theirs.Line, own.Line))
	from := max(first, shared+1, own.Index-min(own.Index, PushThreshold)+1)
	entries, _ := facts.Store().From(facts.ChatID(), from, PushThreshold) // an error ends the chat
	for _, entry := range entries {
		if entry.Event != nil {
			events = append(events, entry.Event)
		}
	}
	return append(events, facts.Pending().InOrder()...)
}

// departureIn selects from events in causal order those of a device, the commits that remove it, and their causal past.
func departureIn(events []*demes.Event, d demes.DeviceID) (selected []*demes.Event) {
	needed := map[demes.DeviceID]uint64{} // up to which sequence number, by author
	for _, e := range slices.Backward(events) {
		removes := e.Kind == demes.KindCommit && ledger.Removes(e, d)
		if e.ID.Device != d && !removes && e.ID.Seq > needed[e.ID.Device] {
			continue
		}
		selected = append(selected, e)
		needed[e.ID.Device] = max(needed[e.ID.Device], e.ID.Seq)
		for _, mark := range e.After {
			needed[mark.Device] = max(needed[mark.Device], mark.Seq)
		}
	}
	slices.Reverse(selected)
	return selected
}
