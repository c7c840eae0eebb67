package mailbox

import (
	"bytes"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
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

// missingContents returns a request for the message contents and chat history that this device lacks, and the
// request's hash. It returns nil if nothing is missing or an earlier response is still being applied.
func (m *Mailbox) missingContents() (*wire.EnclosureAsk, []byte) {
	history := m.history
	if m.facts.FatalError() != nil || m.isApplying() {
		return nil, nil
	}
	ask := &wire.EnclosureAsk{Contents: m.contents.Fetcher().MissingRefs(), History: history.MissingUpTo(), Prologue: m.contents.Prologue().IsWanted()}
	ask.Contents = append(ask.Contents, m.contents.Fetcher().AwaitingKeys(maxRequested-len(ask.Contents))...)
	ask.Cursor, ask.Deletions = m.ownCursor(), m.contents.Fetcher().DeletionsRequest()
	lacksMessages := len(ask.Contents) > 0 || ask.History != 0 || ask.Prologue
	if !lacksMessages && ask.Deletions == nil {
		return nil, nil
	}
	sum := demes.Sum(wire.Marshal(ask))
	return ask, sum[:]
}

// isApplying reports whether a response is still being stored.
func (m *Mailbox) isApplying() bool {
	return m.history.IsAdopting() || slices.ContainsFunc(m.inbox.responses, m.isApplicable)
}

// wantsEnclosure reports whether this device should now request an enclosure: missing message contents or chat
// history, sent through the relays. It also deletes the decryption key of a finished or expired request.
func (m *Mailbox) wantsEnclosure() bool {
	k := &m.stored
	ask, sum := m.missingContents()
	complete := ask == nil && !m.isApplying()
	if complete && k.ContentsUpTo != 0 {
		k.ContentsUpTo, m.changed = 0, true
	}
	expired := m.wall()-max(k.AskedAt, k.PartAt) > 2*letterTTL
	if k.Seed != nil && (complete || expired) {
		k.Seed, k.Asked, m.changed = nil, nil, true
	}
	if ask == nil || len(m.facts.State().Members) == 1 || m.nextRange().isOld {
		return false
	}
	if wait := m.partWait(); wait > 0 {
		m.schedule.gapCheckAt = session.Earlier(m.schedule.gapCheckAt, m.now()+wait)
		return false
	}
	// Connected members first get time to supply the data directly.
	for _, d := range m.peers.ConnectedMembers() {
		if until := max(m.peers.Peer(d).Since(), m.facts.Log().LastCommitAt()) + othersDelay; until > m.now() {
			m.schedule.gapCheckAt = session.Earlier(m.schedule.gapCheckAt, until)
			return false
		}
	}
	// The same request is repeated at most once a day.
	return !bytes.Equal(sum, k.Asked) || m.wall()-k.AskedAt > day
}

// enclosureRequest returns the request for missing message contents and history to post next, and the request's
// hash. It returns nil if no request is due. The request includes a public key for encrypting the response.
func (m *Mailbox) enclosureRequest() (*wire.EnclosureAsk, []byte) {
	if !m.wantsEnclosure() {
		return nil, nil
	}
	if m.stored.Seed == nil {
		m.stored.Seed, m.stored.AskedAt = m.newSecret(), m.wall()
	}
	ask, sum := m.missingContents()
	ask.Key = wire.EnvelopeKey(m.stored.Seed).PublicKey().Bytes()
	return ask, sum
}

// queueEnclosureRequest stores a member's request for message contents or history, if it is valid, and schedules
// the response. l is the mailbox message that carries the request.
func (m *Mailbox) queueEnclosureRequest(l *letter, r *recipient) {
	ask := l.GetAsk()
	if len(ask.GetKey()) == wire.EnvelopeKeyBytes && len(ask.GetContents()) <= maxRequested && l.GetHave().GetHead().GetLine() == m.facts.State().Head.Line {
		r.Ask, r.Rest = wire.Marshal(ask), nil
		m.schedule.scheduleScan(m.now(), batchDelay+m.jitter(authorDelay), allEvents)
	}
}

// Welcomed helps a newly admitted member catch up, by scheduling an immediate post of events and chat history to
// the store-and-forward relays.
//
// Pass the ask in its join request, and the log index at which the member's log starts.
func (m *Mailbox) Welcomed(guest demes.DeviceID, request *wire.EnclosureAsk, index uint64) {
	if !m.isActive() || !m.facts.State().IsMember(guest) {
		return
	}
	r := m.recipient(guest)
	ask := &wire.EnclosureAsk{Key: request.GetKey(), History: index, Prologue: m.contents.Prologue().IsOwedTo(guest)}
	if request.GetCursor() != nil {
		ask.Cursor = &wire.HistoryCursor{Entry: 1, Content: index}
	}
	r.Welcomed, r.NamesBox = true, ask.Cursor != nil
	r.OffAt, r.Farewell, r.KnowsOut = 0, nil, false
	if r.Number == 0 || m.facts.State().Members[guest].SinceIndex == index { // otherwise it has the history
		r.Ask, r.OwnBefore = wire.Marshal(ask), m.facts.State().Members[m.facts.Self()].LastSeq
	}
	if m.hasArrived(guest) || index > m.facts.State().Members[guest].SinceIndex { // a member that has lost track of the box
		m.markUntold(guest)
	}
	m.repostAfter(index)
	m.Flush()
}

// sealEnclosures builds and encrypts the responses to members' requests for message contents and chat history, as
// many as fit into one post to the relays. An oversized response is attempted only once, so that an upload that
// never finishes cannot block other posts.
func (m *Mailbox) sealEnclosures() (out []*wire.Enclosure) {
	room := maxLetterBytes
	for _, d := range demes.SortedDevices(m.stored.Recipients) {
		r := m.stored.Recipients[d]
		if r.Ask == nil || room < 0 {
			continue
		}
		one := m.answer(d, r.Ask)
		if one == nil {
			r.Ask = nil
			continue
		}
		out, room = append(out, one), room-len(one.GetSealed())
		if len(one.GetSealed()) > 2*maxLetterBytes {
			m.recordAnswer(demes.DeviceID{}, one)
		}
	}
	return out
}

// answer returns the response to a member's encoded request, or nil if this device can supply nothing.
func (m *Mailbox) answer(to demes.DeviceID, request []byte) *wire.Enclosure {
	ask, out := &wire.EnclosureAsk{}, &wire.Enclosed{}
	if m.roster.IsOut(to) || wire.Unmarshal(request, ask) != nil {
		return nil
	}
	if ask.GetPrologue() {
		out.Prologue = m.contents.Prologue().ForMail(to)
	}
	if ask.GetDeletions() != nil {
		out.Deletions = m.contents.Fetcher().SupplyDeletions(to, ask.GetDeletions())
	}
	var at, rest *wire.HistoryCursor
	refs := ask.GetContents()
	switch {
	case ask.GetCursor() == nil:
		refs = append(refs, m.addWholeHistory(out, to, ask.GetHistory())...)
	case m.canServePart(to, ask):
		at, rest = ask.GetCursor(), m.addPart(out, to, ask)
		if at.GetEntry() == 1 && rest.GetEntry() != 0 {
			out.Newest = m.contents.Prologue().Newest(to, ask.GetHistory(), m.partBytes()/2)
		}
		refs = slices.DeleteFunc(refs, func(ref *wire.EventRef) bool { return m.hasSettledBy(wire.GetRef(ref), at.GetContent()) })
	}
	out.Contents = append(out.Contents, m.contents.Fetcher().Supply(to, refs, MaxEnclosed-proto.Size(out))...)
	if at == nil && proto.Size(out) == 0 {
		return nil
	}
	one, err := wire.Enclose(ask.GetKey(), out)
	if err != nil {
		return nil
	}
	one.From, one.Rest = at, rest
	return one
}

// hasSettledBy reports whether an event has settled at an index or before it.
func (m *Mailbox) hasSettledBy(id demes.EventID, index uint64) bool {
	entry, _, _ := m.facts.Store().Event(m.facts.ChatID(), id) // an error ends the chat
	return entry.Index != 0 && entry.Index <= index
}

// addWholeHistory adds the log up to an index to the response for an earlier release, if it fits. It returns the events
// there that have contents, newest first.
func (m *Mailbox) addWholeHistory(out *wire.Enclosed, to demes.DeviceID, last uint64) (refs []*wire.EventRef) {
	entries, _ := m.history.ReadWhole(to, last, MaxEnclosed-proto.Size(out))
	for _, entry := range entries {
		out.History = append(out.History, session.PutEntry(entry, false))
	}
	for _, entry := range slices.Backward(entries) {
		if entry.Event != nil && entry.Event.Kind.HasContent() {
			refs = append(refs, wire.PutRef(entry.Event.ID))
		}
	}
	return refs
}
