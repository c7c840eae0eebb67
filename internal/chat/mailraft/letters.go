package mailraft

import (
	"bytes"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/wire"
)

// maxInboxBytes bounds the leaders' letters that wait for their turn. The oldest are dropped first.
const maxInboxBytes = 2 * council.MaxUncommitted

// inbox holds the leaders' letters of this run, oldest first, until they are of no more use.
type inbox struct {
	letters []leaderLetter
	size    int
}

type leaderLetter struct {
	*wire.CouncilLetter
	from demes.DeviceID
	size int
}

func (in *inbox) add(from demes.DeviceID, l *wire.CouncilLetter) {
	one := leaderLetter{l, from, proto.Size(l)}
	in.letters = append(in.letters, one)
	in.size += one.size
	for in.size > maxInboxBytes {
		in.size -= in.letters[0].size
		in.letters = slices.Delete(in.letters, 0, 1)
	}
}

func (in *inbox) remove(which func(leaderLetter) bool) {
	in.letters = slices.DeleteFunc(in.letters, which)
	in.size = 0
	for _, l := range in.letters {
		in.size += l.size
	}
}

// HandleLetter records the council's part of a member's letter, which may be nil. isLive is true if the letter was
// posted while this device was reading the mailbox.
func (r *Raft) HandleLetter(from demes.DeviceID, number uint64, l *wire.CouncilLetter, isLive bool) {
	state := l.GetState()
	if state == nil {
		return
	}
	if from == r.facts.Self() {
		r.checkOwnState(state)
		return
	}
	if state.GetRole() == wire.VoterState_LEADER {
		r.inbox.add(from, l)
	}
	state = proto.CloneOf(state)
	state.ProtoReflect().SetUnknown(nil) // bounds what is stored
	known, raw := r.stored.Others[from], wire.Marshal(state)
	if number <= known.Number {
		return
	}
	if r.stored.Others == nil {
		r.stored.Others = map[demes.DeviceID]report{}
	}
	maps.DeleteFunc(r.stored.Others, func(d demes.DeviceID, _ report) bool { return !r.facts.State().IsMember(d) })
	r.stored.Others[from], r.changed = report{number, raw}, true
	if isLive && !bytes.Equal(raw, known.State) {
		r.newsAt, r.jitter = r.facts.Now().Mono, int64(r.facts.Config().Rand()%maxJitter)
	}
}

// checkOwnState gives up this device's vote if it has posted a state that its disk does not have. The disk is then
// an old copy.
func (r *Raft) checkOwnState(posted *wire.VoterState) {
	mail := r.mail()
	if mail == nil || r.facts.Checked() {
		return
	}
	if posted.GetLine() == r.facts.State().Head.Line && mail.HasForgotten(posted) {
		r.voting.GiveUpVote()
	}
}

// HasUnappended reports whether a leader's letter has entries that this voter may still append. Only memory holds them.
func (r *Raft) HasUnappended() bool {
	if r.mail() == nil || !r.facts.State().Votes(r.facts.Self()) {
		return false
	}
	own := r.mail().State()
	return slices.ContainsFunc(r.inbox.letters, func(l leaderLetter) bool {
		s := l.GetState()
		isAhead := s.GetTerm() != own.GetLastTerm() || s.GetLastIndex() > own.GetLastIndex()
		return len(l.GetAppend()) > 0 && s.GetTerm() >= own.GetTerm() && s.GetLine() == r.facts.State().Head.Line && isAhead
	})
}

// follow applies the next usable part of the leader's letters, and reports whether there was one.
func (r *Raft) follow(leader demes.DeviceID, term uint64) bool {
	mail, state := r.mail(), r.facts.State()
	commit := r.hosts.Raft().Group().Commit()
	hasFollowed := mail.State().GetLastTerm() == term
	r.inbox.remove(func(l leaderLetter) bool {
		return l.GetState().GetTerm() < term || hasFollowed && l.GetState().GetLastIndex() <= commit
	})
	for _, l := range r.inbox.letters {
		if l.from != leader || l.GetState().GetLine() != state.Head.Line {
			continue
		}
		if l.Settled != nil && r.replication.StepSigned(leader, l.Settled) == proof.Fits {
			l.Settled = nil
		}
		if r.facts.Gone() || mail.StepLetter(leader, l.GetSnapshot(), l.GetAppend(), checks{r}) {
			return true
		}
	}
	return false
}

