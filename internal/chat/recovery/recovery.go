// Package recovery gets a chat going again when most of its council is gone for good.
//
// Its one idea: a lost council is not repaired. One device continues the chat in a new
// line, in which it votes alone, and the others follow it there. If several devices do
// so, the rules of package lines bring everybody together again.
//
// The caller runs Review in each turn, and again when LookAt has come. While Moving is
// true, it moves this device towards Goal: NextLine names each step, and GiveUp ends a
// move that is impossible. At Goal it calls TakeStand and TellLines.
package recovery

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Waits before a chat is continued without its council, in ms
// (docs/protocol.md#continuing).
const (
	// ContinueAfter is how long a chat has to be without a host before it is continued.
	// An election takes less.
	ContinueAfter = 3_000
	// StillFor is how long nothing new may be heard about lines before this device goes
	// to another one. By then, all connected devices know the same and choose the same
	// line.
	StillFor = 2_000
	// LookPace is the least time between two reviews of all lines.
	LookPace = 500
	// MoveInVain is how long a move may make no progress before all lines are compared again.
	// Who could supply the log may have gone elsewhere.
	MoveInVain = 10_000
	// NoElection is how long a council may be present without electing a host before it
	// counts as lost.
	NoElection = 20_000
)

// Recovery decides whether this device stays in its line of the chat, goes to another,
// or begins a new one.
type Recovery struct {
	*session.Session
	membership *membership.Membership
	keys       *keys.Keys
	voting     *voting.Voting

	Goal     uint64              // the line to go to; valid while Moving
	goingAt  int64               // Mono ms when it was chosen
	Begins   *lines.Continuation // the line that this device is about to begin, unknown to others yet; nil: none
	excluded map[uint64]bool     // lines that this device cannot enter, because its log is another one
	chosen   uint64              // the line in which everybody should be, when Review compared all lines last
	DeadEnd  demes.Head          // the settled head if nobody can lead this device on from there; zero: none

	Requested  bool  // somebody wants to continue without the missing devices
	heardAt    int64 // Mono ms when something new was heard about lines
	LookAt     int64 // Mono ms of the next Review; 0: no need
	reviewedAt int64 // Mono ms of the last comparison of all lines
	askAt      int64 // Mono ms when others are next asked to continue the chat
}

// New returns the recovery part of a chat.
func New(s *session.Session, door *membership.Membership, keys *keys.Keys, voting *voting.Voting) *Recovery {
	return &Recovery{Session: s, membership: door, keys: keys, voting: voting}
}

// Continue continues the chat without devices that are gone for good. If there is a
// host, it does nothing: the host replaces missing voters by itself.
func (r *Recovery) Continue(now demes.Now, without []demes.DeviceID) error {
	r.Now = now
	if err := r.membership.Outbox.CheckWritable(); err != nil {
		return err
	}
	missing := map[demes.DeviceID]bool{}
	for _, d := range without {
		switch {
		case r.State.Members[d] == nil:
			return demes.Problem(demes.CodeUnknownMember, "There is no such member", "See who is a member with: demes members.")
		case d == r.Self:
			return demes.Problem(demes.CodeBadInput, "This is your own device", "Name only the devices that are gone for good.")
		case r.canVote(d) && !r.IsSplit():
			return demes.Problem(demes.CodeBadInput, r.Name(d)+" is online", "A chat can be continued only without devices that are gone for good. To take a member out, remove it.")
		}
		missing[d] = true
	}
	if _, known := r.CurrentHost(); known {
		return nil
	}
	if len(missing) == len(r.State.Members)-1 && !r.Checked {
		r.Checked = true // nobody is left who could remember more of this device
		r.voting.Activate()
	}
	r.Requested, r.Without, r.askAt = true, missing, 0
	r.Review()
	return nil
}

// OfferAfter is how long a chat has to be without its council before the user is asked
// whether to continue without the missing devices, in ms.
const OfferAfter = 20_000

// CouldContinue returns the missing devices that the user could continue without, and none
// before OfferAfter. By then a majority of the council would have elected a host, unless one of
// them cannot vote.
func (r *Recovery) CouldContinue() (out []demes.Peer) {
	if r.Now.Mono-r.lostAt() < OfferAfter || r.Gone() {
		return nil
	}
	// It may write only after it has met another member, unless all others are gone.
	stays := func(d demes.DeviceID) bool { return !r.Peers[d].Goodbye && !r.awaitsAnswer(d) }
	if !r.Checked && !slices.ContainsFunc(r.ConnectedMembers(), stays) {
		for _, d := range demes.SortedDevices(r.State.Members) {
			if d != r.Self {
				out = append(out, *r.PeerView(d))
			}
		}
		return out
	}
	for _, d := range r.State.Council {
		if !r.canVote(d) && d != r.Self {
			out = append(out, *r.PeerView(d))
		}
	}
	return out
}

