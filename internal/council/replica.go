package council

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// replica wraps this device's Raft node and its log, and reports the leader and the voters.
type replica struct {
	self uint64 // Raft id
	from uint64 // Config.From
	node *raft.RawNode
	log  *storage
	view view
	// council holds the Raft ids of the voters that the settled log names. It can be newer than the configuration in
	// this device's Raft log.
	council []uint64
	// skipUpTo is the index up to which committed entries are not passed on; see Mail.stepSnapshot.
	skipUpTo uint64
	// changed is called after each call to RawNode, with the view before it.
	changed func(before view)

	unsavedHard, unsavedConfig bool // must go into the next Ready, although RawNode considers them persisted

	active bool // Activate was called
	// Invariant: a frozen replica does not vote, acknowledge, propose or send.
	frozen bool
}

// view is the state of RawNode after the last call.
type view struct {
	term, lead, commit, transferee uint64
	state                          raft.StateType
}

// newReplica returns a Raft node and its log, restored from the saved state. If that is nil, it creates a new log
// with initialVoters as the voters. onChange is called after each call to RawNode.
func newReplica(cfg *Config, saved *Saved, initialVoters []uint64, onChange func(before view)) (*replica, error) {
	log, err := newStorage(saved, initialVoters)
	if err != nil {
		return nil, err
	}
	r := &replica{self: raftID(cfg.Self), from: cfg.From, log: log, changed: onChange, unsavedHard: saved == nil, unsavedConfig: saved == nil}
	r.skipForgottenTerms(cfg)
	if r.node, err = raft.NewRawNode(r.raftConfig()); err != nil {
		return nil, err
	}
	r.refreshView()
	return r, nil
}

// skipForgottenTerms prevents a device that has lost its Raft state from voting twice in a term or following an
// outdated leader. It raises the Raft term to the latest term in which the device may have taken part, according
// to cfg.
func (r *replica) skipForgottenTerms(cfg *Config) {
	term, vote := max(cfg.FromTerm, cfg.VotedTerm), uint64(0)
	if term <= r.log.hard.GetTerm() {
		return
	}
	if term == cfg.VotedTerm {
		vote = r.self // so that it votes for no other device in this term
	}
	r.log.hard = &pb.HardState{Term: &term, Vote: &vote, Commit: r.log.hard.Commit}
	r.unsavedHard = true
}

func (r *replica) raftConfig() *raft.Config {
	return &raft.Config{
		ID: r.self, ElectionTick: electionTicks, HeartbeatTick: 1,
		Storage: r.log, Applied: r.log.applied,
		MaxSizePerMsg: maxAppend, MaxCommittedSizePerReady: maxApply,
		MaxUncommittedEntriesSize: MaxUncommitted,
		MaxInflightMsgs:           maxInflight, MaxInflightBytes: maxInflightBytes,
		CheckQuorum: true, PreVote: true, StepDownOnRemoval: true,
		DisableProposalForwarding: true, ReadOnlyOption: raft.ReadOnlySafe,
		Logger: noLog{},
	}
}

// clearLog empties the log in memory, and keeps term and vote. The caller must step a snapshot before the next Ready,
// which then replaces the log on the disk.
func (r *replica) clearLog() {
	_ = r.do(func() (err error) { // the same configuration has been accepted before
		hard := &pb.HardState{Term: r.log.hard.Term, Vote: r.log.hard.Vote, Commit: new(uint64(1))}
		r.log.restore(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: hard.Commit, Term: hard.Commit, ConfState: r.log.conf}})
		r.log.hard = hard
		r.node, err = raft.NewRawNode(r.raftConfig())
		return err
	})
}

func (r *replica) activate()               { r.active = true }
func (r *replica) freeze()                 { r.frozen = true }
func (r *replica) setCouncil(ids []uint64) { r.council = ids }

// alive reports whether the replica takes part in Raft: it has been activated and has not been stopped
// permanently.
func (r *replica) alive() bool { return r.active && !r.frozen }

// do wraps a call into the Raft library, and afterwards refreshes the cached Raft status and notifies the group.
// If the call panics, do stops this Raft group permanently and returns ErrFrozen.
func (r *replica) do(call func() error) (err error) {
	// The library may panic despite input validation. Other chats must keep running (promise B4).
	defer func() {
		if fault := recover(); fault != nil {
			r.frozen = true
			err = fmt.Errorf("%w: the group stopped: %v", ErrFrozen, fault)
		}
	}()
	err = call()
	before := r.view
	r.refreshView()
	r.changed(before)
	return err
}

