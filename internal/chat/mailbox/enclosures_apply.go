package mailbox

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// partTimeout is how long after a part of its history a device waits for the next without asking, in ms.
const partTimeout = 15 * 60_000

// response is an enclosure that this device has decrypted but could not apply yet.
type response struct {
	*wire.Enclosed
	from     demes.DeviceID
	at, rest *wire.HistoryCursor // nil unless it is a part of a history
	size     int
}

// needsLog reports whether a response has contents that can be verified only with the whole history.
func (r *response) needsLog() bool { return r.at.GetContent() != r.rest.GetContent() }

// readEnclosure decrypts an enclosure if it answers this device's request. One for another member needs no second
// response.
func (m *Mailbox) readEnclosure(from demes.DeviceID, one *wire.Enclosure) {
	m.recordAnswer(from, one)
	size := len(one.GetSealed())
	for _, r := range m.inbox.responses {
		size += r.size
	}
	if m.stored.Seed == nil || size > 2*MaxWaiting {
		return
	}
	key, enclosed := wire.EnvelopeKey(m.stored.Seed), &wire.Enclosed{}
	if one.IsFor(key.PublicKey().Bytes()) && one.Open(key, enclosed) == nil {
		m.inbox.responses = append(m.inbox.responses, &response{enclosed, from, one.GetFrom(), one.GetRest(), len(one.GetSealed())})
	}
}

// isApplicable reports whether a response needs no earlier part.
func (m *Mailbox) isApplicable(r *response) bool {
	next := m.history.NextMissing()
	if len(r.History) > 0 {
		return next == 0 || r.at.GetEntry() <= next
	}
	return next == 0 || !r.needsLog()
}

// applyEnclosure stores the entries of one response, or else its contents. Each step reads from the disk what the one
// before has written, so it takes a turn of its own.
func (m *Mailbox) applyEnclosure() {
	k, in := &m.stored, &m.inbox
	at := slices.IndexFunc(in.responses, m.isApplicable)
	if at < 0 || m.history.IsAdopting() || !m.facts.IsDurable() {
		return
	}
	r := in.responses[at]
	m.changed = true
	m.schedule.scheduleGapCheck(m.now())
	if len(r.History) > 0 {
		m.applyEntries(r)
		return
	}
	in.responses = slices.Delete(in.responses, at, at+1)
	m.contents.Fetcher().StoreSupplied(r.from, r.GetContents())
	m.contents.Fetcher().StoreDeletions(r.from, r.GetDeletions())
	if m.history.MissingUpTo() != 0 {
		m.contents.Prologue().StoreNewest(r.GetNewest())
	}
	m.contents.Prologue().Receive(r.GetPrologue())
	switch {
	case !r.needsLog() || r.rest.GetContent() >= k.ContentsUpTo:
	case r.at.GetContent() >= k.ContentsUpTo:
		k.ContentsUpTo, k.PartAt = r.rest.GetContent(), m.wall()
	default:
		k.PartAt = 0 // the part before it is lost
	}
	if isFinished(m.ownCursor()) {
		k.Seed, k.PartAt = nil, 0
	}
}

func (m *Mailbox) applyEntries(r *response) {
	k, next, last := &m.stored, m.history.NextMissing(), m.history.MissingUpTo()
	m.history.ApplyPart(r.from, max(r.at.GetEntry(), 1), r.History)
	r.History = nil
	if r.at != nil && m.history.NextMissing() != next {
		k.ContentsUpTo, k.PartAt = last, m.wall()
	}
}

// ownCursor returns what is left of this device's history.
func (m *Mailbox) ownCursor() *wire.HistoryCursor {
	return &wire.HistoryCursor{Entry: m.history.NextMissing(), Content: cmp.Or(m.history.MissingUpTo(), m.stored.ContentsUpTo)}
}

// partWait returns how many more ms this device waits for the next part of its history. It does not wait if one is
// lost, or before its first request: until then, only the member who welcomed it could go on.
func (m *Mailbox) partWait() int64 {
	since := m.wall() - m.stored.PartAt
	if len(m.inbox.responses) > 0 || since < 0 || m.stored.Asked == nil {
		return 0
	}
	return max(0, partTimeout-since)
}