// canVote reports whether a voter is in this line and able to vote.
func (r *Recovery) canVote(d demes.DeviceID) bool {
	if d == r.Self {
		return r.Raft.Group != nil
	}
	return r.Attends(d) && !r.awaitsAnswer(d) && !r.lostVote(d) && !r.Without[d]
}

// awaitsAnswer reports whether this device needs the first answer of a connected member. A member who
// was away when this device joined does not know it, and never answers.
func (r *Recovery) awaitsAnswer(d demes.DeviceID) bool { return !r.Checked && !r.Peers[d].Answered }

// hasQuorum reports whether a majority of the council is here and able to vote.
func (r *Recovery) hasQuorum() bool {
	if r.IsSplit() {
		return false
	}
	n := 0
	for _, d := range r.State.Council {
		if r.canVote(d) {
			n++
		}
	}
	return n > len(r.State.Council)/2
}

// councilLost reports whether the council is lost for certain, without anybody having
// to say so: the host has told two orders, or so many voters have left, were replaced
// by their own person, or forgot how they voted, that the others are no majority.
func (r *Recovery) councilLost() bool {
	if r.IsSplit() {
		return true
	}
	if r.IsOnlyVoter() && r.Now.Mono-r.lostAt() >= NoElection {
		return true // the old council has not finished handing over the vote
	}
	remains := func(d demes.DeviceID) bool { return !r.lostVote(d) && !r.isGone(d) }
	if g := r.Raft.Group; g != nil && r.hasQuorum() && !g.IsMajority(remains) {
		return true // the new council is here, but needs the old one to finish the change
	}
	left := 0
	for _, d := range r.State.Council {
		if remains(d) {
			left++
		}
	}
	return left <= len(r.State.Council)/2
}

// lostVote reports whether a voter of this line is here and has forgotten how it voted: it says so,
// or it has gone to another line. After NoElection, one that stayed in another line counts as well:
// it does not come as long as there is no host here.
func (r *Recovery) lostVote(d demes.DeviceID) bool {
	switch {
	case d == r.Self:
		return r.LostVote()
	case r.SameLine(d):
		return r.Peers[d].LostVote
	}
	stand, moved := r.Lines.Stands[d]
	return r.IsConnected(d) && (moved && stand.Line != r.State.Head.Line || r.Now.Mono-r.lostAt() >= NoElection)
}

// isGone reports whether a device has left, or its own person has revoked, removed or replaced
// it. That need not be settled: the person's signature is enough.
func (r *Recovery) isGone(d demes.DeviceID) bool {
	m := r.State.Members[d]
	if m == nil || m.Leaving || r.IsRevoked(d) {
		return true
	}
	for _, e := range r.Pending.Logs[d] {
		if e.Kind == demes.KindLeave {
			return true
		}
	}
	for _, who := range r.membership.Admitted {
		if who.Replaces == d {
			return true
		}
	}
	for other, log := range r.Pending.Logs {
		if of := r.State.Members[other]; other == d || of == nil || of.Account != m.Account {
			continue
		}
		for _, e := range log {
			if e.Kind == demes.KindCommit && ledger.Removes(e, d) {
				return true
			}
		}
	}
	return false
}

// Review decides whether this device stays in its line, continues it, or goes to
// another one. It also sets LookAt.
func (r *Recovery) Review() {
	r.LookAt = 0
	if r.Trouble != nil || r.Moving || !r.lacksHost() && len(r.Lines.Known) == 0 && !r.IsSplit() {
		return
	}
	if !r.Checked { // it may not sign anything yet, but others may
		if r.lacksHost() && r.Requested {
			r.askOthers(r.betterDevices())
		}
		return
	}
	if still := r.heardAt + StillFor; len(r.Lines.Known) > 0 && r.Now.Mono < still {
		r.lookAgain(still)
		return
	}
	if next := r.reviewedAt + LookPace; r.Now.Mono < next {
		r.lookAgain(next)
		return
	}
	r.reviewedAt = r.Now.Mono
	line, ok := r.Lines.Choose(r.Census(false))
	if !ok && r.hopeless() {
		line, ok = r.Lines.Choose(r.Census(true))
	}
	if r.chosen = r.State.Head.Line; ok {
		r.chosen = line
	}
	switch {
	case r.excluded[r.chosen] && !r.Requested: // its user is told
	case r.chosen != r.State.Head.Line && !r.excluded[r.chosen]:
		r.GoTo(line)
	case ok && line == r.State.Head.Line && r.IsSplit(): // the others were not convinced of the lie, and have elected a host since
		r.GoTo(line)
	case r.lacksHost() && !r.IsKeeper():
		r.continueHere()
	}
}

