package recovery

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/wire"
)

// Members who never meet see each other's sides (partitions) only in letters. A letter cannot show that a host is
// online, so a line counts as having one while a majority of its voters write from it
// (spec/log.md#sides-by-mail).

// maxReported bounds the continuations in a letter.
const maxReported = 64

// Report is what a member's newest letter says of its side. It is stored as JSON under its field names.
type Report struct {
	Line, Index uint64   // of its settled head
	Knows       []uint64 // the lines whose continuations it lists

	Host              demes.DeviceID
	Term              uint64
	Followers, People int // its own count; no followers: it has no host
}

func (p Report) rank() Rank { return Rank{Followers: p.Followers, People: p.People, Line: p.Line} }

// mailRoute is this device's knowledge of sides from letters, and its progress in joining one.
type mailRoute struct {
	reports map[demes.DeviceID]Report
	tried   bool // a switch has begun since the reports last changed
}

// ReadSide merges the lines and stands in a member's letter into the local ones, and returns the letter's report.
// head is that of the letter.
func (r *Recovery) ReadSide(from demes.DeviceID, head demes.Head, m *wire.Side) (Report, error) {
	report := Report{Line: head.Line, Index: head.Index, Host: wire.Device(m.GetHost()), Term: m.GetTerm(), Followers: int(min(m.GetFollowers(), 2)), People: int(m.GetPeople())}
	if len(m.GetLines().GetContinuations()) > maxReported {
		return report, wire.ErrTooLarge
	}
	for _, raw := range m.GetLines().GetContinuations() {
		report.Knows = append(report.Knows, lines.LineNumber(raw))
	}
	return report, r.StepLines(from, m.GetLines())
}

// SetReports replaces the reports of the members who have written letters recently. Pass nil while the mailbox has
// not been read to its end: a later letter may withdraw a report, or remove its sender.
func (r *Recovery) SetReports(reports map[demes.DeviceID]Report) {
	r.mail.reports, r.mail.tried = reports, false
	r.reviewAt, r.reviewedAt = r.facts.Now().Mono+1, 0
}

// SideForLetter returns this device's report for its next letter, or nil if the chat was never continued. It has
// this device's stand, or all of them if allStands is set.
func (r *Recovery) SideForLetter(allStands bool) *wire.Side {
	all := r.facts.Lines()
	if len(all.Known) == 0 {
		return nil
	}
	rank, host := r.rankByMail(r.mailedClaims())
	out := &wire.Side{Lines: &wire.Lines{}, Host: host[:], Term: r.hosts.CurrentTerm(), Followers: uint32(rank.Followers), People: uint32(rank.People)}
	for _, one := range all.Nearest(rank.Line, maxReported) {
		out.Lines.Continuations = append(out.Lines.Continuations, one.Raw)
	}
	for _, d := range demes.SortedDevices(all.Stands) {
		if allStands || d == r.facts.Self() {
			out.Lines.Stands = append(out.Lines.Stands, all.Stands[d].Raw)
		}
	}
	return out
}

// writesFrom reports whether a member's newest letter comes from a line, and was written in knowledge of all
// continuations of that line. So the last letters of a lost host do not keep its line alive.
func (r *Recovery) writesFrom(d demes.DeviceID, line uint64) bool {
	report, wrote := r.mail.reports[d]
	hasMoved := r.exchangesFrames(d) && r.peers.All()[d].Line() != line
	if !wrote || report.Line != line || hasMoved {
		return false
	}
	for _, one := range r.facts.Lines().Known {
		if one.Parent == line && !slices.Contains(report.Knows, one.Line) {
			return false
		}
	}
	return !r.roster.IsOut(d)
}

// waitsInLeftLine reports whether a member waits for this device as the host of a line that this device has left. Two
// devices that switch at the same time can swap lines, and the switch deletes the Raft state of both.
func (r *Recovery) waitsInLeftLine(d demes.DeviceID) bool {
	report := r.mail.reports[d]
	if report.Line == r.facts.State().Head.Line || !r.writesFrom(d, report.Line) {
		return false
	}
	if report.Followers > 0 {
		return report.Host == r.facts.Self()
	}
	begun := r.facts.Lines().Known[report.Line]
	return begun != nil && begun.First == r.facts.Self()
}

// mailedClaims returns the hosts that members follow according to their letters, sorted by device.
func (r *Recovery) mailedClaims() (out []hostClaim) {
	for _, d := range demes.SortedDevices(r.mail.reports) {
		report := r.mail.reports[d]
		ofHost := r.mail.reports[report.Host]
		hostHasLeft := ofHost.Line != report.Line && (report.Line == 0 || slices.Contains(ofHost.Knows, report.Line))
		hostIsSelf := report.Host == r.facts.Self() && report.Line != r.facts.State().Head.Line
		hostIsOut := r.facts.Knows(report.Host) && r.roster.IsOut(report.Host)
		hasLostHost := hostHasLeft || hostIsSelf || hostIsOut
		if report.Followers > 0 && !hasLostHost && r.writesFrom(d, report.Line) {
			out = append(out, hostClaim{d, report.Host, report.Line, report.Term})
		}
	}
	return out
}

