package mailbox

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/session"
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

// requester asks for the contents and the history that this device lacks, and stores the responses.
//
// Invariants:
//   - A response is accepted only while there is a Seed, which is deleted when nothing is missing or the request expires.
//   - The responses have at most 2*MaxWaiting bytes.
type requester struct {
	localLog
	peers *session.Peers

	contents *contents.Contents
	history  *history.History

	signals *signals

	stored storedRequest

	responses []*response // oldest first
}

// storedRequest is the part of requester that survives a restart.
type storedRequest struct {
	Seed         []byte // of the key in this device's enclosure request; nil: no response is awaited
	Asked        []byte // hash of what it requested
	AskedAt      int64  // Unix ms
	Wanted       []byte `json:",omitempty"` // the last value of Asked
	WantedSince  int64  `json:",omitempty"` // Unix ms since when that has been requested in vain
	ContentsUpTo uint64 `json:",omitempty"` // the contents of its history up to this index have not arrived
	PartAt       int64  `json:",omitempty"` // Unix ms when the last part of that arrived
}

// readEnclosure decrypts an enclosure if it answers this device's request.
func (rq *requester) readEnclosure(from demes.DeviceID, one *wire.Enclosure) {
	size := len(one.GetSealed())
	for _, r := range rq.responses {
		size += r.size
	}
	isLabel := len(one.GetSealed()) == 0
	if isLabel || rq.stored.Seed == nil || size > 2*MaxWaiting {
		return
	}
	key, enclosed := wire.EnvelopeKey(rq.stored.Seed), &wire.Enclosed{}
	if one.IsFor(key.PublicKey().Bytes()) && one.Open(key, enclosed) == nil {
		rq.responses = append(rq.responses, &response{enclosed, from, one.GetFrom(), one.GetRest(), len(one.GetSealed())})
	}
}

// isApplicable reports whether a response needs no earlier part.
func (rq *requester) isApplicable(r *response) bool {
	next := rq.history.NextMissing()
	if len(r.History) > 0 {
		return next == 0 || r.at.GetEntry() <= next
	}
	return next == 0 || !r.needsLog()
}

// applyEnclosure stores the entries of one response, or else its contents. Each step reads from the disk what the one
// before has written, so it takes a turn of its own.
func (rq *requester) applyEnclosure() {
	at := slices.IndexFunc(rq.responses, rq.isApplicable)
	if at < 0 || rq.history.IsAdopting() || !rq.facts.IsDurable() {
		return
	}
	r := rq.responses[at]
	rq.signals.markChanged()
	rq.signals.scheduleGapCheck()
	if len(r.History) > 0 {
		rq.applyEntries(r)
		return
	}
	rq.responses = slices.Delete(rq.responses, at, at+1)
	rq.contents.Fetcher().StoreSupplied(r.from, r.GetContents())
	rq.contents.Fetcher().StoreDeletions(r.from, r.GetDeletions())
	if rq.history.MissingUpTo() != 0 {
		rq.contents.Newest().Store(r.GetNewest())
	}
	switch {
	case !r.needsLog() || r.rest.GetContent() >= rq.stored.ContentsUpTo:
	case r.at.GetContent() >= rq.stored.ContentsUpTo:
		rq.stored.ContentsUpTo, rq.stored.PartAt = r.rest.GetContent(), rq.wall()
	default:
		rq.stored.PartAt = 0 // the part before it is lost
	}
	if isFinished(rq.ownCursor()) {
		rq.stored.Seed, rq.stored.PartAt = nil, 0
		rq.signals.oweLetter() // it confirms the answer
	}
}

func (rq *requester) applyEntries(r *response) {
	next, last := rq.history.NextMissing(), rq.history.MissingUpTo()
	rq.history.ApplyPart(r.from, r.at.GetEntry(), r.GetOrigin(), r.History)
	r.History = nil
	if rq.history.NextMissing() != next {
		rq.stored.ContentsUpTo, rq.stored.PartAt = last, rq.wall()
	}
}

// ownCursor returns what is left of this device's history.
func (rq *requester) ownCursor() *wire.HistoryCursor {
	return &wire.HistoryCursor{Entry: rq.history.NextMissing(), Content: cmp.Or(rq.history.MissingUpTo(), rq.stored.ContentsUpTo)}
}

// partWait returns how many more ms this device waits for the next part of its history. It does not wait if one is
// lost, or before its first request: until then, only the member who welcomed it could go on.
func (rq *requester) partWait() int64 {
	since := rq.wall() - rq.stored.PartAt
	if len(rq.responses) > 0 || since < 0 || rq.stored.Asked == nil {
		return 0
	}
	return max(0, partTimeout-since)
}

