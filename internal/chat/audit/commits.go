package audit

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// AcceptsEntry reports whether this voter accepts the leader's log entry at index. Unlike in standard Raft, voters
// vet entries: they reject a switch to an unknown protocol version, a takeover, and an MLS commit that they cannot
// process.
func (a *Audit) AcceptsEntry(index uint64, data []byte) bool {
	entry := &wire.Entry{}
	if wire.Unmarshal(data, entry) != nil {
		return true
	}
	if entry.GetEvent() == nil {
		_, isHosted := a.hosts.CurrentHost()
		isReplayed := isHosted && index <= a.facts.State().Slot // only a host sends entries that settled long ago
		return isReplayed || a.facts.State().Admits(entry.GetRecord(), a.facts.Config().Rules)
	}
	e := a.verifier.Known(entry.GetEvent())
	if e == nil {
		var err error
		if e, err = wire.ReadEvent(entry.GetEvent()); err != nil {
			return true
		}
	}
	author := a.facts.State().Members[e.ID.Device]
	// An honest leader checks MLS commits with the voters before it appends them.
	return author == nil || e.ID.Seq <= author.LastSeq || a.Accepts(e, index == a.hosts.Raft().Group().Applied()+1)
}

// Accepts reports whether this voter accepts event e into the Raft log. Unlike in standard Raft, voters do not
// trust the leader, and refuse an MLS commit that they cannot process. Set isNext if e directly follows the
// locally committed log.
func (a *Audit) Accepts(e *demes.Event, isNext bool) bool {
	commit := &wire.Commit{}
	isOthersCommit := e.Kind == demes.KindCommit && e.ID.Device != a.facts.Self()
	canJudge := isOthersCommit && a.facts.State().Votes(a.facts.Self()) && a.keys.CanHelp()
	if !canJudge {
		return true
	}
	// A refusal must end, or a dishonest author could stall the chat (spec/members.md#judging). It ends when attempts
	// to replace the leader time out, or when most other devices have applied the commit.
	if wire.Unmarshal(e.Payload, commit) != nil || commit.GetEpoch() < a.facts.State().Epoch || a.complaintTimedOut() {
		return true
	}
	if commit.GetEpoch() > a.facts.State().Epoch {
		return isNext // it is void, unless an earlier commit settles first
	}
	good, _ := a.keys.CheckCommit(e)
	return good || isNext && a.majorityIsAhead()
}

// majorityIsAhead reports whether most devices have a longer committed log than this device, judging by their
// heartbeats.
func (a *Audit) majorityIsAhead() bool {
	// Count this device and the peers whose heartbeats announce their last log index.
	all, further := 1, 0
	for _, p := range a.peers.All() {
		if head := wire.GetHead(p.Hosting().GetHead()); head.Index > 0 && head.Line == a.facts.State().Head.Line {
			all++
			if head.Index > a.facts.State().Head.Index {
				further++
			}
		}
	}
	return further > all/2
}
