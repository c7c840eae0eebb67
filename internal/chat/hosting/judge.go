package hosting

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// JudgeWait is how long the host waits for the voters' answers about a commit, in ms. A
// voter that cannot judge now must not stop the chat.
const JudgeWait = 1_000

// ReplaceWait is how long a removal waits for the council to replace a voter, in ms.
const ReplaceWait = 3_000

// MaxVerdicts is how many commits the host remembers answers about.
const MaxVerdicts = 64

// verdict is what the voters say about one commit.
type verdict struct {
	epoch   uint64                  // the chat's epoch when the commit came; in the next one the voters are asked again
	said    map[demes.DeviceID]bool // by voter: could it process the commit?
	untilMs int64                   // Mono ms until which the host waits for them; 0: it has not asked yet, and a voter spoke first
	refused bool                    // most of them could not process it
}

// Only somebody with the keys can tell whether a commit's secrets are right, and each
// member only for itself (RFC 9420 §16.12). So the host proposes a commit only when a
// majority of the council says that it could process it (docs/protocol.md#judging).

// mayPropose reports whether the host may put an event into the log now. Commits wait
// for the voters' answers.
func (h *Hosting) mayPropose(e *demes.Event) bool {
	if e.Kind != demes.KindCommit {
		return true
	}
	commit := &wire.Commit{}
	if wire.Unmarshal(e.Payload, commit) != nil || commit.GetEpoch() < h.s.State().Epoch || ledger.IsDeparture(e) {
		return true // it will settle without effect
	}
	v := h.verdicts[e.Hash]
	if v == nil || v.epoch != h.s.State().Epoch || v.untilMs == 0 {
		v = h.askVoters(e)
	}
	if commit.GetEpoch() > h.s.State().Epoch {
		return h.s.Now().Mono >= v.untilMs // the commit before it has not settled yet; if it never does, this one is void
	}
	good, bad, voters := 0, 0, h.s.Raft().Group().Voters()
	for _, d := range voters {
		if word, said := v.said[d]; said && word {
			good++
		} else if said {
			bad++
		}
	}
	switch {
	case good > len(voters)/2, h.s.Now().Mono >= v.untilMs && bad <= len(voters)/2:
		return h.canSpare(e, voters, v)
	case bad > len(voters)/2 && !v.refused:
		v.refused = true
		h.s.WakeHost(DutyPace)
	}
	return false
}

// canSpare reports whether the council can do without the voters that a commit removes,
// because nobody listens to them afterwards. It asks for their replacement, and waits
// for that until ReplaceWait has passed.
func (h *Hosting) canSpare(e *demes.Event, voters []demes.DeviceID, v *verdict) bool {
	waits := false
	for _, d := range voters {
		if ledger.Removes(e, d) {
			waits, h.beingRemoved[d] = true, true
		}
	}
	// When one of three people is removed, nobody can take that vote, so waiting would not help.
	irreplaceable := len(voters) == 3 && len(h.s.State().People()) == 3 && slices.ContainsFunc(h.s.RemovalsIn(e), (*wire.Removal).GetPerson)
	if !waits || irreplaceable || len(h.s.State().Members) == 1 || h.s.Now().Mono >= v.untilMs+ReplaceWait {
		return true
	}
	h.s.WakeHost(HandPace)
	return false
}

// askVoters sends a commit to the voters that may not hold it. Each one that can judge
// it answers with a Judge frame.
func (h *Hosting) askVoters(e *demes.Event) *verdict {
	for hash, old := range h.verdicts {
		if old.epoch != h.s.State().Epoch {
			delete(h.verdicts, hash)
		}
	}
	v := h.verdicts[e.Hash]
	if v == nil {
		v = h.newVerdict(e.Hash)
	}
	v.untilMs = h.s.Now().Mono + JudgeWait
	if good, can := h.keys.CheckCommit(e); can {
		v.said[h.s.Self()] = good
	}
	for _, d := range h.s.Raft().Group().Voters() {
		if d != h.s.Self() && h.s.IsConnected(d) && h.s.Peers()[d].Holds()[e.ID.Device] < e.ID.Seq {
			h.s.SendEvents(d, []*demes.Event{e})
		}
	}
	h.s.WakeHost(JudgeWait)
	return v
}

// StepJudge takes a voter's answer: whether it could process a commit.
func (h *Hosting) StepJudge(from demes.DeviceID, m *wire.Judge) error {
	event := wire.HashOf(m.GetEvent())
	v := h.verdicts[event]
	if v == nil {
		if !h.s.Raft().IsHost() || len(h.verdicts) >= MaxVerdicts {
			return nil
		}
		v = h.newVerdict(event)
	}
	v.said[from] = m.GetGood()
	return nil
}

func (h *Hosting) newVerdict(event demes.Hash) *verdict {
	v := &verdict{epoch: h.s.State().Epoch, said: map[demes.DeviceID]bool{}}
	h.verdicts[event] = v
	return v
}
