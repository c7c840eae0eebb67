package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/wire"
)

// welcomed helps a newly admitted member catch up, by scheduling an immediate post of events and chat history to
// the store-and-forward relays.
//
// Pass the ask in its join request, the log index at which the member's log starts, and the size of the welcome.
func (m *Mailbox) welcomed(guest demes.DeviceID, request *wire.EnclosureAsk, index uint64, size int) {
	if m.phases.phase().reads() != readsAll || !m.facts.State().IsMember(guest) {
		return
	}
	r := m.readers.recipient(guest)
	ask := &wire.EnclosureAsk{Key: request.GetKey(), History: index}
	ask.Contents = m.writtenUnawareOf(index)
	ask.Cursor = &wire.HistoryCursor{Entry: 1, Content: index}
	m.readers.recordWelcome(r)
	if r.Number == 0 || m.facts.State().Members[guest].SinceIndex == index { // otherwise it has the history
		m.answers.queueGuestAsk(guest, ask, size)
	}
	hasLostTrack := m.readers.hasArrived(guest) || index > m.facts.State().Members[guest].SinceIndex
	if hasLostTrack {
		m.stragglers.mark(guest)
	}
	m.repeater.repostAfter(index)
	m.writer.Flush()
}

// unawareWindow is how many entries after a join writtenUnawareOf reads. The guest requests later contents itself.
const unawareWindow = 128

// writtenUnawareOf returns the events that follow the join at an index, settled or pending, although their authors had
// not seen it. They are encrypted for an epoch that the guest has no keys of.
func (m *Mailbox) writtenUnawareOf(index uint64) (refs []*wire.EventRef) {
	add := func(e *demes.Event) {
		isUnaware := e != nil && e.Kind.HasContent() && e.Seen.Index < index
		if isUnaware && len(refs) < maxRequested {
			refs = append(refs, wire.PutRef(e.ID))
		}
	}
	for entry := range m.entries(index+1, min(index+unawareWindow, m.facts.State().Head.Index)) {
		add(entry.Event)
	}
	for _, e := range m.facts.Pending().InOrder() {
		add(e)
	}
	return refs
}

// postResponse queues the response to a join request. One relay is enough for a slip, and a guest may know only the
// newest. So while older ones are in use, those of the newest box get a slip of their own.
func (m *Mailbox) postResponse(guest demes.DeviceID, secret demes.Hash, response joinbox.Response, onPosted func()) (isQueued func() bool) {
	all, newest := m.Plan().Invites.Relays, m.boxes.Relays()
	slipTo := func(relays []string) *Slip {
		annex := Annex{wire.AnnexSecret(secret, guest), response.Whole}
		return &Slip{Relays: relays, Secret: secret, Raw: response.Label, Annexes: []Annex{annex}, IsUrgent: true}
	}
	slips := []*Slip{slipTo(all)}
	if len(newest) > 0 && len(newest) < len(all) {
		slips = append(slips, slipTo(newest))
	}
	for _, s := range slips {
		m.slips.lanes[Responses].Post(s, onPosted)
	}
	return func() bool { return slices.ContainsFunc(slips, m.slips.lanes[Responses].Has) }
}
