package replication

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// catchUp fetches the entries that other devices have settled and this device lacks.
type catchUp struct {
	facts    *session.Facts
	peers    *session.Peers
	hosts    *session.Hosts
	verifier *session.Verifier
	status   *session.Status

	progress session.PerPeer[progress]
	history  *history.History
	audit    *audit.Audit
	proofs   *proof.Proofs
	keys     *keys.Keys
	recovery *recovery.Recovery
	apply    func(ledger.Entry) ledger.Outcome

	chain     *chain          // unverified entries from a device other than the host; nil: none
	proven    []demes.Head    // heads of a long chain that was verified: its entries are fetched again
	evidence  *proof.Evidence // for those entries; nil: a continuation proves them
	signed    signedHead      // of the order from a keeper or letter that is being read; zero: none
	requestAt int64           // Mono ms when the log is requested again

	silent      demes.DeviceID // the host, if it was asked and has not supplied anything since
	silentAt    int64          // Mono ms when it was asked first
	silentUntil int64          // Mono ms until which it is considered silent: only while requests continue
}

// requestHost asks the host (Raft leader) for missing log entries. It reports whether earlier requests have gone
// unanswered for a while, which can happen if the leader joined after this device and lacks the entries.
func (u *catchUp) requestHost(host demes.DeviceID) (silent bool) {
	if u.silent != host || u.facts.Now().Mono > u.silentUntil {
		u.silent, u.silentAt = host, u.facts.Now().Mono
	}
	u.silentUntil = u.facts.Now().Mono + session.StallTimeout
	u.Request(host)
	return u.isSilent(host)
}

// isSilent reports whether the Raft leader has left repeated requests for the log unanswered for
// session.StallTimeout.
func (u *catchUp) isSilent(host demes.DeviceID) bool {
	return u.silent == host && u.facts.Now().Mono-u.silentAt >= session.StallTimeout && u.facts.Now().Mono <= u.silentUntil
}

// Request asks a device for the committed entries that follow the local log, at most once per
// session.RequestTimeout.
func (u *catchUp) Request(from demes.DeviceID) {
	p := u.progress.Of(from)
	if p.fetchAt != 0 && u.facts.Now().Mono-p.fetchAt < session.RequestTimeout {
		return
	}
	p.fetchAt, p.fetchFrom = u.facts.Now().Mono, u.nextIndex(from)
	u.peers.Send(from, &wire.Frame{Kind: &wire.Frame_Fetch{Fetch: &wire.Fetch{From: p.fetchFrom}}})
}

// nextIndex returns the index of the first entry to request from a device.
func (u *catchUp) nextIndex(from demes.DeviceID) uint64 {
	if w := u.chain; w != nil && w.from == from && w.base == u.facts.State().Head {
		return w.head.Index + 1
	}
	return u.facts.State().Head.Index + 1
}

// StepSettled applies a range of committed log entries that another device sent, if they can be trusted. It
// requests more if needed.
func (u *catchUp) StepSettled(from demes.DeviceID, m *wire.Settled) error {
	p := u.progress.Of(from)
	u.peers.Peer(from).RecordHead(wire.GetHead(m.GetHead()))
	if m.GetHistory() {
		return u.history.Step(from, m)
	}
	if host, known := u.hosts.CurrentHost(); known && host == from {
		u.chain = nil // the host's entries need no proof
		if m.GetFrom() <= u.nextIndex(from) {
			u.silent = demes.DeviceID{}
		}
	}
	if m.GetFrom() == 0 || m.GetFrom() > u.nextIndex(from) {
		u.Request(from)
		return nil
	}
	err := u.applyFrom(from, m)
	if m.GetAnswer() && u.nextIndex(from) != p.fetchFrom {
		p.fetchAt = 0 // the next request is a different one, and need not wait
	}
	if err != nil {
		return err
	}
	u.audit.CompareHost(from, wire.GetHead(m.GetHead()))
	if m.GetAnswer() && !m.GetLast() && u.peers.Peer(from).Head().Index >= u.nextIndex(from) {
		u.Request(from)
	}
	return nil
}

// applyFrom applies the committed entries in m if their sender is trusted. Other senders could forge entries, so
// their entries are buffered until they can be verified.
func (u *catchUp) applyFrom(from demes.DeviceID, m *wire.Settled) error {
	host, known := u.hosts.CurrentHost()
	isHost, hostAnswers := known && host == from, known && !u.isSilent(host)
	// The Raft leader is always trusted. While it is absent or unresponsive, some members are trusted too.
	if !isHost && (hostAnswers || !u.isTrustedSource(from)) {
		u.signed = (signedHead{})
		if !known && u.facts.State().Keepers[from] != nil {
			u.signed = u.verifySignedHead(m.GetSigned())
		}
		// The entries are applied once a continuation or the voters' signatures prove them.
		return u.extendChain(from, m)
	}
	// The host's own followers settle by Raft; for them this is a range that
	// Raft has compacted away.
	skip := u.facts.State().Head.Index + 1 - m.GetFrom()
	if skip >= uint64(len(m.GetEntries())) {
		return nil
	}
	if known && (host != from || !u.hosts.HasFollowers(host, 2)) {
		u.audit.MarkUnconfirmed()
	}
	return u.applyAll(from, m.GetEntries()[skip:], u.judgeCommit)
}

