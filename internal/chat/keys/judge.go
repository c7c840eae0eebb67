package keys

import (
	"errors"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// CheckCommit reports whether the pending MLS commit e is safe to append to the log, and stages it to be applied
// later. canJudge is false if this device cannot tell, for example because it lacks the current keys.
func (k *Keys) CheckCommit(e *demes.Event) (good, canJudge bool) {
	commit := &wire.Commit{}
	if wire.Unmarshal(e.Payload, commit) != nil || !k.CanHelp() || commit.GetEpoch() != k.facts.State().Epoch {
		return false, false
	}
	// A commit is safe if this device can process it, or if every member will reject it and so stay in the same epoch.
	public, err := k.facts.State().Group.Commit(commit.GetMls(), time.UnixMilli(k.facts.State().LogMs))
	if err != nil {
		return !errors.Is(err, mls.ErrLifetime), true // every member finds it void, which does no harm, unless it becomes valid with time
	}
	if k.own != nil && k.own.event == e.Hash {
		return true, true
	}
	if k.staged != nil && k.stagedOf == e.Hash {
		return true, true
	}
	staged, err := k.Receive(commit.GetMls(), k.facts.State().LogMs)
	if err != nil || !staged.Expelled && !public.Next.MatchesStaged(staged) {
		// An author that has lost its commit's secrets abstains. As the only voter it would refuse the commit for ever.
		return false, e.ID.Device != k.facts.Self()
	}
	k.DiscardStaged()
	k.staged, k.stagedOf = staged, e.Hash // to be used when it settles
	return true, true
}

// ReportCommit reports to the Raft leader whether this voter can process the pending MLS commit e
// (spec/members.md#judging). It does nothing for other events, or on a non-voter.
func (k *Keys) ReportCommit(e *demes.Event) {
	host, known := k.hosts.CurrentHost()
	hostIsOther := known && host != k.facts.Self()
	if e.Kind != demes.KindCommit || !hostIsOther {
		return
	}
	if k.hosts.Raft().Group() == nil || !k.hosts.Raft().Group().IsVoter() {
		return
	}
	if good, can := k.CheckCommit(e); can {
		k.peers.Send(host, &wire.Frame{Kind: &wire.Frame_Judge{Judge: &wire.Judge{Event: e.Hash[:], Good: good}}})
	}
}

// ReportCommits reports to the Raft leader, for each pending MLS commit, whether this voter can process it. Call
// it after the epoch or the leader has changed.
func (k *Keys) ReportCommits() {
	for _, d := range demes.SortedDevices(k.facts.Pending().Logs) {
		for _, e := range k.facts.Pending().Logs[d] {
			k.ReportCommit(e)
		}
	}
}
