// Package voting manages this device's vote in the council (Raft group) of its chat.
//
// A device must not vote if it may have forgotten how it voted, or a term could have two leaders
// (spec/log.md#votes). So everything that a vote depends on is persisted in the turn that sends the vote, and a
// device that leaves a line (log branch) records how far it may have voted there.
//
// The caller enters and leaves lines, reports each host record that settles (CouncilNamed) and persists the Raft
// group's output (SaveReady). No vote is cast before Activate.
package voting

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Voting manages this device's membership in the council (Raft group) of its line, and persists its Raft state.
type Voting struct {
	facts    *session.Facts
	roster   *session.Roster
	peers    *session.Peers
	hosts    *session.Hosts
	verifier *session.Verifier
	status   *session.Status
	out      *session.Turn

	grantedAt    raftEntry                            // the entry that made this device a voter; zero: the line began with it
	left         map[uint64]Record                    // vote records of the lines that this device has left
	accepts      func(index uint64, data []byte) bool // reports whether to accept an entry that the host proposes
	refusedSince int64                                // Mono ms since when this voter has stalled the chat by rejecting a council; 0: it has not
	hasRefused   bool                                 // see ConsumeRefusal

	applied         uint64 // the last persisted index up to which committed entries were applied
	checkpointIndex uint64 // index of the last checkpoint
}

// New returns the component that manages this device's Raft state. The device starts as a non-voter. The callback
// accepts decides whether to accept each entry that the leader proposes.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, verifier *session.Verifier, status *session.Status, out *session.Turn,
	accepts func(index uint64, data []byte) bool,
) *Voting {
	return &Voting{facts: facts, roster: roster, peers: peers, hosts: hosts, verifier: verifier, status: status, out: out, accepts: accepts}
}

// raftEntry identifies an entry in the council's Raft log.
type raftEntry struct{ index, term uint64 }

// EnterLine initializes this device's state in the chat's current Raft group. After a restart it restores the
// saved state; otherwise saved is nil. isFirstVoter is true if this device is the group's only initial voter.
func (v *Voting) EnterLine(saved *journal.Saved, isFirstVoter bool) {
	v.hosts.Raft().Reset(v.facts.Now().Mono, v.left[v.facts.State().Head.Line] == voteGivenUp)
	v.grantedAt, v.applied, v.checkpointIndex = raftEntry{}, 0, 0
	if saved == nil {
		v.out.Batch().Raft = &journal.RaftChange{Line: v.facts.State().Head.Line, Reset: true}
		for _, key := range []storekey.Chat{valueHard, valueConfig, valueMail, valueCompacted, valueApplied, valueGranted} {
			v.out.Put(key, nil)
		}
		v.out.Put(ValueLine, journal.Number(v.facts.State().Head.Line))
	}
	if saved != nil && len(saved.Values[valueGranted]) == 16 {
		from := saved.Values[valueGranted]
		v.grantedAt = raftEntry{journal.ReadNumber(from[:8]), journal.ReadNumber(from[8:])}
	}
	if was := ReadRaft(saved, v.facts.State().Head.Line); was != nil || isFirstVoter {
		v.joinCouncil(was)
	}
}

// joinCouncil starts this device's Raft node, which makes it a voter. saved is its persisted Raft state, or nil if
// it has never voted in this Raft group.
func (v *Voting) joinCouncil(saved *council.Saved) {
	cfg := council.Config{
		Chat: v.facts.ChatID(), Line: v.facts.State().Head.Line, Self: v.facts.Self(), First: v.firstVoter(),
		Sign: func(body []byte) []byte { return wire.Sign(v.facts.Config().Key, wire.LabelHandover, body) },
		Verify: func(d demes.DeviceID, body, signature []byte) bool {
			return wire.Verify(d[:], wire.LabelHandover, body, signature)
		},
		From: v.grantedAt.index, FromTerm: v.grantedAt.term, VotedTerm: v.left[v.facts.State().Head.Line].Term,
		AcceptsChange: v.acceptsChange, AcceptsEntry: v.accepts, Sleeps: v.peers.EitherSleeps, Rand: v.facts.Config().Rand,
		Planted: v.facts.Config().Planted,
	}
	group, err := council.New(cfg, saved)
	if err != nil {
		v.status.Halt(fmt.Errorf("take part in the council: %w", err))
		return
	}
	v.hosts.Raft().Join(group)
	if saved != nil {
		v.RecordEntries(slices.DeleteFunc(slices.Clone(saved.Entries), func(e council.Entry) bool { return e.Index <= saved.Applied }))
		v.checkpointIndex = saved.Applied
		group.SetCheckpoint(saved.Applied, wire.Marshal(wire.PutHead(v.facts.State().Head)))
	}
	for _, d := range v.peers.ConnectedMembers() {
		group.Connected(v.facts.Now(), d)
	}
	v.UpdateSuccession()
	v.Activate()
}

// firstVoter returns the device that started the current Raft group as its only voter. That is the chat's founder,
// unless another device has replaced the original group.
func (v *Voting) firstVoter() demes.DeviceID {
	if begun := v.facts.Lines().Known[v.facts.State().Head.Line]; begun != nil {
		return begun.First
	}
	found, err := wire.ReadEvent(v.facts.Found())
	if err != nil {
		return demes.DeviceID{}
	}
	return found.ID.Device
}

