// Package delta delta-encodes the host's status broadcasts in a large chat (spec/log.md#large-chats).
//
// A status is a table with one row per device, and many rows change in the same way. An update such as "everyone
// has the new message" therefore takes a few bytes, regardless of the number of members.
package delta

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// MaxRows limits the rows of a status table: one for each member and keeper.
const MaxRows = ledger.MaxMembers + ledger.MaxKeepers

// Errors of Decoder.Apply.
var (
	ErrOld          = errors.New("a later status has come already")
	ErrBaseMismatch = errors.New("it does not fit the last status that came")
)

// serial is the position of a status in the sequence of statuses.
type serial struct{ line, term, number uint64 }

// sameTerm reports whether two status broadcasts were sent in the same term of the same Raft group, and so come
// from the same leader.
func (p serial) sameTerm(other serial) bool { return p.line == other.line && p.term == other.term }

type pair [2]demes.DeviceID

// version is an immutable snapshot of one status from the host.
type version struct {
	serial
	table   table
	head    *wire.SignedHead
	reports map[pair]*wire.Report
}

// Encoder computes status deltas on the host. The zero value is ready to use.
type Encoder struct {
	last  *version
	since map[*version]*wire.Status // cached deltas to last, keyed by base version
}

// Next gives the encoder the latest status (the members' presence and receipts) for the Raft leader to broadcast
// as deltas. The line parameter is the Raft group's ID.
func (e *Encoder) Next(line uint64, s *wire.Status) {
	v := &version{serial: serial{line, s.GetTerm(), 1}, table: tableOf(s), head: s.GetHead()}
	// Within a term, the previous latency reports are retained if s has none.
	if e.last != nil && v.sameTerm(e.last.serial) {
		v.number, v.reports = e.last.number+1, e.last.reports
	}
	if len(s.GetReports()) > 0 {
		v.reports = map[pair]*wire.Report{}
	}
	for _, r := range s.GetReports() {
		v.reports[pair{wire.Device(r.GetFrom()), wire.Device(r.GetTo())}] = r
	}
	e.last, e.since = v, map[*version]*wire.Status{}
}

// Recipient tracks which status a member was last sent. The zero value is sent nothing: a member that does not
// follow this host yet would ignore a status, so it must request one first.
type Recipient struct {
	lastSent  *version
	wantsFull bool
}

// Restart records that the member has requested the leader's full status broadcast rather than a delta.
func (r *Recipient) Restart() { *r = Recipient{wantsFull: true} }

// For returns the changes in the members' presence and receipts that recipient r has not been sent yet, and marks
// them as sent. It returns nil if there is nothing to send.
func (e *Encoder) For(r *Recipient) *wire.Status {
	if !r.wantsFull && (r.lastSent == nil || !r.lastSent.sameTerm(e.last.serial)) {
		return nil
	}
	s, known := e.since[r.lastSent]
	if !known {
		s = e.last.since(r.lastSent)
		e.since[r.lastSent] = s
	}
	if s != nil {
		*r = Recipient{lastSent: e.last}
	}
	return s
}

// since returns the changes from an older version of the members' status to v, or nil if there are none. If old is
// nil, it returns the full status.
func (v *version) since(old *version) *wire.Status {
	if old == nil {
		old = &version{}
	}
	s := &wire.Status{Term: v.term, Delta: diff(old.table, v.table)}
	s.Delta.Number, s.Delta.After = v.number, old.number
	if !proto.Equal(v.head, old.head) {
		s.Head = v.head
	}
	var changed []pair
	for p := range maps.Keys(v.reports) {
		if v.reports[p] != old.reports[p] {
			changed = append(changed, p)
		}
	}
	slices.SortFunc(changed, func(a, b pair) int { return cmp.Or(a[0].Compare(b[0]), a[1].Compare(b[1])) })
	for _, p := range changed {
		s.Reports = append(s.Reports, v.reports[p])
	}
	if len(s.Delta.Cells) == 0 && s.Head == nil && len(s.Reports) == 0 {
		return nil
	}
	return s
}

// Decoder reconstructs the host's status from deltas on a member. The zero value is ready to use.
type Decoder struct {
	serial
	table table
}

// Has reports whether the decoder has received a full status from the leader of the given Raft term, or of a later
// term. Deltas cannot be applied without one. line is the Raft group's ID.
func (d *Decoder) Has(line, term uint64) bool {
	return d.number != 0 && d.line == line && d.term >= term
}

// Apply applies the delta in s and returns the resulting full status of all devices. It returns ErrOld for a stale
// delta. After ErrBaseMismatch, the caller must request the full status.
func (d *Decoder) Apply(line uint64, s *wire.Status) (*wire.Status, error) {
	next, from := serial{line, s.GetTerm(), s.GetDelta().GetNumber()}, d.table
	isOldNumber := next.sameTerm(d.serial) && next.number <= d.number
	isOldTerm := line == d.line && next.term < d.term
	switch after := s.GetDelta().GetAfter(); {
	case isOldNumber || isOldTerm:
		return nil, ErrOld
	case after == 0:
		from = nil
	case !next.sameTerm(d.serial) || after != d.number:
		*d = Decoder{}
		return nil, ErrBaseMismatch
	}
	t, fits := patch(from, s.GetDelta())
	if !fits {
		*d = Decoder{}
		return nil, ErrBaseMismatch
	}
	d.serial, d.table = next, t
	return t.status(), nil
}
