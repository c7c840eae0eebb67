package mailbox

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/recovery"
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
	n.Day = cmp.Or(n.Day, posted.Day)
	return n != posted
}

// recordSide stores the report in a member's letter, which must be that member's newest. A member who is being
// removed brings nobody along.
func (m *Mailbox) recordSide(l *letter, r *recipient) {
	if l.GetSide() == nil && r.Side == nil {
		return
	}
	r.Side, m.inbox.hasNewSides = nil, true
	if l.GetSide() == nil || m.roster.IsOut(l.from) {
		return
	}
	if report, err := m.recovery.ReadSide(l.from, wire.GetHead(l.GetHave().GetHead()), l.GetSide()); err == nil {
		r.Side = &report
	}
}

// reports returns the reports of the members who have written recently.
func (m *Mailbox) reports() map[demes.DeviceID]recovery.Report {
	out := map[demes.DeviceID]recovery.Report{}
	for d, r := range m.stored.Recipients {
		if r.Side != nil && m.WroteRecently(d) {
			out[d] = *r.Side
		}
	}
	return out
}

// publishSides passes the members' reports to package recovery if they have changed, or may have expired. They
// count only while the box is read to its end.
func (m *Mailbox) publishSides() {
	in, today := &m.inbox, m.wall()/day
	if !m.read {
		today = 0
	}
	if len(m.facts.Lines().Known) == 0 || !in.hasNewSides && in.sidesDay == today {
		return
	}
	in.hasNewSides, in.sidesDay = false, today
	if m.read {
		m.recovery.SetReports(m.reports())
	} else {
		m.recovery.SetReports(nil)
	}
}

// HasRival reports whether a member has recently written from another line.
func (m *Mailbox) HasRival() bool {
	for d, r := range m.stored.Recipients {
		isElsewhere := r.Side != nil && r.Side.Line != m.facts.State().Head.Line
		if isElsewhere && m.WroteRecently(d) && !m.roster.IsOut(d) {
			return true
		}
	}
	return false
}

// currentSideNews returns what the other members need to know of this device's side now.
func (m *Mailbox) currentSideNews() sideNews {
	news := sideNews{Line: m.facts.State().Head.Line, Known: len(m.facts.Lines().Known)}
	if news.Known > 0 && m.HasRival() {
		news.Followers = m.recovery.SideForLetter(false).GetFollowers()
	}
	if m.wall()-m.stored.ContestedAt < letterTTL && slices.Contains(slices.Concat(m.hosts.Quorums()...), m.facts.Self()) {
		news.Day = m.wall() / day
	}
	return news
}

// recordContest records a letter from a line that this device's does not continue. Even an outdated one counts: another
// member may have read it as the newest, and follows it unless the voters show that they still come.
func (m *Mailbox) recordContest(l *letter) {
	if l.GetSide() != nil && !m.facts.Lines().Continues(m.facts.State().Head.Line, l.GetHave().GetHead().GetLine()) {
		m.stored.ContestedAt = max(m.stored.ContestedAt, int64(min(l.GetNumber(), uint64(max(m.wall(), 0)))))
	}
}

// isReported reports whether the newest letter of some member comes from a line.
func (m *Mailbox) isReported(line uint64) bool {
	for _, r := range m.stored.Recipients {
		if r.Side != nil && r.Side.Line == line {
			return true
		}
	}
	return false
}

// followLine adjusts the records of what the box and the members have, after this device has entered another line.
// Beyond the entries that both lines share, they describe the wrong one.
func (m *Mailbox) followLine() {
	k, line := &m.stored, m.facts.State().Head.Line
	if k.Line == line {
		return
	}
	shared := max(m.facts.Lines().SharedUpTo(k.Line, line)+1, m.facts.Log().First()) - 1
	k.Line = line
	m.unmarkOrder(shared)
	m.inbox.order, m.inbox.hasNewSides = 0, true
	k.LineAt, k.ContestedAt = m.wall(), 0
	k.Asked = nil // members answer only requests from their own line
	for _, r := range k.Recipients {
		r.Index = min(r.Index, shared)
		if r.Side != nil && r.Side.Line == line {
			r.Index = r.Side.Index
			m.inbox.order = max(m.inbox.order, r.Side.Index) // its letters may be behind the cursor
		}
	}
}

// postingBox returns the box that gets the letters meant for the box at position at. That is an earlier one if the
// secret was renewed in a line that this device has left, because the members here may not know it.
func (k *storedState) postingBox(at int) *box {
	for at > 0 && k.Boxes[at].Unsettled && slices.Equal(k.Boxes[at].Relays, k.Boxes[at-1].Relays) {
		at--
	}
	return k.Boxes[at]
}
