package hosting

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// VerdictTimeout is how long the host waits for the voters to validate an MLS commit, in ms. A voter that cannot
// validate it at the moment must not block the chat.
const VerdictTimeout = 1_000

// ReplaceVoterTimeout is how long a removal waits for the council to replace a voter, in ms.
const ReplaceVoterTimeout = 3_000

// MaxVerdicts bounds the commits for which the host stores the voters' responses.
const MaxVerdicts = 64

// verdict collects the voters' responses on whether they can process one MLS commit.
type verdict struct {
	epoch     uint64                  // the chat's epoch when the commit arrived; in the next epoch the voters are asked again
	responses map[demes.DeviceID]bool // by voter: could it process the commit?
	deadline  int64                   // Mono ms until which the host waits for responses; 0: a voter responded before the host asked
	refused   bool                    // a majority could not process it
}

// Only a device with the keys can verify a commit's secrets, and each member only for itself (RFC 9420 §16.12). So
// the host proposes a commit only when a majority of the council confirms that it could process it
// (spec/members.md#judging).

// mayPropose reports whether the Raft leader may propose an event now. Only MLS commits are held back: the leader
// cannot fully verify one alone, so it first asks the voters to validate the commit.
func (sq *Sequencer) mayPropose(e *demes.Event) bool {
	if e.Kind != demes.KindCommit {
		return true
	}
	commit := &wire.Commit{}
	if wire.Unmarshal(e.Payload, commit) != nil || commit.GetEpoch() < sq.facts.State().Epoch || ledger.IsDeparture(e) {
		return true // it will settle without effect
	}
	v := sq.verdicts[e.Hash]
	if v == nil || v.epoch != sq.facts.State().Epoch || v.deadline == 0 {
		v = sq.requestVerdict(e)
	}
	if commit.GetEpoch() > sq.facts.State().Epoch {
		return sq.facts.Now().Mono >= v.deadline // the commit before it has not settled yet; if it never does, this one is void
	}
	good, bad, voters := 0, 0, sq.hosts.Raft().Group().Voters()
	for _, d := range voters {
		if word, said := v.responses[d]; said && word {
			good++
		} else if said {
			bad++
		}
	}
	switch {
	case good > len(voters)/2, sq.facts.Now().Mono >= v.deadline && bad <= len(voters)/2:
		return sq.canSpareRemovedVoters(e, voters, v)
	case bad > len(voters)/2 && !v.refused:
		v.refused = true
		sq.hosts.ScheduleDuties(DutyInterval)
	}
	return false
}

// canSpareRemovedVoters reports whether the leader may propose MLS commit e, which may remove Raft voters from the
// chat. To protect the quorum, it returns false until replacement voters are in place or ReplaceVoterTimeout
// expires.
func (sq *Sequencer) canSpareRemovedVoters(e *demes.Event, voters []demes.DeviceID, v *verdict) bool {
	waits := false
	// Mark the voters that the commit removes, so that the leader replaces them.
	for _, d := range voters {
		if ledger.Removes(e, d) {
			waits, sq.hosting.beingRemoved[d] = true, true
		}
	}
	// When one of three people is removed, nobody can take that vote, so waiting would not help.
	irreplaceable := len(voters) == 3 && sq.facts.State().Electorate() == 3 && slices.ContainsFunc(sq.roster.RemovalsIn(e), (*wire.Removal).GetPerson)
	cannotReplace := irreplaceable || len(sq.facts.State().Members) == 1
	timedOut := sq.facts.Now().Mono >= v.deadline+ReplaceVoterTimeout
	if !waits || cannotReplace || timedOut {
		return true
	}
	sq.hosts.ScheduleDuties(HandoverStepInterval)
	return false
}

// requestVerdict starts a poll of the Raft voters on whether MLS commit e is valid, and returns the poll's tally
// (verdict).
func (sq *Sequencer) requestVerdict(e *demes.Event) *verdict {
	for hash, old := range sq.verdicts {
		if old.epoch != sq.facts.State().Epoch {
			delete(sq.verdicts, hash)
		}
	}
	v := sq.verdicts[e.Hash]
	if v == nil {
		v = sq.newVerdict(e.Hash)
	}
	v.deadline = sq.facts.Now().Mono + VerdictTimeout
	// Validate e locally too.
	if good, can := sq.keys.CheckCommit(e); can {
		v.responses[sq.facts.Self()] = good
	}
	// Send e to the voters that may lack it. Voters respond with Judge frames.
	for _, d := range sq.hosts.Raft().Group().Voters() {
		if d != sq.facts.Self() && sq.peers.IsConnected(d) && sq.peers.All()[d].Holds()[e.ID.Device] < e.ID.Seq {
			sq.peers.SendEvents(d, []*demes.Event{e})
		}
	}
	sq.hosts.ScheduleDuties(VerdictTimeout)
	return v
}

// StepJudge records a voter's response on whether it could process an MLS commit.
func (sq *Sequencer) StepJudge(from demes.DeviceID, m *wire.Judge) error {
	event := wire.HashOf(m.GetEvent())
	v := sq.verdicts[event]
	if v == nil {
		if !sq.hosts.Raft().IsHost() || len(sq.verdicts) >= MaxVerdicts {
			return nil
		}
		v = sq.newVerdict(event)
	}
	v.responses[from] = m.GetGood()
	return nil
}

// newVerdict registers and returns an empty tally of the Raft voters' responses on whether an MLS commit is valid.
// event is the hash of the commit's event.
func (sq *Sequencer) newVerdict(event demes.Hash) *verdict {
	v := &verdict{epoch: sq.facts.State().Epoch, responses: map[demes.DeviceID]bool{}}
	sq.verdicts[event] = v
	return v
}
