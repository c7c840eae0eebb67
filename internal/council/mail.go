package council

import (
	"encoding/binary"
	"iter"
	"maps"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Mail runs Raft among voters that have no links to each other (spec/log.md#by-mail, docs/models/mail.pml).
//
// Each voter posts its persisted state. That state is its vote request, its vote and its acknowledgement at once,
// so letters may be lost, repeated or reordered. RawNode stays a follower throughout: Mail changes its term, vote
// and log by stepping messages into it, and a leader by mail is therefore no host to the rest of the group. Its
// role is persisted, and outlasts a restart.
//
// The caller passes the other voters' states to Observe. It then calls Decide, at most once per Ready.
//
//	mail_decide.go  which move comes next
//	mail_elect.go   votes, and when to campaign
//	mail_lead.go    the leader's appends and commits
//	mail_follow.go  the follower's side of those
type Mail struct {
	peers    *peers
	replica  *replica
	election *election
	guard    *guard
	planted  planted.Bugs

	office   office                      // as of the last input
	saved    office                      // as of the last Ready
	states   map[uint64]*wire.VoterState // of the other voters, by Raft id
	eligible func(demes.DeviceID) bool
}

// office is this device's role in a term that it has begun by mail. The zero value is a follower.
type office struct {
	term uint64
	role wire.VoterState_Role
}

func newMail(ps *peers, r *replica, e *election, g *guard, saved *Saved) *Mail {
	m := &Mail{peers: ps, replica: r, election: e, guard: g, planted: g.cfg.Planted}
	if saved != nil && len(saved.Mail) == 9 {
		m.office = office{binary.BigEndian.Uint64(saved.Mail), wire.VoterState_Role(saved.Mail[8])}
		m.saved = m.office
	}
	return m
}

func (m *Mail) hasUnsaved() bool { return m.office != m.saved }

// store adds a changed role to the Ready, so that it is persisted in one transaction with the term.
func (m *Mail) store(out *Ready) {
	if m.hasUnsaved() {
		m.saved = m.office
		out.Mail = append(binary.BigEndian.AppendUint64(nil, m.saved.term), byte(m.saved.role))
	}
}

// resign ends this device's candidacy or leadership by mail.
func (m *Mail) resign() { m.office = office{} }

// IsIdle reports whether this device may act by mail: it knows no host, and Ready has returned all earlier changes.
func (m *Mail) IsIdle() bool {
	r := m.replica
	hasNoHost := m.election.suspecting && r.view.lead == 0
	hasChanges := r.node.HasReady() || r.unsavedHard || m.hasUnsaved()
	return r.alive() && hasNoHost && !hasChanges
}

// State returns this device's Raft state as Ready has returned it. The caller must sync its disk before it posts
// the state.
func (m *Mail) State() *wire.VoterState {
	log := m.replica.log
	s := &wire.VoterState{Term: log.hard.GetTerm(), Vote: log.hard.GetVote(), LastIndex: log.last()}
	s.LastTerm, _ = log.Term(s.LastIndex) // never fails for the last index
	if m.saved.term == s.Term {
		s.Role = m.saved.role
	}
	if s.Role == wire.VoterState_LEADER {
		s.Applied = log.applied
	}
	return s
}

// Observe replaces the known states of the other members. It hears them all, because devices can disagree on who votes.
// Impossible terms are ignored. A device that is not eligible still votes and acknowledges, but its own terms count
// for nothing. Observe may modify the states.
func (m *Mail) Observe(
	now demes.Now, posted iter.Seq2[demes.DeviceID, *wire.VoterState], eligible func(demes.DeviceID) bool,
) {
	r := m.replica
	m.states, m.eligible = map[uint64]*wire.VoterState{}, eligible
	for device, s := range posted {
		isUnheard := m.planted.Has(planted.Choosy) && !r.isKnownVoter(raftID(device))
		if s.GetTerm() == 0 || m.peers.member(device) == nil || isUnheard {
			continue
		}
		limit := m.termLimit(now)
		if !eligible(device) {
			s.Role, limit = wire.VoterState_FOLLOWER, r.view.term
		}
		if s.GetAwaitedTerm() > limit {
			s.AwaitedTerm, s.AwaitedStep = 0, 0
		}
		if s.GetTerm() <= limit {
			m.states[raftID(device)] = s
		}
	}
}

// termLimit returns the highest term that a letter can name: the Unix time in seconds, or a little above this device's.
// With a limit that depends only on the latter, a liar could lead one voter out of the others' reach for good.
func (m *Mail) termLimit(now demes.Now) uint64 {
	const slack = 1_000
	return min(max(termAt(now.Wall), m.replica.view.term+slack), maxTerm-1)
}

func (m *Mail) isEligible(id uint64) bool { return m.eligible(m.peers.device(id)) }

// participants returns the Raft ids of this device and of those whose states are known, sorted.
func (m *Mail) participants() []uint64 {
	ids := append(slices.Collect(maps.Keys(m.states)), m.replica.self)
	slices.Sort(ids)
	return ids
}

// stateOf returns the known state of a voter, or nil if there is none.
func (m *Mail) stateOf(id uint64) *wire.VoterState {
	if id == m.replica.self {
		return m.State()
	}
	return m.states[id]
}

// HasForgotten reports whether this device's disk is older than posted, a state that it has posted earlier.
func (m *Mail) HasForgotten(posted *wire.VoterState) bool {
	now := m.State()
	if posted.GetTerm() <= m.guard.cfg.VotedTerm {
		return false // it has dropped that state on purpose
	}
	if posted.GetTerm() != now.Term {
		return posted.GetTerm() > now.Term
	}
	forgotVote := posted.GetVote() != 0 && posted.GetVote() != now.Vote
	forgotEntries := posted.GetLastTerm() == now.Term && compareLogs(posted, now) > 0
	return forgotVote || forgotEntries
}

// step passes a message to RawNode as if from had sent it. RawNode forgets the leader in the same call, so that the
// other components never take it for a host.
func (m *Mail) step(from uint64, message *pb.Message) {
	message.From, message.To = &from, &m.replica.self
	_ = m.replica.do(func() error { // a panic has frozen the replica
		if err := m.replica.node.Step(message); err != nil {
			return err
		}
		return m.replica.node.ForgetLeader()
	})
	m.guard.lowerSafeLast(message)
}

// admit addresses another member's message to this device, and validates it.
func (m *Mail) admit(from uint64, message *pb.Message) error {
	message.From, message.To = &from, &m.replica.self
	return m.guard.validate(m.peers.device(from), message, nil)
}
