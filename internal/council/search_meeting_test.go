package council

import (
	"slices"
	"strings"

	"github.com/demes-chat/demes/internal/wire"
)

// meetingBeats is how many heartbeats a meeting lasts: enough to catch up a new voter.
const meetingBeats = 3

type meetingInput struct {
	guests   string
	profiles [maxDevices]ref // of the guests
}

// meet runs Raft over links, without the mailbox. It returns the guests' profiles at each point at which the meeting
// can break up, and 0 for the other devices.
func (s *search) meet(guests string, profiles [maxDevices]ref) [][maxDevices]ref {
	in := meetingInput{guests: guests}
	for _, name := range []byte(strings.ToUpper(guests)) {
		in.profiles[name-'A'] = profiles[name-'A']
	}
	ends, ok := s.meetingCache[in]
	if !ok {
		ends = s.runMeeting(in)
		s.meetingCache[in] = ends
	}
	return ends
}

type meeting struct {
	meetingInput
	search *search
	all    []*visitor // the first campaigns
	now    int64
	ends   [][maxDevices]ref
}

func (s *search) runMeeting(in meetingInput) [][maxDevices]ref {
	m, names := &meeting{meetingInput: in, search: s, now: 1}, strings.ToUpper(in.guests)
	for _, name := range []byte(names) {
		m.all = append(m.all, &visitor{profile: s.profiles.all[in.profiles[name-'A']], scope: s.scope, name: name, company: names})
	}
	if slices.ContainsFunc(m.all, func(v *visitor) bool { return !v.isMember(s.removes) }) && strings.IndexByte(names, s.removes) >= 0 {
		return nil
	}
	knowsChange := slices.ContainsFunc(m.all, func(v *visitor) bool { return v.knowsChange })
	for _, v := range m.all {
		v.knowsChange = knowsChange
		v.open()
	}
	host := m.all[0]
	if host.group == nil {
		return nil
	}
	host.group.Campaign(at(m.now))
	for range meetingBeats {
		host.persist()
		for m.deliverRound() {
		}
		m.now += wire.FastBeat
		host.group.Tick(at(m.now))
	}
	return m.ends
}

// deliverRound delivers each guest's messages, and reports whether there were any.
func (m *meeting) deliverRound() (delivered bool) {
	for _, from := range m.all {
		sent := from.sent
		from.sent = nil
		for _, message := range sent {
			if i := strings.IndexByte(from.company, message.To[0]); i >= 0 && message.Raft != nil {
				m.deliver(from, m.all[i], message.Raft)
				delivered = true
			}
		}
	}
	return delivered
}

func (m *meeting) deliver(from, to *visitor, message *wire.Raft) {
	comesLate := strings.IndexByte(m.guests, to.name) < 0
	if comesLate && !from.group.IsHost() {
		return
	}
	_, isSnapshot := SnapshotData(message)
	if from.group.IsHost() && (isSnapshot || to.group == nil) {
		to.settle(from.settled)
		to.open()
	}
	if to.group == nil {
		return
	}
	_ = to.group.Step(at(m.now), deviceNamed(from.name), message) // the guard may refuse it
	to.persist()
	from.sendAcks(to)
	to.host()
	var end [maxDevices]ref
	for _, v := range m.all {
		end[v.name-'A'] = m.search.profiles.intern(v.key(), v.profile)
	}
	if !slices.Contains(m.ends, end) {
		m.ends = append(m.ends, end)
	}
}