// CouncilNamed handles a committed change of the council (the Raft voters), and starts this device's Raft node if
// the device has become a voter. Its arguments are the previous voters, and the Raft term and index of the change.
func (v *Voting) CouncilNamed(before []demes.DeviceID, term, slot uint64) {
	newly := slices.Contains(v.facts.State().Council, v.facts.Self()) && !slices.Contains(before, v.facts.Self())
	// To prevent double voting, a former voter starts only if the entry is past every entry that it may have
	// acknowledged (spec/log.md#votes).
	if was := v.left[v.facts.State().Head.Line]; v.hosts.Raft().Group() == nil && newly && slot > was.Last {
		v.grantVote(raftEntry{index: slot, term: term})
	}
	v.UpdateSuccession()
	v.hosts.ScheduleDuties(0)
}

// grantVote makes this device a new voter, with an empty Raft log.
func (v *Voting) grantVote(at raftEntry) {
	v.grantedAt = at
	v.out.Put(valueGranted, append(journal.Number(at.index), journal.Number(at.term)...))
	v.joinCouncil(nil)
}

// RestartAtFork discards the Raft log after a rollback from an outranked order. The device remembers its term, and goes
// on like a new voter (spec/log.md#two-orders).
func (v *Voting) RestartAtFork() {
	if v.hosts.Raft().Group() == nil {
		return
	}
	v.LeaveLine(v.facts.State().Head.Line)
	v.EnterLine(nil, false)
	v.grantVote(raftEntry{index: 2, term: 1}) // the lowest place that an entry can have
}

// acceptsChange reports whether this device accepts the leader's proposed change of the Raft voters at index.
// Unlike in standard Raft, followers vet such changes, so that a dishonest leader cannot pack the group
// (spec/log.md#council). voters is the resulting set, and added lists the new voters.
func (v *Voting) acceptsChange(index uint64, voters, added []demes.DeviceID) bool {
	if index <= v.facts.State().Slot {
		return true // it is settled, and its voters may have left since
	}
	// Each voter must be a different person, and at most one new voter may be offline.
	people := map[demes.AccountID]bool{}
	for _, d := range voters {
		account, eligible := v.accountOfVoter(d)
		if !eligible || people[account] {
			return false
		}
		people[account] = true
	}
	if len(voters) == 1 && v.facts.State().Electorate() > 2 && voters[0] != v.facts.Self() {
		return false // one person alone must not decide for three
	}
	here := 0
	for _, d := range added {
		if v.peers.Present(d) {
			here++
		}
	}
	if here >= len(added)-1 { // when one voter becomes three, one of the two new ones may be asleep
		v.refusedSince = 0
		return true
	}
	v.hasRefused = true
	return v.refusalTimedOut()
}

// ConsumeRefusal reports whether this device has refused unreachable voters since the last call.
func (v *Voting) ConsumeRefusal() bool {
	hasRefused := v.hasRefused
	v.hasRefused = false
	return hasRefused
}

// accountOfVoter returns the account that owns device d, and whether d is eligible to be a Raft voter.
func (v *Voting) accountOfVoter(d demes.DeviceID) (account demes.AccountID, eligible bool) {
	if m := v.facts.State().Members[d]; m != nil {
		return m.Account, true
	}
	// A removed device that is still a voter stays eligible, because its removal can be committed while the new
	// configuration is in flight.
	account = v.roster.PersonOf(d)
	return account, v.facts.State().Votes(d) && account != demes.AccountID{}
}

// refusalTimeout is how long a voter rejects a council whose new members it cannot reach while events are pending,
// in ms. If the host is dishonest, the others have elected another one by then. If not, they formed this council
// while the voter was offline, and its new members have since disconnected.
const refusalTimeout = 20_000

// refusalTimedOut reports whether this device must give in and accept a Raft configuration change that it has been
// refusing as suspicious. It must once the chat has been stalled for refusalTimeout. Each call starts or resets
// the timer as needed.
func (v *Voting) refusalTimedOut() bool {
	// The chat is stalled while events are pending and none is committed.
	switch {
	case v.facts.Pending().Len() == 0:
		v.refusedSince = 0
	case v.refusedSince <= v.facts.Log().LastCommitAt():
		v.refusedSince = v.facts.Now().Mono
	}
	return v.refusedSince != 0 && v.facts.Now().Mono-v.refusedSince >= refusalTimeout
}

// UpdateSuccession passes the committed list of voters, and their priority for leadership, to the Raft node. It
// also notifies the UI.
func (v *Voting) UpdateSuccession() {
	if v.hosts.Raft().Group() != nil {
		v.hosts.Raft().Group().SetCouncil(v.knownVoters())
		v.hosts.Raft().Group().SetSuccession(v.peers.Succession())
	}
	v.out.Notify(session.Notice{Kind: session.NoticeHost})
}