// refreshView caches RawNode's current status (term, leader, commit index and role) in r.view.
func (r *replica) refreshView() {
	status := r.node.BasicStatus()
	r.view = view{
		term: status.GetTerm(), lead: status.Lead, commit: status.GetCommit(),
		transferee: status.LeadTransferee, state: status.RaftState,
	}
}

// step passes m to RawNode.
func (r *replica) step(m *pb.Message) error { return r.do(func() error { return r.node.Step(m) }) }

// forgetLeader makes RawNode forget the current leader, so that it can vote for another candidate.
func (r *replica) forgetLeader() { _ = r.do(func() error { return r.node.ForgetLeader() }) }

func (r *replica) isHost() bool     { return !r.frozen && r.view.state == raft.StateLeader }
func (r *replica) isFollower() bool { return r.view.state == raft.StateFollower }

// voterIDs returns the sorted Raft ids of the voters, of both configurations during a joint change.
func (r *replica) voterIDs() []uint64 {
	ids := slices.Concat(r.log.conf.Voters, r.log.conf.VotersOutgoing)
	slices.Sort(ids)
	return slices.Compact(ids)
}

func (r *replica) hasVote(id uint64) bool {
	return slices.Contains(r.log.conf.Voters, id) || slices.Contains(r.log.conf.VotersOutgoing, id)
}

// isKnownVoter reports whether id is a voter according to either the local Raft configuration or the chat's committed
// state.
func (r *replica) isKnownVoter(id uint64) bool {
	return r.hasVote(id) || slices.Contains(r.council, id)
}

// hasConfiguration reports whether this device has caught up with the record that gave it a vote. Until then, its
// configuration is that of the line's beginning.
func (r *replica) hasConfiguration() bool { return r.log.applied >= r.from }

// mayLead reports whether this device may campaign for leader, which requires it to be a voter. A device that once
// lost its Raft state must also have caught up to the log index Config.From.
func (r *replica) mayLead() bool { return r.hasVote(r.self) && r.hasConfiguration() }

// isSoleVoter reports whether this device is the only voter and may campaign.
func (r *replica) isSoleVoter() bool {
	return len(r.voterIDs()) == 1 && r.mayLead()
}

// majority reports whether the predicate yes holds for a quorum of the voters. During a joint change, that needs a
// majority of each configuration.
func (r *replica) majority(yes func(id uint64) bool) bool {
	for _, side := range [][]uint64{r.log.conf.Voters, r.log.conf.VotersOutgoing} {
		if len(side) > 0 && !isMajorityOf(side, yes) {
			return false
		}
	}
	return true
}

func isMajorityOf(voters []uint64, yes func(id uint64) bool) bool {
	n := 0
	for _, id := range voters {
		if yes(id) {
			n++
		}
	}
	return n > len(voters)/2
}

// expectsLog reports whether this device is named as a voter, and so should receive the log from the leader
// through Raft.
func (r *replica) expectsLog() bool {
	if len(r.council) == 0 {
		return r.hasVote(r.self)
	}
	return slices.Contains(r.council, r.self)
}

// councilsAgree reports whether the local Raft configuration and the chat's committed state name the same voters.
func (r *replica) councilsAgree() bool {
	voters := r.voterIDs()
	return len(voters) == len(r.council) && !slices.ContainsFunc(voters, func(id uint64) bool { return !slices.Contains(r.council, id) })
}

// isLeavingCouncil reports whether a configuration change in progress removes this device from the council (the
// Raft voters).
func (r *replica) isLeavingCouncil() bool {
	// Such a leader must stop appending entries. Otherwise its log would outgrow its successor's, and it could not
	// vote for that successor.
	return len(r.log.conf.VotersOutgoing) > 0 && !slices.Contains(r.log.conf.Voters, r.self)
}

// hasEntry reports whether the log already contains e, or is committed up to its index.
func (r *replica) hasEntry(e *pb.Entry) bool {
	term, err := r.log.Term(e.GetIndex())
	return err == nil && term == e.GetTerm() || e.GetIndex() <= r.view.commit
}

// progress returns the replication progress of the voter id. It returns the zero value for non-voters, and if this
// device is not the leader.
func (r *replica) progress(id uint64) (found tracker.Progress) {
	if !r.isHost() {
		return tracker.Progress{}
	}
	r.node.WithProgress(func(at uint64, _ raft.ProgressType, p tracker.Progress) {
		if at == id {
			found = p
		}
	})
	return found
}

// caughtUp reports whether the voter id is at most caughtUpLag entries behind the commit index. Only the leader
// knows this; other devices return false.
func (r *replica) caughtUp(id uint64) bool {
	match := r.progress(id).Match // 0 until the device has responded to this host
	return match > 0 && match+caughtUpLag >= r.view.commit
}

