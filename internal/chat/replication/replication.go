// Package replication sends events and the settled log to the members that lack them, and fetches what this device
// lacks.
//
// Any frame may be lost, so devices compare version vectors and send the difference
// (spec/log.md#subscribe). Each file has one exchange:
//
//	serving.go   relaying new events and entries, and responding to fetches
//	catchup.go   fetching the settled log; chain.go and signed.go verify it if it is not from the host
//	compare.go   comparing version vectors
//	receipts.go  acknowledging events
//	retry.go     resending events that the host has not acknowledged
//	gaps.go      requesting the missing dependencies of events that arrived early
//	carried.go   passing on the dependencies whose authors this device does not know
//
// The caller reports what is Accepted and Settled, and calls ReviewCarried, Relay and SendReceipts in each turn.
package replication

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
)

// Replication exchanges events and settled entries between this device and its peers.
type Replication struct {
	facts *session.Facts
	peers *session.Peers
	hosts *session.Hosts

	*catchUp
	*serving
	*receipts
	*gaps
	*carried
	progress session.PerPeer[progress]
	retry    retry
}

// progress is the replication state for one peer. Times are Mono ms; 0 means never.
type progress struct {
	cursor      uint64   // settled entries up to this index were sent to it, in order
	live        bool     // it is subscribed: it receives entries as they settle
	ranges      []uint64 // the last index of each range of the settled log that is in flight to it
	lastFetch   servedFetch
	pauseEnded  bool   // on this connection; see endPause
	pushedAt    int64  // when it was last sent settled entries without asking
	removalSent bool   // it was sent the entry that removes it
	fetchAt     int64  // when it was last asked for settled entries; 0: ask at once
	fetchFrom   uint64 // the first index of that request
	distrusted  bool   // it sent an order that proved wrong: no order is accepted from it again
	compareAt   int64  // when to compare version vectors again; 0: no need

	sent map[demes.DeviceID]uint64 // by author, the last event that the host has streamed to it; it may not have arrived
}

// recordSent records id as the last event of its author that was streamed to the peer.
func (p *progress) recordSent(id demes.EventID) {
	if p.sent == nil {
		p.sent = map[demes.DeviceID]uint64{}
	}
	p.sent[id.Device] = id.Seq
}

// scheduleCompare schedules a comparison of version vectors with the peer at a monotonic time, unless one is
// scheduled sooner.
func (p *progress) scheduleCompare(at int64) { p.compareAt = session.Earlier(p.compareAt, at) }

// New returns the component that exchanges a chat's events and log entries with peers. apply applies the next
// committed entry.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, verifier *session.Verifier, status *session.Status, out *session.Turn,
	past *history.History, a *audit.Audit, proofs *proof.Proofs, k *keys.Keys, r *recovery.Recovery, apply func(ledger.Entry) ledger.Outcome,
) *Replication {
	of := session.NewPerPeer[progress](peers)
	return &Replication{
		facts: facts, peers: peers, hosts: hosts, progress: of,
		catchUp:  &catchUp{facts: facts, peers: peers, hosts: hosts, verifier: verifier, status: status, progress: of, history: past, audit: a, proofs: proofs, keys: k, recovery: r, apply: apply},
		serving:  &serving{facts: facts, roster: roster, peers: peers, hosts: hosts, progress: of, audit: a, proofs: proofs},
		receipts: &receipts{facts: facts, peers: peers, hosts: hosts, out: out, queued: map[demes.DeviceID]map[demes.DeviceID]bool{}},
		gaps:     &gaps{facts: facts, peers: peers, from: map[demes.DeviceID]bool{}},
		carried:  &carried{facts: facts, peers: peers, out: out},
	}
}

// Accepted queues a newly accepted event for relaying to peers, and starts the resend timer. from is the device
// that sent it.
func (r *Replication) Accepted(e *demes.Event, from demes.DeviceID) {
	if wait := r.facts.Config().Timing.Resend; r.retry.at == 0 {
		r.retry = retry{at: r.facts.Now().Mono + wait, wait: wait}
	}
	r.accepted = append(r.accepted, acceptedEvent{event: e, from: from, at: r.facts.Now().Mono})
}

// Settled queues a newly committed log entry for relaying to subscribed peers.
func (r *Replication) Settled(entry journal.Entry) { r.fresh = append(r.fresh, entry) }

// Unsettle discards the committed entries that are queued for relaying, after a rollback of the log.
func (r *Replication) Unsettle() { r.fresh = nil }

// Push sends a device the pending events that it is not known to have, and reports whether there were any.
func (r *Replication) Push(to demes.DeviceID) bool { return r.push(to, r.peers.Peer(to).Holds()) }

// Connected resets the replication state for a newly connected device.
func (r *Replication) Connected(d demes.DeviceID) {
	p := r.progress.Of(d)
	p.removalSent, p.live, p.cursor, p.fetchAt, p.ranges = false, false, 0, 0, nil
	p.lastFetch, p.pauseEnded, p.sent = servedFetch{}, false, nil
	r.Woke()
}

// Disconnected schedules an immediate resend of pending events after a connection has ended, unless a retry is
// already scheduled. If the lost peer was the Raft leader, the events have to go to another device.
func (r *Replication) Disconnected() {
	if r.retry.at == 0 && r.facts.Pending().Len() > 0 {
		r.RetryNow()
	}
}

// Woke shortens the backoff of the requests for missing log entries and events, after a device has woken from
// low-power sleep.
func (r *Replication) Woke() {
	r.catchUp.requestAt = min(r.catchUp.requestAt, r.facts.Now().Mono+session.RequestTimeout)
	r.gaps.requestAt = min(r.gaps.requestAt, r.facts.Now().Mono+r.gaps.wait)
}

// Unsubscribe stops streaming newly committed log entries to a device, because it has disconnected or is in
// another partition of the chat.
func (r *Replication) Unsubscribe(d demes.DeviceID) { r.progress.Of(d).live = false }

// Dropped stops streaming log entries to a device after a frame to it could not be sent. It schedules a comparison
// of version vectors to find what the device lacks.
func (r *Replication) Dropped(d demes.DeviceID) {
	p := r.progress.Of(d)
	p.live, p.compareAt = false, r.facts.Now().Mono+r.facts.Config().Timing.Resend
}

// SyncWithHost exchanges version vectors with a new host (Raft leader), and resends the pending events at once.
func (r *Replication) SyncWithHost(host demes.DeviceID) {
	// This device may have ignored the host's earlier responses, before recognizing it as leader.
	r.progress.Of(host).fetchAt = 0
	r.peers.SendHaveNow(host)
	r.Woke()
	r.RetryNow()
}

// EnterLine resets replication after this device has switched to another fork of the chat's log. It discards the
// buffered unverified entries and the peers' subscriptions.
func (r *Replication) EnterLine() {
	r.chain, r.proven, r.evidence = nil, nil, nil
	for _, p := range r.progress.All() {
		p.live, p.lastFetch = false, servedFetch{}
	}
}
