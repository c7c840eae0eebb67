package mailbox

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// In a chat that was continued, each letter says which side (partition) its sender is on. Package recovery decides
// whether this device moves there (spec/log.md#sides-by-mail).

// sideNews is the part of this device's report that is worth a letter of its own when it changes.
type sideNews struct {
	Line      uint64
	Known     int    // how many continuations it knows
	Followers uint32 // only while another side writes letters
	Day       int64  `json:",omitempty"` // only while this device has to show daily that it still comes
}

// adds reports whether the news is worth a letter after an earlier one.
func (n sideNews) adds(posted sideNews) bool {
	return sideNews{n.Line, n.Known, n.Followers, cmp.Or(n.Day, posted.Day)} != posted
}

// Sides tracks from which lines the members write, and passes their reports to package recovery.
//
// Invariants:
//   - A member's report is that of its newest letter.
//   - After publishSides, package recovery has reports only if the boxes are read to their end.
type Sides struct {
	localLog
	roster *session.Roster
	hosts  *session.Hosts

	recovery *recovery.Recovery

	readers *Readers
	phases  *phases

	stored storedSides

	hasNewSides bool  // a member's report has changed since publishSides
	sidesDay    int64 // the day for which the reports were published; 0: none are
}

// storedSides is the part of Sides that survives a restart.
type storedSides struct {
	LineAt      int64 `json:",omitempty"` // Unix ms when this device entered Line
	ContestedAt int64 `json:",omitempty"` // Unix ms of the last letter from a rival line
}

// recordSide stores the report in a member's letter, which must be that member's newest. A member who is being
// removed brings nobody along.
func (sd *Sides) recordSide(l *letter, r *recipient) {
	if l.GetSide() == nil && r.Side == nil {
		return
	}
	r.Side, sd.hasNewSides = nil, true
	if l.GetSide() == nil || sd.roster.IsOut(l.from) {
		return
	}
	if report, err := sd.recovery.ReadSide(l.from, wire.GetHead(l.GetHave().GetHead()), l.GetSide()); err == nil {
		r.Side = &report
	}
}

// reports returns the reports of the members who have written recently.
func (sd *Sides) reports() map[demes.DeviceID]recovery.Report {
	out := map[demes.DeviceID]recovery.Report{}
	for d, r := range sd.readers.stored.Recipients {
		if r.Side != nil && sd.readers.WroteRecently(d) {
			out[d] = *r.Side
		}
	}
	return out
}

// publishSides passes the members' reports to package recovery if they have changed, or may have expired. They
// count only while the box is read to its end.
func (sd *Sides) publishSides() {
	today := sd.wall() / day
	if !sd.phases.read {
		today = 0
	}
	if len(sd.facts.Lines().Known) == 0 || !sd.hasNewSides && sd.sidesDay == today {
		return
	}
	sd.hasNewSides, sd.sidesDay = false, today
	if sd.phases.read {
		sd.recovery.SetReports(sd.reports())
	} else {
		sd.recovery.SetReports(nil)
	}
}

// HasRival reports whether a member has recently written from another line.
func (sd *Sides) HasRival() bool {
	for d, r := range sd.readers.stored.Recipients {
		isElsewhere := r.Side != nil && r.Side.Line != sd.facts.State().Head.Line
		if isElsewhere && sd.readers.WroteRecently(d) && !sd.roster.IsOut(d) {
			return true
		}
	}
	return false
}

// currentSideNews returns what the other members need to know of this device's side now.
func (sd *Sides) currentSideNews() sideNews {
	known := len(sd.facts.Lines().Known)
	var followers uint32
	var today int64
	if known > 0 && sd.HasRival() {
		followers = sd.recovery.SideForLetter(false).GetFollowers()
	}
	if sd.wall()-sd.stored.ContestedAt < letterTTL && slices.Contains(slices.Concat(sd.hosts.Quorums()...), sd.facts.Self()) {
		today = sd.wall() / day
	}
	return sideNews{Line: sd.facts.State().Head.Line, Known: known, Followers: followers, Day: today}
}

// recordContest records a letter from a line that this device's does not continue. Even an outdated one counts: another
// member may have read it as the newest, and follows it unless the voters show that they still come.
func (sd *Sides) recordContest(l *letter) {
	if l.GetSide() != nil && !sd.facts.Lines().Continues(sd.facts.State().Head.Line, l.GetHave().GetHead().GetLine()) {
		sd.stored.ContestedAt = max(sd.stored.ContestedAt, int64(min(l.GetNumber(), uint64(max(sd.wall(), 0)))))
	}
}

// isReported reports whether the newest letter of some member comes from a line.
func (sd *Sides) isReported(line uint64) bool {
	for _, r := range sd.readers.stored.Recipients {
		if r.Side != nil && r.Side.Line == line {
			return true
		}
	}
	return false
}

// enterLine records that this device has entered another line.
func (sd *Sides) enterLine() {
	sd.stored.LineAt, sd.stored.ContestedAt = sd.wall(), 0
	sd.hasNewSides = true
}

// discardFuture caps the stored times at now.
func (sd *Sides) discardFuture(now int64) {
	sd.stored.LineAt = min(sd.stored.LineAt, now)
	sd.stored.ContestedAt = min(sd.stored.ContestedAt, now)
}

func (sd *Sides) reset() { sd.stored, sd.hasNewSides, sd.sidesDay = storedSides{}, false, 0 }
