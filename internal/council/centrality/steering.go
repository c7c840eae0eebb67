package centrality

// Hysteresis for moving the host. With eight members, the best member by raw measurements changes thousands of
// times a day. With these rules the host moves about once, and delays grow by less than 1 % (see day_test.go).
const (
	// WindowMs is the interval between two counted comparisons of the members with the host.
	WindowMs = 10_000
	// WindowsToHandOver is how many consecutive comparisons a member has to win.
	WindowsToHandOver = 6
	// MinHandoverGapMs is the minimum time between two handovers. If the measurements have changed again, MinChangeGapMs
	// applies instead.
	MinHandoverGapMs = 60_000
	MinChangeGapMs   = 10_000
	// SurveyMs is how long a survey may take. Measuring takes about a second; the rest
	// is for members that were suspended for a while.
	SurveyMs = 30_000
	// windowLapseMs is the gap after which two comparisons are no longer consecutive.
	windowLapseMs = 3 * WindowMs

	// A member is better if messages then arrive sooner by a tenth and by 5 ms, on the
	// two hops from an author through the host to a member.
	handoverGainShare = 0.10
	handoverGainMs    = 5.0
	deliveryHops      = 2
)

// Advice is the action that a Steering recommends to the host.
type Advice int

const (
	// Stay is nearly always the advice.
	Stay Advice = iota
	// Survey means: have all connections measured again, and call Surveyed when all members have reported. It is
	// advised when a change makes another member seem better. Members detect a change at different times, and a
	// ranking that mixes old and new measurements often names the wrong member.
	Survey
	// HandOver means: hand over.
	HandOver
)

// Steering decides when the host (Raft leader) should transfer the leadership to a member with lower latencies to
// the others. The zero value is ready to use, for one host or for several in turn.
//
// Use a clock that does not jump. After a jump back, all waits start again.
type Steering struct {
	host ID
	// streaks maps each member that was better than the host in the last comparison to its number of consecutive wins.
	// It has at most MaxMembers entries.
	streaks      map[ID]int
	lastWindow   instant
	lastHandover instant
	rivals       bool    // a member was better than the host in the last call to Advise
	changed      bool    // Changed was called since the last survey
	survey       instant // when the survey in progress was advised
	surveyed     bool    // a survey is complete
	advised      bool    // the last move was advised here, at lastHandover
}

// Changed records that the latencies between members may have changed, as after a start, a join or a reconnect.
// The Advise method may then recommend a new leader after a single remeasurement, instead of waiting for a lasting
// trend.
func (s *Steering) Changed() { s.changed = true }

// Surveyed records that the latencies of all connections have been remeasured. The next call to Advise may then
// recommend a new leader at once, so its ranking must be based only on the new measurements.
func (s *Steering) Surveyed() { s.surveyed = true }

// Moved records the time of a leadership transfer, so that Advise does not recommend another too soon. Call it for
// transfers that Advise did not recommend.
func (s *Steering) Moved(nowMs int64) {
	s.lastHandover.set(nowMs)
	s.advised = false
	s.endSurvey()
}

func (s *Steering) endSurvey() { s.survey, s.surveyed = instant{}, false }

// NextCheckIn returns the delay in ms until the caller should call Advise again to reconsider the choice of
// leader. The timer is needed only while HasRivals is true.
func (s *Steering) NextCheckIn(nowMs int64) int64 {
	if age, moved := s.lastHandover.age(nowMs); moved && age < MinChangeGapMs {
		return MinChangeGapMs - age
	}
	return WindowMs
}

// HasRivals reports whether some member would be a faster leader than the current one, or would have been at the
// last periodic check. If not, Advise need not be called until the latencies change.
func (s *Steering) HasRivals() bool { return s.rivals || len(s.streaks) > 0 }