// isTrustedSource reports whether committed entries from member d may be applied without proof, although d is not
// the Raft leader.
func (u *catchUp) isTrustedSource(d demes.DeviceID) bool {
	if u.facts.IsSwitchingLine() || !u.peers.SameLine(d) || !u.facts.State().IsMember(d) {
		return false
	}
	h := u.peers.All()[d].Hosting()
	// The member must follow a leader that others follow too, or be the only voter. Trusting the only voter avoids a
	// deadlock when it has just handed its vote to this device.
	return h != nil && u.hosts.IsConfirmedHost(wire.Device(h.GetHost())) || slices.Equal(u.facts.State().Council, []demes.DeviceID{d})
}

// applyAll validates entries and applies them to the end of the committed log, stopping at the first error. from is
// the peer that sent them: it is asked again if an entry refers to a missing event. check may refuse or correct each
// entry when it is the next.
func (u *catchUp) applyAll(from demes.DeviceID, entries []*wire.SettledEntry, check func(*ledger.Entry) error) error {
	opened := u.verifier.OpenEntries(entries)
	u.keys.Preverify(session.Fresh(opened))
	for i, entry := range entries {
		if u.facts.State().Head.Index >= u.recovery.Limit() {
			return nil
		}
		s, err := u.decodeEntry(entry, opened[i])
		if err != nil {
			u.Request(from) // the entry refers to an event that this device lacks
			return fmt.Errorf("entry %d from %s: %w", u.facts.State().Head.Index+1, from.Short(), err)
		}
		if wire.RulesIn(s.Record) > u.facts.Config().Rules {
			return fmt.Errorf("entry %d from %s: %w", u.facts.State().Head.Index+1, from.Short(), wire.ErrNewer)
		}
		if err := check(&s); err != nil {
			return fmt.Errorf("entry %d from %s: %w", u.facts.State().Head.Index+1, from.Short(), err)
		}
		if out := u.apply(s); out != ledger.Consumed {
			u.audit.RecordMismatch(from, s.Line)
			return fmt.Errorf("entry %d from %s is not the next: %w", u.facts.State().Head.Index+1, from.Short(), wire.ErrInvalid)
		}
	}
	return nil
}

// judgeCommit refuses an entry with an MLS commit that this voter cannot process.
func (u *catchUp) judgeCommit(s *ledger.Entry) error {
	if s.Event != nil && !u.audit.Accepts(s.Event, true) {
		return fmt.Errorf("a commit that cannot be processed: %w", wire.ErrInvalid)
	}
	return nil
}

// decodeEntry converts a committed log entry from its wire form. o is the result of verifying the entry's event.
// An event that is sent only by reference is looked up among the pending events.
func (u *catchUp) decodeEntry(entry *wire.SettledEntry, o session.Opened) (ledger.Entry, error) {
	s := ledger.Entry{Line: entry.GetLine(), Term: entry.GetTerm(), Slot: entry.GetSlot(), LogMs: entry.GetLogMs()}
	switch what := entry.GetWhat().(type) {
	case *wire.SettledEntry_Record:
		s.Record = what.Record
	case *wire.SettledEntry_Event:
		if o.Err != nil {
			return s, o.Err
		}
		if u.facts.IsForgottenOwnEvent(o.Event) {
			u.status.StopAsOldCopy(demes.DeviceID{}, o.Event)
		}
		s.Event = o.Event
	case *wire.SettledEntry_Held:
		mark := wire.GetMark(what.Held)
		e := u.facts.Pending().Get(demes.EventID{Device: mark.Device, Seq: mark.Seq})
		if e == nil || e.Hash != mark.Hash {
			return s, fmt.Errorf("event %s/%d is not held: %w", mark.Device.Short(), mark.Seq, wire.ErrInvalid)
		}
		s.Event = e
	default:
		return s, wire.ErrInvalid
	}
	return s, nil
}

// RequestMore requests missing committed entries from the Raft leader. If the leader is absent or unresponsive, it
// asks every peer that has a longer log.
func (u *catchUp) RequestMore() {
	if u.requestAt <= u.facts.Now().Mono {
		u.requestAt = u.facts.Now().Mono + u.retryDelay()
	}
	if host, known := u.hosts.CurrentHost(); known && host != u.facts.Self() && !u.facts.IsSwitchingLine() {
		if !u.requestHost(host) {
			return
		}
	}
	for _, d := range u.peers.ConnectedPeers() {
		if u.peers.SettledBy(d) > u.facts.State().Head.Index {
			u.Request(d)
		}
	}
}

// retryDelay returns how many ms to wait before requesting missing committed entries again. While the chat has no
// Raft leader, the delay grows for devices in low-power sleep.
func (u *catchUp) retryDelay() int64 {
	wait, lostAt := int64(session.RequestTimeout), u.hosts.Raft().LostAt()
	if lostAt == 0 || u.facts.IsSwitchingLine() {
		return wait
	}
	// Without a leader, the entries may be unverifiable for days.
	for d, p := range u.peers.All() {
		if p.Connected() && u.peers.SettledBy(d) > u.facts.State().Head.Index {
			wait = u.peers.RetryDelay(d, max(lostAt, p.Since(), u.facts.Log().LastCommitAt())+recovery.AttemptTimeout, wait)
		}
	}
	return wait
}

// RequestAt returns the time to next request missing committed entries, in monotonic ms, or 0 if no peer has a
// longer log.
func (u *catchUp) RequestAt() int64 {
	switch {
	case u.peers.Behind():
		return max(u.requestAt, 1)
	case u.peers.LagLimit(u.facts.Self()) > 0 && u.peers.FurtherThan(u.facts.State().Head.Index): // Raft should deliver it
		return max(u.facts.Log().LastCommitAt()+session.StallTimeout, u.requestAt)
	}
	return 0
}