// lacksHost reports whether there is no host. If there is one, it also drops the wish to
// continue the chat, but not before the log names the host as a voter: until then, this device
// may believe the host only because of that wish.
func (r *Recovery) lacksHost() bool {
	host, known := r.CurrentHost()
	if known && r.State.Votes(host) {
		r.Requested, r.Without = false, nil
	}
	return !known
}

// hopeless reports whether this device expects nothing of its line any more: it is
// alone with its host, or there was no host for a while and the council is not here to
// elect one. Then any line with a host is better, even one that a single person
// continued.
func (r *Recovery) hopeless() bool {
	if _, known := r.CurrentHost(); known {
		if r.Census(true).Alive(r.State.Head.Line) {
			return true
		}
		r.lookAgain(r.Now.Mono + LookPace) // it was just elected, and has not said so yet
		return false
	}
	since := r.Now.Mono - r.lostAt()
	if r.hasQuorum() && since < NoElection {
		r.lookAgain(r.lostAt() + NoElection)
		return false
	}
	if since < session.FollowAfter && !r.Requested {
		r.lookAgain(r.lostAt() + session.FollowAfter)
		return false
	}
	return true
}

// lostAt returns when the host was lost. Raft.LostAt is set only at the end of that turn.
func (r *Recovery) lostAt() int64 { return cmp.Or(r.Raft.LostAt, r.Now.Mono) }

// lookAgain asks for a Review at the given time, or earlier.
func (r *Recovery) lookAgain(at int64) {
	if r.LookAt == 0 || at < r.LookAt {
		r.LookAt = at
	}
}

// continueHere begins a new line from here, if somebody wants that or the council is
// certainly lost. If another device is better suited, it asks that one to do it.
func (r *Recovery) continueHere() {
	since := r.Now.Mono - r.lostAt()
	if since < NoElection {
		r.lookAgain(r.lostAt() + NoElection)
	}
	if !r.Requested && !r.councilLost() || r.hasQuorum() && since < NoElection || r.Census(true).Alive(r.State.Head.Line) {
		return
	}
	if since < ContinueAfter {
		r.lookAgain(r.lostAt() + ContinueAfter)
		return
	}
	if better := r.betterDevices(); len(better) > 0 || !r.canContinue() {
		r.askOthers(better)
		return
	}
	if one := r.newLine(); one != nil && r.Lines.HasRoom(r.Self, r.State.IsMember) {
		r.Begins, r.Requested = one, false
		r.GoTo(one.Line)
	}
}

// canContinue reports whether this device can continue the chat at all: it may sign,
// and it has the current keys, which those who follow may need from it.
func (r *Recovery) canContinue() bool { return r.Checked && r.keys.Current() }

// askOthers asks devices to continue the chat, once in session.AskAgain.
func (r *Recovery) askOthers(others []demes.DeviceID) {
	if r.Now.Mono >= r.askAt {
		r.askAt = r.Now.Mono + session.AskAgain
		for _, d := range others {
			r.Send(d, &wire.Frame{Kind: &wire.Frame_ContinueAsk{ContinueAsk: &wire.ContinueAsk{}}})
		}
	}
	r.lookAgain(r.askAt)
}

// betterDevices returns the connected device that has settled the most, if that is more
// than this one has. If this device cannot continue the chat, it returns all that
// might.
func (r *Recovery) betterDevices() (out []demes.DeviceID) {
	most := r.State.Head.Index
	for _, d := range r.ConnectedMembers() {
		switch p := r.Peers[d]; {
		case !r.Attends(d) || r.Without[d] || r.HasLied(d) || p.Keyless:
		case !r.canContinue():
			out = append(out, d)
		case p.Head.Index > most:
			out, most = []demes.DeviceID{d}, p.Head.Index
		}
	}
	return out
}

// newLine returns a continuation from here that never existed. This device may have
// begun one at the same place before, left it, and forgotten how it voted there.
func (r *Recovery) newLine() *lines.Continuation {
	m := &wire.Continuation{Chat: r.ChatID[:], Parent: r.State.Head.Line, Base: wire.PutHead(r.State.Head), First: r.Self[:]}
	for {
		one, err := lines.ReadContinuation(wire.Marshal(m), r.ChatID)
		if err != nil {
			return nil
		}
		if r.Lines.Known[one.Line] == nil {
			return one
		}
		m.Again++
	}
}

// StepContinueAsk takes a member's wish that this device continues the chat, because it
// has settled the most or has the keys. This device checks for itself that the council
// is missing, or cannot elect a host.
func (r *Recovery) StepContinueAsk(from demes.DeviceID) {
	if p := r.Peer(from); p.Head.Index > r.State.Head.Index {
		p.Keyless = true // it has settled more, so it lacks the keys: else it would do it itself
	}
	if _, known := r.CurrentHost(); !known && (!r.hasQuorum() || r.Now.Mono-r.lostAt() >= NoElection) {
		r.Requested = true
	}
}