// Advise recommends one of three actions to the current Raft leader (host): stay leader, have all latencies
// remeasured, or transfer the leadership to the returned member. The succession list ranks the members that are
// able to lead, best first.
//
// Call it when the ranking changes, after the Changed and Surveyed methods, and at the time given by NextCheckIn;
// extra calls are harmless. If a recommended transfer has not happened after MinChangeGapMs, Advise treats it as
// failed and decides afresh.
func (s *Steering) Advise(nowMs int64, host ID, succession []Rank) (to ID, advice Advice) {
	if host != s.host {
		s.host, s.streaks, s.lastWindow = host, nil, instant{}
		s.endSurvey()
	}
	better := betterThan(host, succession)
	s.rivals = len(better) > 0
	if len(succession) == 0 {
		s.streaks = nil
		return ID{}, Stay
	}
	s.updateStreaks(nowMs, better)
	first := succession[0].ID
	advice = s.decide(nowMs, better[first], s.streaks[first] >= WindowsToHandOver)
	switch advice {
	case Survey:
		s.changed = false
		s.survey.set(nowMs)
	case HandOver:
		s.streaks, s.changed = nil, false
		s.Moved(nowMs)
		s.advised = true
		return first, HandOver
	}
	return ID{}, advice
}

// decide advises the Raft leader to stay, to have all latencies remeasured (Survey), or to transfer the leadership
// (Move). A better rival leads to a survey if latencies have just changed, and to a move if the survey confirms it
// or if it lasts. It advises staying during a survey and in the cooldown after a move, and ends a finished survey.
//   - rivalBetter: another member would be a faster leader right now.
//   - betterForLong: that member has been faster for WindowsToHandOver checks in a row.
func (s *Steering) decide(nowMs int64, rivalBetter, betterForLong bool) Advice {
	sinceHandover, moved := s.lastHandover.age(nowMs)
	if moved && sinceHandover < MinChangeGapMs {
		return Stay
	}
	s.changed = s.changed || s.advised
	s.advised = false
	if s.surveyed {
		s.endSurvey()
		s.changed = false // the reports of the survey were the change
		if rivalBetter {
			return HandOver
		}
	}
	if age, underWay := s.survey.age(nowMs); underWay && age < SurveyMs {
		return Stay
	}
	s.endSurvey()
	switch {
	case !rivalBetter:
		s.changed = false
		return Stay
	case s.changed:
		return Survey
	case betterForLong && (!moved || sinceHandover >= MinHandoverGapMs):
		return HandOver
	}
	return Stay
}

// updateStreaks tracks how many checks in a row each member has beaten the current leader on latency. fasterNow
// holds the members that beat it in this check.
func (s *Steering) updateStreaks(nowMs int64, fasterNow map[ID]bool) {
	// Count at most one check per WindowMs.
	age, ok := s.lastWindow.age(nowMs)
	if ok && age < WindowMs {
		return
	}
	if !ok || age >= windowLapseMs {
		s.streaks = nil
	}
	s.lastWindow.set(nowMs)
	// Streaks are per member, so that two candidates that alternate in first place do not reset each other's count.
	rows := make(map[ID]int, len(fasterNow))
	for id := range fasterNow {
		rows[id] = s.streaks[id] + 1
	}
	s.streaks = rows
}

// betterThan returns the members that would be clearly faster leaders than host, according to their scores in
// succession. If host has no score, it returns all members.
func betterThan(host ID, succession []Rank) map[ID]bool {
	better := make(map[ID]bool)
	hostRank, ranked := find(succession, host)
	for _, rank := range succession {
		if rank.ID != host && (!ranked || rank.Beats(hostRank)) {
			better[rank.ID] = true
		}
	}
	return better
}

func find(succession []Rank, id ID) (Rank, bool) {
	for _, rank := range succession {
		if rank.ID == id {
			return rank, true
		}
	}
	return Rank{}, false
}

// Beats reports whether the member with rank r would be a clearly better leader than the member with rank host.
// The member that reaches more peers wins. If they reach equally many, r's latency must be lower by both a
// relative and an absolute margin (handoverGainShare and handoverGainMs).
func (r Rank) Beats(host Rank) bool {
	if r.Reachable != host.Reachable || r.Reachable == 0 {
		return r.Reachable > host.Reachable
	}
	gainMs := deliveryHops * (host.ScoreMs - r.ScoreMs) / float64(r.Reachable)
	return gainMs >= handoverGainMs && r.ScoreMs <= (1-handoverGainShare)*host.ScoreMs
}

// instant is an optional timestamp in ms.
type instant struct {
	ms    int64
	isSet bool
}

func (t *instant) set(nowMs int64) { *t = instant{nowMs, true} }

// age returns the ms elapsed since t, and false if t is not set. If the clock has jumped back before t, it resets
// t to nowMs.
func (t *instant) age(nowMs int64) (int64, bool) {
	if t.isSet && nowMs < t.ms {
		t.ms = nowMs
	}
	return nowMs - t.ms, t.isSet
}
