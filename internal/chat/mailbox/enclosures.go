package mailbox

import (
	"bytes"
	"slices"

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

// enclosures holds the contents of an enclosure that this device has decrypted but could not apply yet.
type enclosures struct {
	from     demes.DeviceID
	contents []*wire.Content
	prologue *wire.Prologue
}

// missingContents returns a request for the message contents and chat history that this device lacks, and the
// request's hash. It returns nil if nothing is missing or an earlier response is still being applied.
func (m *Mailbox) missingContents() (*wire.EnclosureAsk, []byte) {
	history := m.history
	if m.facts.FatalError() != nil || m.enclosures.contents != nil {
		return nil, nil
	}
	isAdopting := history.Progress() != nil && history.MissingUpTo() == 0
	if isAdopting {
		return nil, nil
	}
	ask := &wire.EnclosureAsk{Contents: m.contents.Fetcher().MissingRefs(), History: history.MissingUpTo(), Prologue: m.contents.Prologue().IsWanted()}
	ask.Contents = append(ask.Contents, m.contents.Fetcher().AwaitingKeys(maxRequested-len(ask.Contents))...)
	if len(ask.Contents) == 0 && ask.History == 0 && !ask.Prologue {
		return nil, nil
	}
	sum := demes.Sum(wire.Marshal(ask))
	return ask, sum[:]
}

// wantsEnclosure reports whether this device should now request an enclosure: missing message contents or chat
// history, sent through the relays. It also deletes the decryption key of a finished or expired request.
func (m *Mailbox) wantsEnclosure() bool {
	k := &m.stored
	ask, sum := m.missingContents()
	complete := ask == nil && m.history.Progress() == nil
	expired := m.wall()-k.AskedAt > 2*letterTTL
	if k.Seed != nil && (complete || expired) {
		k.Seed, k.Asked, m.changed = nil, nil, true
	}
	if ask == nil || len(m.facts.State().Members) == 1 || m.nextRange().isOld {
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
		r.Ask = wire.Marshal(ask)
		m.schedule.scheduleScan(m.now(), batchDelay+m.jitter(authorDelay), allEvents)
	}
}

// Welcomed helps a newly admitted member catch up, by scheduling an immediate post of events and chat history to
// the store-and-forward relays.
//
// Pass the public key for encrypting the history, and the log index at which the member's log starts.
func (m *Mailbox) Welcomed(guest demes.DeviceID, key []byte, index uint64) {
	if !m.isActive() || !m.facts.State().IsMember(guest) {
		return
	}
	m.recipient(guest).Welcomed = true
	m.recipient(guest).Ask = wire.Marshal(&wire.EnclosureAsk{Key: key, History: index, Prologue: m.contents.Prologue().IsOwedTo(guest)})
	m.repostAfter(index)
	m.Flush()
}

// sealEnclosures builds and encrypts the responses to members' requests for message contents and chat history, as
// many as fit into one post to the relays. An oversized response is attempted only once, so that an upload that
// never finishes cannot block other posts.
func (m *Mailbox) sealEnclosures() (out []*wire.Enclosure) {
	room := maxLetterBytes
	for _, d := range demes.SortedDevices(m.stored.Recipients) {
		r, ask := m.stored.Recipients[d], &wire.EnclosureAsk{}
		if r.Ask == nil || room < 0 {
			continue
		}
		var one *wire.Enclosure
		err := wire.Unmarshal(r.Ask, ask)
		if enclosed := m.buildEnclosure(d, ask); err == nil && enclosed != nil {
			one, err = wire.Enclose(ask.GetKey(), enclosed)
		}
		if err != nil || one == nil {
			r.Ask = nil
			continue
		}
		out, room = append(out, one), room-len(one.GetSealed())
		if room < 0 {
			r.Ask = nil
		}
	}
	return out
}

// buildEnclosure collects the history and message contents that a member has requested, or returns nil if this
// device can supply none. Within the history, the newest contents come first.
func (m *Mailbox) buildEnclosure(to demes.DeviceID, ask *wire.EnclosureAsk) *wire.Enclosed {
	if m.roster.IsOut(to) {
		return nil
	}
	out, refs := &wire.Enclosed{}, ask.GetContents()
	if ask.GetPrologue() {
		out.Prologue = m.contents.Prologue().ForMail(to)
	}
	entries, room := m.history.ReadWhole(to, ask.GetHistory(), MaxEnclosed-len(wire.Marshal(out)))
	for _, entry := range entries {
		out.History = append(out.History, session.PutEntry(entry, false))
	}
	for _, entry := range slices.Backward(entries) {
		if entry.Event != nil && entry.Event.Kind.HasContent() {
			refs = append(refs, wire.PutRef(entry.Event.ID))
		}
	}
	out.Contents = m.contents.Fetcher().Supply(to, refs, room)
	if len(out.Contents)+len(out.History) == 0 && out.Prologue == nil {
		return nil
	}
	return out
}

// clearAnsweredRequests discards the queued requests for message contents or history that mailbox message l
// answers. A member that still lacks something repeats its request.
func (m *Mailbox) clearAnsweredRequests(l *wire.LetterBody) {
	for _, one := range l.GetEnclosures() {
		for _, r := range m.stored.Recipients {
			if ask := (&wire.EnclosureAsk{}); r.Ask != nil && wire.Unmarshal(r.Ask, ask) == nil && one.IsFor(ask.GetKey()) {
				r.Ask, m.changed = nil, true
			}
		}
	}
}

// readEnclosures processes the enclosures in a letter (store-and-forward message). An enclosure is an encrypted
// response to a member's request for chat history and message contents.
func (m *Mailbox) readEnclosures(l *letter) {
	// Other members' requests that l answers need no response from this device.
	m.clearAnsweredRequests(l.LetterBody)
	if m.stored.Seed == nil || len(l.GetEnclosures()) == 0 || m.enclosures.contents != nil {
		return
	}
	// Decrypt the response to this device's own request, import the history and buffer the contents.
	key := wire.EnvelopeKey(m.stored.Seed)
	for _, one := range l.GetEnclosures() {
		if enclosed := (&wire.Enclosed{}); one.IsFor(key.PublicKey().Bytes()) && one.Open(key, enclosed) == nil {
			_ = m.history.ApplyWhole(l.from, enclosed.GetHistory()) // an invalid history is dropped, and requested again
			m.enclosures = enclosures{l.from, append([]*wire.Content{}, enclosed.GetContents()...), enclosed.GetPrologue()}
			return
		}
	}
}

// applyEnclosure imports the requested message contents that arrived through the relays, once their events are
// stored. It then deletes the key that decrypted them.
func (m *Mailbox) applyEnclosure() {
	isAdopting := m.history.Progress() != nil && m.history.MissingUpTo() == 0
	if m.enclosures.contents == nil || isAdopting || !m.facts.IsDurable() {
		return
	}
	m.contents.Fetcher().StoreSupplied(m.enclosures.from, m.enclosures.contents)
	m.contents.Prologue().Receive(m.enclosures.prologue)
	m.enclosures, m.stored.Seed, m.changed = enclosures{}, nil, true
	m.schedule.scheduleGapCheck(m.now())
}