// hasReady reports whether there is state to persist, a message to send or a log to compact.
func (r *replica) hasReady() bool {
	return r.node.HasReady() || r.unsavedHard || r.log.mayNeedCompaction()
}

// store writes the snapshot, entries and hard state of RawNode's Ready to the in-memory log, and adds them to out
// for the caller to persist.
func (r *replica) store(out *Ready, rd raft.Ready) {
	out.MustSync = rd.MustSync || !raft.IsEmptySnap(rd.Snapshot)
	if !raft.IsEmptySnap(rd.Snapshot) {
		r.log.restore(rd.Snapshot)
		meta := rd.Snapshot.GetMetadata()
		out.Snapshot = &Snapshot{Index: meta.GetIndex(), Term: meta.GetTerm(), Data: rd.Snapshot.GetData()}
		r.unsavedConfig = true
	}
	r.log.append(rd.Entries)
	for _, e := range rd.Entries {
		out.Entries = append(out.Entries, fromRaft(e))
	}
	if !raft.IsEmptyHardState(rd.HardState) {
		r.log.hard, r.unsavedHard = rd.HardState, true
	}
	if r.unsavedHard {
		out.Hard, r.unsavedHard = encode(r.log.hard), false
	}
}

// apply applies the configuration changes among the committed entries to RawNode, and adds the other non-empty
// entries to out.Committed.
func (r *replica) apply(out *Ready, committed []*pb.Entry) {
	for _, e := range committed {
		r.log.applied, r.log.appliedTerm = e.GetIndex(), e.GetTerm()
		switch {
		case e.GetType() != pb.EntryNormal:
			if r.applyChange(e.GetData()) {
				r.unsavedConfig = true
			}
		case len(e.GetData()) > 0 && e.GetIndex() > r.skipUpTo:
			out.Committed = append(out.Committed, fromRaft(e))
		}
	}
	out.Applied = r.log.applied
	if r.unsavedConfig {
		out.Config, r.unsavedConfig = encode(r.log.conf), false
	}
}

// applyChange applies a committed configuration change and reports whether it took effect. A change that does not
// fit the current configuration is ignored, on every voter alike.
func (r *replica) applyChange(data []byte) bool {
	voters, err := decodeChange(data)
	joint := len(r.log.conf.GetVotersOutgoing()) > 0
	if err != nil || len(voters) == 0 != joint {
		return false
	}
	cc := &pb.ConfChangeV2{}
	if !joint {
		gone := slices.DeleteFunc(slices.Clone(r.log.conf.GetVoters()), func(id uint64) bool { return slices.Contains(voters, id) })
		cc = jointChange(voters, gone)
	}
	r.log.checkpoint.conf = nil // a new voter would ignore a snapshot that does not name it
	return r.do(func() error {
		r.log.conf = r.node.ApplyConfChange(cc)
		return nil
	}) == nil
}

// compact evicts old Raft entries from memory, and sets out.CompactTo to tell the caller which entries to delete
// from disk. silent reports whether a follower is unresponsive.
func (r *replica) compact(out *Ready, silent func(id uint64) bool) {
	if r.log.applied >= r.log.dropped+2*keepOnDisk {
		r.log.dropped = r.log.applied - keepOnDisk
		out.CompactTo = r.log.dropped
		out.CompactTerm, _ = r.log.Term(out.CompactTo) // memory has all that the disk has
	}
	if !r.log.mayNeedCompaction() {
		return
	}
	needed := r.log.applied
	// A leader keeps extra entries in memory for lagging followers, unless they are unresponsive.
	if r.isHost() {
		r.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
			if id != r.self && !silent(id) {
				needed = min(needed, p.Match)
			}
		})
	}
	if to := r.log.compactionIndex(needed); to != 0 {
		r.log.compactTo(to)
	}
}

// noLog is a raft.Logger that discards the library's output. The relevant information is available from return
// values and state changes.
type noLog struct{}

func (noLog) Debug(...any)            {}
func (noLog) Debugf(string, ...any)   {}
func (noLog) Error(...any)            {}
func (noLog) Errorf(string, ...any)   {}
func (noLog) Info(...any)             {}
func (noLog) Infof(string, ...any)    {}
func (noLog) Warning(...any)          {}
func (noLog) Warningf(string, ...any) {}
func (noLog) Fatal(...any)            { panic("council: raft stopped") }
func (noLog) Panic(...any)            { panic("council: raft stopped") }

func (noLog) Fatalf(format string, args ...any) { panic("council: " + format) }
func (noLog) Panicf(format string, args ...any) { panic("council: " + format) }
