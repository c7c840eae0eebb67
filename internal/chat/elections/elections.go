// Package elections records who became a chat's host, and why (spec/log.md#causes). The results are derived from
// the settled log, and are stored and rolled back with it.
package elections

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// value is the storage key of the results.
var value = storekey.NewChat("elections", storekey.OfChat, storekey.KeptOnRejoin)

// maxResults bounds the results that are retained, because each view of the chat includes them all.
const maxResults = 8

// Elections holds the results of a chat's latest elections.
type Elections struct {
	facts  *session.Facts
	roster *session.Roster
	peers  *session.Peers
	out    *session.Turn

	results []result // oldest first
}

// result is one election in its stored form.
type result struct {
	Line     uint64          `json:"line"`
	Index    uint64          `json:"index"`
	Position uint64          `json:"position"`
	AtMs     int64           `json:"at_ms"`
	Host     []byte          `json:"host"`
	Previous []byte          `json:"previous,omitempty"`
	Cause    demes.HostCause `json:"cause"`
	Merit    demes.HostMerit `json:"merit,omitempty"`
	ScoreUs  int64           `json:"score_us"` // -1: not measured
}

// causes translates the cause in a host record.
var causes = map[wire.HostRecord_Cause]demes.HostCause{
	wire.HostRecord_LOST:      demes.CauseLost,
	wire.HostRecord_DEPARTED:  demes.CauseDeparted,
	wire.HostRecord_OUTRANKED: demes.CauseOutranked,
	wire.HostRecord_REQUESTED: demes.CauseRequested,
	wire.HostRecord_RESTING:   demes.CauseResting,
	wire.HostRecord_CONTINUED: demes.CauseContinued,
}

// New returns an empty list of elections.
func New(facts *session.Facts, roster *session.Roster, peers *session.Peers, out *session.Turn) *Elections {
	return &Elections{facts: facts, roster: roster, peers: peers, out: out}
}

// Restore loads the stored results. Damaged ones are discarded, since the order does not depend on them.
func (e *Elections) Restore(values journal.Values) {
	if json.Unmarshal(values[value], &e.results) != nil {
		e.results = nil
	}
}

// Started records who hosts at the start of the chat. A founder who is alone has won nothing.
func (e *Elections) Started() {
	state := e.facts.State()
	if len(state.Members) > 1 {
		e.add(result{Cause: demes.CauseStarted, Merit: meritAtStart(state.Plan, state.Host)})
	}
}

// Settled records the change of host, if any, that a record has just made. previous was the host before it, or
// zero at the beginning of a line.
func (e *Elections) Settled(record *wire.Record, previous demes.DeviceID) {
	state := e.facts.State()
	if !state.Live || state.Host == previous {
		return
	}
	body := &wire.RecordBody{}
	_ = wire.Unmarshal(record.GetBody(), body) // the ledger has accepted it
	cause, known := causes[body.GetHost().GetCause()]
	if !known {
		// A voter that leads by mail states no cause either, and hosts nobody.
		if !e.peers.IsConnected(state.Host) && !e.peers.IsConnected(previous) {
			return
		}
		cause = demes.CauseUnknown
	}
	e.add(result{AtMs: body.GetHost().GetWallMs(), Previous: previous[:], Cause: cause, Merit: meritAfter(cause, state.Plan, state.Host, previous)})
}

// add completes r from the current state, persists it and notifies the UI.
func (e *Elections) add(r result) {
	state := e.facts.State()
	r.Line, r.Index, r.Position, r.AtMs = state.Head.Line, state.Head.Index, state.Position, max(r.AtMs, state.LogMs)
	r.Host, r.ScoreUs = slices.Clone(state.Host[:]), scoreOf(state.Plan, state.Host)
	e.results = append(e.results, r)
	e.results = e.results[max(0, len(e.results)-maxResults):]
	e.save()
	e.out.Notify(session.Notice{Kind: session.NoticeHost})
}

// Unsettle deletes the results above the given index, after the log was rolled back to it.
func (e *Elections) Unsettle(to uint64) {
	if at := slices.IndexFunc(e.results, func(r result) bool { return r.Index > to }); at >= 0 {
		e.results = e.results[:at]
		e.save()
	}
}

func (e *Elections) save() {
	data, _ := json.Marshal(e.results) // numbers and strings always encode
	e.out.Put(value, data)
}

// RequestedAt returns when a user's request made host the host, in Unix ms, if that is the latest election.
func (e *Elections) RequestedAt(host demes.DeviceID) (atMs int64, found bool) {
	if len(e.results) == 0 {
		return 0, false
	}
	last := e.results[len(e.results)-1]
	return last.AtMs, last.Cause == demes.CauseRequested && wire.Device(last.Host) == host
}

// LatestIndex returns the log index of the latest election, or 0 if there was none.
func (e *Elections) LatestIndex() uint64 {
	if len(e.results) == 0 {
		return 0
	}
	return e.results[len(e.results)-1].Index
}

// Views returns the results for display, oldest first.
func (e *Elections) Views() (views []demes.HostChangeView) {
	for _, r := range e.results {
		view := demes.HostChangeView{
			ID: fmt.Sprintf("host-%d-%d", r.Line, r.Index), At: demes.ChangeTime(r.AtMs), AfterPosition: r.Position,
			Host: *e.roster.PeerView(wire.Device(r.Host)), Cause: r.Cause, Merit: r.Merit,
		}
		if previous := wire.Device(r.Previous); !previous.IsZero() {
			view.Previous = e.roster.PeerView(previous)
		}
		if r.ScoreUs >= 0 {
			view.ScoreMs = new(float64(r.ScoreUs) / 1000)
		}
		views = append(views, view)
	}
	return views
}