// knownVoters returns the devices that have a vote according to the settled log. A host that passes on the only
// vote keeps its own until that change has ended.
func (v *Voting) knownVoters() []demes.DeviceID {
	state := v.facts.State()
	if state.IsPassingVote() {
		return []demes.DeviceID{state.Council[0], state.Host}
	}
	return state.Council
}

// Activate lets this device vote in Raft. It does nothing until another member has confirmed that this device's
// stored data is not an outdated copy. If this device has just started a new Raft group, it also campaigns to
// become leader.
func (v *Voting) Activate() {
	g := v.hosts.Raft().Group()
	if g == nil || !v.facts.Checked() || v.facts.FatalError() != nil {
		return
	}
	g.Activate(v.facts.Now())
	if v.firstVoter() == v.facts.Self() && v.facts.State().Term == 0 && g.Term() <= 1 {
		g.Campaign(v.facts.Now())
	}
}

// ReadRaft decodes this device's saved state in a Raft group, or returns nil if there is none. line is the group's
// ID.
func ReadRaft(saved *journal.Saved, line uint64) *council.Saved {
	if saved == nil || len(saved.Values[valueHard]) == 0 || journal.ReadNumber(saved.Values[ValueLine]) != line {
		return nil
	}
	out := &council.Saved{
		Hard: saved.Values[valueHard], Config: saved.Values[valueConfig], Mail: saved.Values[valueMail],
		Applied: journal.ReadNumber(saved.Values[valueApplied]),
	}
	if at := saved.Values[valueCompacted]; len(at) == 16 {
		out.Compacted = council.Entry{Index: journal.ReadNumber(at), Term: journal.ReadNumber(at[8:])}
	}
	for _, e := range saved.Raft {
		out.Entries = append(out.Entries, council.Entry(e))
	}
	return out
}

// SaveReady adds the hard state, configuration, entries and compaction of a Raft Ready to the current write batch.
func (v *Voting) SaveReady(r council.Ready) {
	if r.Hard != nil {
		v.out.Put(valueHard, r.Hard)
	}
	if r.Config != nil {
		v.out.Put(valueConfig, r.Config)
	}
	if r.Mail != nil {
		v.out.Put(valueMail, r.Mail)
	}
	if len(r.Entries) == 0 && r.CompactTo == 0 && r.Snapshot == nil {
		return
	}
	b := v.out.Batch()
	if b.Raft == nil {
		b.Raft = &journal.RaftChange{Line: v.facts.State().Head.Line}
	}
	if r.Snapshot != nil {
		b.Raft.Reset = true
		v.out.Put(valueCompacted, compactedValue(r.Snapshot.Index, r.Snapshot.Term))
		v.out.Put(valueApplied, journal.Number(r.Snapshot.Index))
	}
	for _, e := range r.Entries {
		b.Raft.Entries = append(b.Raft.Entries, journal.RaftEntry(e))
	}
	if r.CompactTo != 0 {
		b.Raft.CompactedTo = r.CompactTo
		v.out.Put(valueCompacted, compactedValue(r.CompactTo, r.CompactTerm))
	}
}

// SaveApplied persists the applied index of a Raft Ready. Periodically, and after a configuration change, it also
// sets the checkpoint from which new voters catch up.
func (v *Voting) SaveApplied(r council.Ready) {
	if r.Applied == 0 {
		return
	}
	if r.Applied != v.applied || r.Snapshot != nil {
		v.applied = r.Applied
		v.out.Put(valueApplied, journal.Number(r.Applied))
	}
	if r.Applied >= v.checkpointIndex+session.CheckpointInterval || r.Config != nil { // a new voter is caught up from this checkpoint
		v.checkpointIndex = r.Applied
		v.hosts.Raft().Group().SetCheckpoint(r.Applied, wire.Marshal(wire.PutHead(v.facts.State().Head)))
	}
}

// compactedValue encodes the index and term of the last compacted Raft entry for storage.
func compactedValue(index, term uint64) []byte {
	return append(journal.Number(index), journal.Number(term)...)
}

// RecordEntries decodes and caches newly appended Raft entries, discarding any cached entries from the first new
// index on. It returns the chat events in the new entries that this device has not seen before.
func (v *Voting) RecordEntries(appended []council.Entry) []*demes.Event {
	if len(appended) == 0 {
		return nil
	}
	v.hosts.Raft().Truncate(appended[0].Index)
	var entries []session.InLog
	var events []*wire.Event // nil for records
	for _, e := range appended {
		entry := &wire.Entry{}
		isDecoded := len(e.Data) > 0 && wire.Unmarshal(e.Data, entry) == nil
		if !isDecoded || entry.GetEvent() == nil && entry.GetRecord() == nil {
			continue // Raft's own entry, or garbage, which every member ignores
		}
		entries, events = append(entries, session.InLog{Index: e.Index, Term: e.Term, Entry: entry}), append(events, entry.GetEvent())
	}
	opened := v.verifier.OpenLogged(events)
	for i, in := range entries {
		if event := opened[i].Event; event != nil || events[i] == nil {
			v.hosts.Raft().Append(session.InLog{Index: in.Index, Term: in.Term, Entry: in.Entry, Event: event})
		}
	}
	return session.Fresh(opened)
}