// ownState returns what this device's next letter says of its vote.
func (r *Raft) ownState() *wire.VoterState {
	s := &wire.VoterState{}
	switch mail := r.mail(); {
	case mail == nil:
		s.Seatless = r.facts.IsNonVoting()
	case r.waiting:
		s = mail.WaitingState()
	default:
		s = mail.State()
	}
	s.Line = r.facts.State().Head.Line
	return s
}

// postedState returns the state in this device's last letter.
func (r *Raft) postedState() *wire.VoterState {
	s := &wire.VoterState{}
	_ = wire.Unmarshal(r.stored.Posted, s) // this device encoded it
	return s
}

// postedUpTo returns the last entry that this device has posted as the leader in its state own.
func (r *Raft) postedUpTo(own *wire.VoterState) uint64 {
	posted := r.postedState()
	if posted.GetLine() != own.GetLine() || posted.GetTerm() != own.GetTerm() {
		return own.GetApplied()
	}
	return max(r.stored.PostedUpTo, own.GetApplied())
}

// IsDue reports whether another voter needs this device's state, so that it is worth a letter of its own.
func (r *Raft) IsDue() bool {
	if r.mail() == nil {
		return false
	}
	posted := r.postedState()
	if !r.isNeeded() {
		_, hosted := r.hosts.CurrentHost()
		return hosted && posted.GetRounds() > 0 // or the others would count on this device for a campaign
	}
	own := r.ownState()
	if own.GetRole() == wire.VoterState_LEADER && r.postedUpTo(own) < own.GetLastIndex() {
		return true
	}
	if !r.waiting { // that it waits no longer is no news
		posted.AwaitedTerm, posted.AwaitedStep, posted.Rounds = 0, 0, 0
	}
	return (r.waiting || r.mail().HasIncumbent()) && !proto.Equal(own, posted)
}

// CanWait reports whether the round that is under way only settles texts.
func (r *Raft) CanWait() bool {
	if !r.isNeeded() || r.needsOrder() || r.facts.State().IsPassingVote() {
		return false
	}
	return r.currentBacklog().hasEvents
}

// Compose returns the council's part of the next letter. The caller must sync the disk before it posts the letter.
// unproven returns the settled entries that the other voters may lack and no order covers.
func (r *Raft) Compose(unproven func() *wire.Settled) *wire.CouncilLetter {
	l := &wire.CouncilLetter{State: r.ownState()}
	if l.State.GetRole() != wire.VoterState_LEADER {
		return l
	}
	l.Snapshot = r.mail().Snapshot(wire.Marshal(wire.PutHead(r.facts.State().Head)))
	l.Append = r.mail().Append(r.postedUpTo(l.State))
	l.Settled = r.proofs.AddUnsigned(unproven(), r.mail().Acknowledged())
	return l
}

// Posted records that a relay has accepted a result of Compose.
func (r *Raft) Posted(l *wire.CouncilLetter) {
	upTo, raw := max(r.postedUpTo(l.GetState()), council.AppendEnd(l.GetAppend())), wire.Marshal(l.GetState())
	if upTo != r.stored.PostedUpTo || !bytes.Equal(raw, r.stored.Posted) {
		r.stored.Posted, r.stored.PostedUpTo, r.changed = raw, upTo, true
	}
}

// Repost makes this device's part of an unfinished round due again, because the relays may have lost it.
func (r *Raft) Repost() {
	if r.mail() == nil || r.stored.Posted == nil {
		return
	}
	own := r.mail().State()
	isOvertaken := own.GetTerm() < r.facts.State().Term // nobody will acknowledge its entries
	hasOpenEntries := own.GetLastIndex() > r.hosts.Raft().Group().Applied() && !isOvertaken
	if hasOpenEntries || r.currentBacklog().hasEvents {
		r.stored.Posted, r.stored.PostedUpTo, r.changed = nil, 0, true
	}
}
