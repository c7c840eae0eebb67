package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/wire"
)

// A device requests by letter the contents that it has no keys for, and the history. The response (an enclosure)
// is encrypted to a key that the device stores until then (spec/members.md#enclosures).

const (
	// MaxEnclosed bounds an enclosure, in bytes: about what a relay accepts at once.
	MaxEnclosed = 2 << 20
	// maxRequested bounds the contents in one request.
	maxRequested = 1024
)

// queueEnclosureRequest stores a member's request for message contents or history, if it is valid, and schedules
// the response. l is the mailbox message that carries the request.
func (m *Mailbox) queueEnclosureRequest(l *letter, r *recipient) {
	ask := l.GetAsk()
	if len(ask.GetKey()) == wire.EnvelopeKeyBytes && len(ask.GetContents()) <= maxRequested && l.GetHave().GetHead().GetLine() == m.facts.State().Head.Line {
		m.queueAsk(l.from, ask, r.WroteAt)
		m.schedule.scheduleScan(m.now(), batchDelay+m.jitter(authorDelay), allEvents)
	}
}

// welcomed helps a newly admitted member catch up, by scheduling an immediate post of events and chat history to
// the store-and-forward relays.
//
// Pass the ask in its join request, the log index at which the member's log starts, and the size of the welcome.
func (m *Mailbox) welcomed(guest demes.DeviceID, request *wire.EnclosureAsk, index uint64, size int) {
	if m.phase().reads() != readsAll || !m.facts.State().IsMember(guest) {
		return
	}
	r := m.readers.recipient(guest)
	ask := &wire.EnclosureAsk{Key: request.GetKey(), History: index}
	ask.Contents = m.writtenUnawareOf(index)
	ask.Cursor = &wire.HistoryCursor{Entry: 1, Content: index}
	r.Welcomed, r.NamesBox = true, true
	r.OffAt, r.Farewell, r.KnowsOut = 0, nil, false
	if r.Number == 0 || m.facts.State().Members[guest].SinceIndex == index { // otherwise it has the history
		m.queueGuestAsk(guest, ask, size)
		r.OwnBefore = m.facts.State().Members[m.facts.Self()].LastSeq
	}
	hasLostTrack := m.readers.hasArrived(guest) || index > m.facts.State().Members[guest].SinceIndex
	if hasLostTrack {
		m.stragglers.mark(guest)
	}
	m.repostAfter(index)
	m.Flush()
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

// sealEnclosures builds and encrypts the responses to members' requests for message contents and chat history, as
// many as fit into one post to the relays. An oversized response is attempted only once, so that an upload that
// never finishes cannot block other posts.
func (m *Mailbox) sealEnclosures() (out []*wire.Enclosure) {
	room := maxLetterBytes
	for _, o := range m.stored.Owed.Due(inventory.Enclosure) {
		if room < 0 {
			break
		}
		one := m.responder.answer(o.Reader, o.Detail)
		if one == nil {
			m.stored.Owed.Delete(o.Key)
			continue
		}
		out, room = append(out, one), room-len(one.GetSealed())
		if len(one.GetSealed()) > 2*maxLetterBytes {
			m.recordAnswer(demes.DeviceID{}, one, m.wall()+letterTTL)
		}
	}
	return out
}