// missingContents returns a request for the message contents and chat history that this device lacks, and the
// request's hash. It returns nil if nothing is missing or an earlier response is still being applied.
func (rq *requester) missingContents() (*wire.EnclosureAsk, []byte) {
	history := rq.history
	if rq.facts.FatalError() != nil || rq.isApplying() {
		return nil, nil
	}
	ask := &wire.EnclosureAsk{Contents: rq.contents.Fetcher().MissingRefs(), History: history.MissingUpTo()}
	ask.Contents = append(ask.Contents, rq.contents.Fetcher().AwaitingKeys(maxRequested-len(ask.Contents))...)
	ask.Cursor, ask.Deletions = rq.ownCursor(), rq.contents.Fetcher().DeletionsRequest()
	lacksMessages := len(ask.Contents) > 0 || ask.History != 0
	if !lacksMessages && ask.Deletions == nil {
		return nil, nil
	}
	sum := demes.Sum(wire.Marshal(ask))
	return ask, sum[:]
}

// isApplying reports whether a response is still being stored.
func (rq *requester) isApplying() bool {
	return rq.history.IsAdopting() || slices.ContainsFunc(rq.responses, rq.isApplicable)
}

// wantsEnclosure reports whether this device should now request an enclosure: missing message contents or chat
// history, sent through the relays. It also deletes the decryption key of a finished or expired request.
func (rq *requester) wantsEnclosure() bool {
	ask, sum := rq.missingContents()
	complete := ask == nil && !rq.isApplying()
	if complete && rq.stored.ContentsUpTo != 0 {
		rq.stored.ContentsUpTo = 0
		rq.signals.markChanged()
	}
	expired := rq.wall()-max(rq.stored.AskedAt, rq.stored.PartAt) > 2*letterTTL
	if rq.stored.Seed != nil && (complete || expired) {
		rq.stored.Seed, rq.stored.Asked = nil, nil
		rq.signals.markChanged()
	}
	if ask == nil || len(rq.facts.State().Members) == 1 {
		return false
	}
	if wait := rq.partWait(); wait > 0 {
		rq.signals.scheduleGapCheckAt(rq.now() + wait)
		return false
	}
	// Connected members first get time to supply the data directly.
	for _, d := range rq.peers.ConnectedMembers() {
		if until := max(rq.peers.Peer(d).Since(), rq.facts.Log().LastCommitAt()) + othersDelay; until > rq.now() {
			rq.signals.scheduleGapCheckAt(until)
			return false
		}
	}
	return rq.isDue(sum)
}

// isDue reports whether to post the request with a hash. The same one is repeated daily for two weeks, and then weekly
// until the serviceTimeout.
func (rq *requester) isDue(sum []byte) bool {
	pause := int64(day)
	if age := rq.wall() - rq.stored.WantedSince; bytes.Equal(sum, rq.stored.Wanted) && age > letterTTL {
		if age > serviceTimeout {
			return false
		}
		pause = letterTTL - minLifeLeft
	}
	return !bytes.Equal(sum, rq.stored.Asked) || rq.wall()-rq.stored.AskedAt > pause
}

// recordPosted records that a relay has the request with a hash.
func (rq *requester) recordPosted(sum []byte) {
	if !bytes.Equal(sum, rq.stored.Wanted) {
		rq.stored.Wanted, rq.stored.WantedSince = sum, rq.wall()
	}
	rq.stored.Asked, rq.stored.AskedAt = sum, rq.wall()
}

// enclosureRequest returns the request for missing message contents and history to post next, and the request's
// hash. It returns nil if no request is due. The request includes a public key for encrypting the response.
func (rq *requester) enclosureRequest() (*wire.EnclosureAsk, []byte) {
	if !rq.wantsEnclosure() {
		return nil, nil
	}
	if rq.stored.Seed == nil {
		rq.awaitResponse(rq.newSecret())
	}
	ask, sum := rq.missingContents()
	ask.Key = wire.EnvelopeKey(rq.stored.Seed).PublicKey().Bytes()
	return ask, sum
}

// awaitResponse stores the seed of the key to which a response will be encrypted.
func (rq *requester) awaitResponse(seed []byte) { rq.stored.Seed, rq.stored.AskedAt = seed, rq.wall() }

// askAgain makes the request due, although it has been posted.
func (rq *requester) askAgain() { rq.stored.Asked = nil }

// restartAsking forgets for how long the request has been in vain.
func (rq *requester) restartAsking() { rq.stored.Wanted = nil }

// discardFuture caps the stored times at now, and makes the request due.
func (rq *requester) discardFuture(now int64) {
	rq.stored.AskedAt = min(rq.stored.AskedAt, now)
	rq.stored.PartAt = min(rq.stored.PartAt, now)
	rq.stored.WantedSince = min(rq.stored.WantedSince, now)
	rq.askAgain()
}

func (rq *requester) reset() { rq.stored, rq.responses = storedRequest{}, nil }