// followsOtherHost reports whether this device is connected to a working host other than itself.
func (r *Recovery) followsOtherHost() bool {
	host, _ := r.hosts.CurrentHost()
	return host != r.facts.Self() && r.hasWorkingHost()
}

// hasQuorumByMail reports whether a majority of this line's voters can vote over links, or write letters from it.
func (r *Recovery) hasQuorumByMail() bool {
	state, here := r.facts.State(), 0
	for _, d := range state.Council {
		if r.canVote(d) || r.writesFrom(d, state.Head.Line) {
			here++
		}
	}
	return here > len(state.Council)/2 && !r.hosts.DistrustsHost() && !r.IsHostFailing()
}

// rankByMail returns the rank of this device's side, counting also the claims in letters, and that side's host.
func (r *Recovery) rankByMail(mailed []hostClaim) (Rank, demes.DeviceID) {
	state := r.facts.State()
	host, known := r.hosts.CurrentHost()
	if !known {
		host = state.Host
	}
	if !r.followsOtherHost() && !r.hasQuorumByMail() {
		return Rank{Line: state.Head.Line}, demes.DeviceID{}
	}
	own := hostClaim{r.facts.Self(), host, state.Head.Line, r.hosts.CurrentTerm()}
	return r.rankOf(own.line, slices.Concat(mailed, r.hostClaims(), []hostClaim{own})), host
}

// mailedSides returns the sides in other lines that letters tell of, sorted by line.
func (r *Recovery) mailedSides(mailed []hostClaim) (out []*side) {
	all, claims := map[uint64]*side{}, slices.Concat(mailed, r.hostClaims())
	for _, w := range mailed {
		if w.line == r.facts.State().Head.Line {
			continue
		}
		s := all[w.line]
		if s == nil {
			known := r.rankOf(w.line, claims)
			s = &side{line: w.line, host: w.host, known: known, claimed: known}
			all[w.line] = s
		}
		s.devices = append(s.devices, w.device)
		if claimed := r.mail.reports[w.device].rank(); claimed.Compare(s.claimed) > 0 {
			s.claimed = claimed
		}
	}
	for _, line := range slices.Sorted(maps.Keys(all)) {
		out = append(out, all[line])
	}
	return out
}

// membersWhoMissedJoin returns the members from before this device's join, if all of them write from lines that lack
// that join. They ignore this device's letters, and nobody whom they know can tell them of its line.
func (r *Recovery) membersWhoMissedJoin() (out []demes.DeviceID) {
	state := r.facts.State()
	me := state.Members[r.facts.Self()]
	if me == nil {
		return nil
	}
	for _, d := range demes.SortedDevices(state.Members) {
		if state.Members[d].SinceIndex >= me.SinceIndex || r.roster.IsOut(d) {
			continue
		}
		report, hasWritten := r.mail.reports[d]
		_, knowsPath := r.facts.Lines().Path(report.Line)
		isElsewhere := hasWritten && knowsPath && report.Line != state.Head.Line
		hearsOfThisLine := r.peers.IsConnected(d) || slices.Contains(report.Knows, state.Head.Line)
		if !isElsewhere || hearsOfThisLine || r.facts.Lines().SharedUpTo(report.Line, state.Head.Line) >= me.SinceIndex {
			return nil
		}
		out = append(out, d)
	}
	return out
}

// approachMailedSide takes the next step towards the highest side that letters tell of, and returns the progress to
// show in the UI, or nil. A device that follows a host over a link leaves the decision to that host, or the link
// would bring it back at once.
func (r *Recovery) approachMailedSide() *demes.ApartView {
	w := &r.mail
	maySign := r.facts.Checked() && r.facts.FatalError() == nil
	if len(w.reports) == 0 || !maySign || r.followsOtherHost() {
		return nil
	}
	if unaware := r.membersWhoMissedJoin(); len(unaware) > 0 && !r.isLeaving() {
		return r.newStepView(demes.ApartAskInvite, unaware...)
	}
	mailed := r.mailedClaims()
	own, _ := r.rankByMail(mailed)
	sides := slices.DeleteFunc(r.mailedSides(mailed), func(s *side) bool {
		_, knowsPath := r.facts.Lines().Path(s.line)
		return !knowsPath
	})
	if r.highestOf(sides, own) == nil || r.isLeaving() {
		return nil
	}
	choice, err := r.chooseMailedSide(sides, own)
	if err != nil {
		r.status.Halt(err)
		return nil
	}
	to := choice.side
	switch {
	case to == nil:
		return r.askAboutSide(choice.refused)
	case !r.reaches(to.line): // a state cannot be checked, so entering again needs a link
		return r.newStepView(demes.ApartAskInvite, to.devices...)
	case !w.tried:
		w.tried = true
		r.StartSwitch(to.line, choice.permit)
	}
	return r.newStepView(demes.ApartMoving, to.devices...)
}

