// Package ledger is the replicated state machine of a chat. It computes the state from the settled (committed)
// log: the members, their permissions, and the keys that they share.
//
// State is a pure function of the log. Every member applies the same entries by the same
// rules and gets the same State, byte for byte. No clock, secret or setting of a device may
// influence it (spec/log.md#apply).
//
// Begin with New, or with Decode for a saved state. Then pass every entry that the council
// commits to State.Apply, in order, after checking the signature of its event. Propose
// events again that come back as Early.
//
// Pending holds the events that this device has received or written and that are not settled yet.
package ledger

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits on the state that the log makes every member store (spec/wire.md#limits).
const (
	MaxMembers     = 1024    // devices, from wire.LargeRules on
	BaseMembers    = 256     // devices, under the base rules
	maxRanks       = 256     // of a succession
	MaxInvites     = 256     // not revoked, not expired, with uses left
	MaxInviteUses  = 1000    // uses of one invite
	MaxGone        = 1024    // former devices; the oldest are evicted first
	MaxLamportLead = 1 << 20 // above the log's Lamport clock: no author can exhaust the clock
	MaxDevices     = 8       // of one account
	MaxKeepers     = 8       // more would not bring messages sooner
	// MaxCommitAdds limits the devices that one commit adds. It keeps the payload within
	// its limit, and the commit quick to check.
	MaxCommitAdds = 32
	// RefreshGap is the log time between two commits that only renew keys, in ms. RejoinGap
	// is the log time between two external commits of one device. Keys change often enough
	// to heal, and no member can keep the others busy. Both waits also end after GapEntries
	// entries, because log time may stand still for long.
	RefreshGap = 600_000
	RejoinGap  = 60_000
	GapEntries = 64
	// LogTimeBack is how far, in ms, a timestamp must be below log time to set log time back. A clock that was wrong
	// once therefore has no permanent effect.
	LogTimeBack = 24 * 3_600_000
	// MaxDisappear is the longest time after which messages can disappear, in ms: a year.
	MaxDisappear = 365 * 24 * 3_600_000
)

// Format is the chat format that this program reads and writes.
const Format = 1

// Entry is a log entry as committed by Raft. It holds either a member's event or a record, which is a control
// entry written by the Raft leader.
type Entry struct {
	Line   uint64       // in which it was committed
	Term   uint64       // of the Raft entry
	Slot   uint64       // Raft index in its line; 0 for the found event
	LogMs  int64        // the host's timestamp, Unix ms
	Event  *demes.Event // nil for a record; the caller has checked its signature
	Record *wire.Record // nil for an event; Apply checks its signature
}

// Outcome is the result of applying an entry.
type Outcome int

// The outcomes of Apply (spec/log.md#apply).
const (
	Ignored  Outcome = iota // no index and no effect, as if the entry did not exist
	Early                   // a predecessor or dependency is missing: it stays pending and is proposed again
	Consumed                // it has an index; a void event has no other effect
)

func (o Outcome) String() string { return [...]string{"ignored", "early", "consumed"}[o] }

// The reasons why a consumed event is void, that is, without effect.
const (
	VoidLobby     = "lobby" // the chat has not started
	VoidKind      = "unknown-kind"
	VoidRight     = "no-right"    // its author may not do this
	VoidEpoch     = "stale-epoch" // a commit for another epoch
	VoidMalformed = "malformed"
	VoidInvite    = "invite"  // the invite or the join request is invalid or expired
	VoidFull      = "full"    // a limit is reached
	VoidLamport   = "lamport" // more than MaxLamportLead ahead
	VoidFork      = "fork"    // it proves that its author signed two logs; the author is silenced
	VoidKeys      = "keys"    // its MLS commit is invalid or does not match its listed changes
	VoidRate      = "rate"    // too soon after the last one

	VoidUnapproved = "unapproved" // no admin has approved the guest
)

// Apply applies the next committed log entry to the chat's state and returns the outcome. An invalid event may
// stay in the log without having any effect. In that case the second result is the reason why it is invalid;
// otherwise it is "".
func (s *State) Apply(entry Entry) (out Outcome, void string) {
	if entry.Line != s.Head.Line {
		return Ignored, ""
	}
	if entry.Record != nil {
		return s.applyRecord(entry), ""
	}
	if entry.Event == nil {
		return Ignored, ""
	}
	return s.applyEvent(entry)
}

// applyEvent applies the member's event in a log entry to the chat's state, and returns the outcome. If the event
// enters the log but is invalid and has no effect, the second result is the reason; otherwise it is "".
func (s *State) applyEvent(entry Entry) (Outcome, string) {
	e := entry.Event
	if e.Kind == demes.KindFound && s.Head.Index == 0 {
		return s.applyFound(entry)
	}
	author := s.Members[e.ID.Device]
	isActive := author != nil && !author.Leaving
	if e.Chat != s.Chat || !isActive || len(e.Payload) > s.MaxCommitSize() {
		return Ignored, ""
	}
	// The event must be its author's next one, and its dependencies must be committed.
	alreadySettled := e.ID.Seq <= author.LastSeq
	if alreadySettled && !s.Planted.Has(planted.Twice) {
		return Ignored, ""
	}
	forks := e.ID.Seq == author.LastSeq+1 && e.Prev != author.LastHash && !s.Planted.Has(planted.Twice)
	skipsAhead := e.ID.Seq > author.LastSeq+1
	if skipsAhead {
		return Early, ""
	}
	if !forks && !s.DependenciesSettled(e.After) && !s.Planted.Has(planted.Unshown) {
		return Early, ""
	}
	s.advance(entry, e.Hash)
	author.LastSeq, author.LastHash = e.ID.Seq, e.Hash
	if forks { // silenced: nobody waits for the events of its other branch
		author.Leaving = true
		return Consumed, VoidFork
	}
	if exceedsBy(e.Lamport, s.Lamport, MaxLamportLead) {
		return Consumed, VoidLamport
	}
	s.Lamport = max(s.Lamport, e.Lamport)
	return Consumed, s.applyPayload(author, e)
}

// exceedsBy reports whether a exceeds b by more than lead. It cannot overflow.
func exceedsBy(a, b, lead uint64) bool { return a > b && a-b > lead }

// DependenciesSettled reports whether all the given causal dependencies of an event are committed. It ignores
// dependencies on devices that are not members or have left, because their missing events will never be committed.
func (s *State) DependenciesSettled(after []demes.Mark) bool {
	for _, m := range after {
		if member := s.Members[m.Device]; member != nil && !member.Leaving && member.LastSeq < m.Seq {
			return false
		}
	}
	return true
}

// applyRecord verifies and applies a record, a control entry signed by the Raft leader. A record sets the voters,
// the ranking of leader candidates or the protocol version. Invalid records are ignored.
func (s *State) applyRecord(entry Entry) Outcome {
	body, device, err := wire.OpenRecord(entry.Record)
	// The record must name this chat and the Raft term of its log entry.
	if err != nil || wire.HashOf(body.GetChat()) != demes.Hash(s.Chat) || body.GetTerm() != entry.Term {
		return Ignored
	}
	if s.FirstRelease() || s.beginsFirstRelease(body) {
		return s.applyFirstReleaseRecord(entry, body, device)
	}
	if body.GetLine() != entry.Line || s.Members[device] == nil {
		return Ignored
	}
	switch kind := body.GetKind().(type) {
	case *wire.RecordBody_Host:
		// The first member to set the voters in a term is taken to be that term's leader.
		voters := s.readCouncil(kind.Host.GetCouncil())
		staleTerm := entry.Term < s.Term
		rivalHost := entry.Term == s.Term && device != s.Host
		if staleTerm || rivalHost || len(voters) == 0 {
			return Ignored
		}
		s.Term, s.Host, s.Council = entry.Term, device, voters
	case *wire.RecordBody_Plan:
		if entry.Term != s.Term || device != s.Host || len(kind.Plan.GetRanks()) > maxRanks {
			return Ignored
		}
		s.Plan = readRanks(kind.Plan.GetRanks())
	case *wire.RecordBody_Rules: // the caller has checked that it supports this rules version
		if entry.Term != s.Term || device != s.Host || kind.Rules.GetRules() <= s.Rules() {
			return Ignored
		}
		s.Switched = kind.Rules.GetRules()
	default:
		return Ignored
	}
	s.advance(entry, wire.RecordHash(entry.Record))
	return Consumed
}

// readCouncil parses a list of Raft voters and returns them sorted, without duplicates and non-members. It returns
// nil if the list is too long.
func (s *State) readCouncil(raw [][]byte) (out []demes.DeviceID) {
	if len(raw) > council.MaxVoters {
		return nil
	}
	for _, r := range raw {
		if d := wire.Device(r); s.Members[d] != nil && !slices.Contains(out, d) {
			out = append(out, d)
		}
	}
	slices.SortFunc(out, demes.DeviceID.Compare)
	return out
}

// advance moves the head of the chat's log forward by one entry. It increments the log index, and updates the
// log's running hash and current time. The given hash is that of the entry's content.
func (s *State) advance(entry Entry, hash demes.Hash) {
	s.LogMs = NextLogMs(s.LogMs, entry.LogMs)
	s.Head.Index++
	s.Head.Hash = NextHash(s.Head.Hash, s.LogMs, hash)
	if entry.Slot != 0 {
		s.Slot = entry.Slot
	}
}

// NextLogMs returns the time to assign to a new log entry, given the previous entry's time and the new entry's own
// timestamp, all in Unix ms. The result is normally the later of the two (spec/log.md#log-time).
func NextLogMs(prevMs, entryMs int64) int64 {
	// After a large step back, the previous time is assumed to come from a wrong clock, and is abandoned.
	if entryMs < prevMs-LogTimeBack {
		return entryMs
	}
	return max(prevMs, entryMs)
}

// NextHash returns the log's running hash after one more entry: hash(i) = SHA-256(hash(i−1) ‖ log time ‖ entry
// hash) (spec/log.md#heads).
func NextHash(prev demes.Hash, logMs int64, entry demes.Hash) demes.Hash {
	var stamp [8]byte
	for i := range stamp {
		stamp[i] = byte(uint64(logMs) >> (56 - 8*i))
	}
	return demes.Sum(prev[:], stamp[:], entry[:])
}

// TooSoon reports whether it is too soon to repeat a rate-limited action. It takes the action's last occurrence
// and the minimum interval, in ms of log time.
func (s *State) TooSoon(last Instant, gapMs int64) bool {
	since := s.LogMs - last.Ms
	if s.FirstRelease() {
		return last.Index != 0 && since < gapMs
	}
	// The wait ends after gapMs or after GapEntries log entries, whichever is first. If the last occurrence lies in
	// the future, a clock was wrong and there is no wait.
	withinGap := since >= 0 && since < gapMs
	return last.Index != 0 && withinGap && s.Head.Index-last.Index < GapEntries
}

// EnterLine moves the state onto a new line: a branch of the chat's log that is run by a new Raft group. A chat
// needs one when, for example, its old group has lost its quorum. The new group starts with a single voter. The
// caller must have applied the log exactly up to the branch point.
func (s *State) EnterLine(line uint64, soleVoter demes.DeviceID) {
	s.Head.Line = line
	s.Council = []demes.DeviceID{soleVoter}
	s.Term, s.Host, s.Slot = 0, demes.DeviceID{}, 0
}