// sideChoice is the highest side that this device may switch to without its user.
type sideChoice struct {
	side    *side // nil: there is none
	permit  rollback.Permit
	refused rollback.Proposal // without a side: the switch to the highest one
}

// chooseMailedSide tries the sides above own, the highest first: one that needs the user must not hide a lower one that
// does not. It modifies sides.
func (r *Recovery) chooseMailedSide(sides []*side, own Rank) (choice sideChoice, err error) {
	highest := r.highestOf(sides, own)
	for to := highest; to != nil; to = r.highestOf(sides, own) {
		undone, err := r.undoneBySwitch(to.line)
		if err != nil {
			return sideChoice{}, err
		}
		p := r.proposalByMail(to, own, undone)
		r.gate.RecordFollowers(p)
		if permit, isAllowed := r.gate.Allows(p, to.known.People); isAllowed {
			return sideChoice{side: to, permit: permit}, nil
		}
		if to == highest {
			choice.refused = p
		}
		sides = slices.DeleteFunc(sides, func(s *side) bool { return s == to })
	}
	return choice, nil
}

// proposalByMail describes the switch to a side that letters tell of. own is the rank of this device's side.
func (r *Recovery) proposalByMail(to *side, own Rank, undone []rollback.Change) rollback.Proposal {
	p := rollback.Proposal{Line: to.line, With: to.devices, IsUnverified: !to.isSafe(own), Undone: undone}
	line, all := r.facts.State().Head.Line, r.facts.Lines()
	isAlone := line != 0 && r.rankOf(line, nil).People < 2
	if begun := all.Known[line]; isAlone && begun != nil {
		p = r.gate.CarryOverAfter(begun.Base.Index, p)
	}
	isWayBack, isOnePerson := all.Continues(line, to.line), to.known.Followers < 2
	switch {
	case isWayBack && (isAlone || !isOnePerson):
	case isAlone && !all.Continues(to.line, line): // two have continued, and either may be mistaken
		p.IsUnverified = p.IsUnverified || isOnePerson && r.hasBystander(to)
	default:
		p.Overruled = r.overruledBy(to)
	}
	return p
}

// isOn reports whether a device has gone to a side.
func (r *Recovery) isOn(to *side, d demes.DeviceID) bool {
	return slices.Contains(to.devices, d) || to.line != 0 && r.facts.Lines().Stands[d].Line == to.line
}

// hasBystander reports whether another person who still comes has not gone to a side.
func (r *Recovery) hasBystander(to *side) bool {
	return slices.ContainsFunc(demes.SortedDevices(r.facts.State().Members), func(d demes.DeviceID) bool {
		return !r.roster.IsMine(d) && !r.isOn(to, d) && r.isHeard(d)
	})
}

// overruledBy returns the voters who still come and are not on another side, if they are a majority of those who have
// not begun it. This device alone is no such majority against two people: it may be the one that was missed.
func (r *Recovery) overruledBy(to *side) []demes.DeviceID {
	line, self, isQuiet := r.facts.State().Head.Line, r.facts.Self(), r.isQuiet()
	comes := func(d demes.DeviceID) bool {
		return !r.isOn(to, d) && !r.roster.IsOut(d) && (isQuiet || r.isHeard(d) || r.writesFrom(d, line))
	}
	begun := r.facts.Lines().Known[to.line]
	for _, quorum := range r.hosts.Quorums() {
		voters := slices.DeleteFunc(slices.Clone(quorum), func(d demes.DeviceID) bool { return begun != nil && d == begun.First && r.isOn(to, d) })
		coming := slices.DeleteFunc(slices.Clone(voters), func(d demes.DeviceID) bool { return !comes(d) })
		isOnlySelf := slices.Equal(coming, []demes.DeviceID{self}) && to.known.Followers > 1
		if isMajority(voters, comes) && !isOnlySelf {
			return coming
		}
	}
	return nil
}

// seesOtherLine reports whether a member's newest letter comes from another line.
func (r *Recovery) seesOtherLine() bool {
	for d, report := range r.mail.reports {
		if report.Line != r.facts.State().Head.Line && !r.roster.IsOut(d) {
			return true
		}
	}
	return false
}
