package centrality_test

import (
	"math/rand/v2"
	"testing"

	"github.com/demes-chat/demes/internal/council/centrality"
)

// ranked returns a succession of members that each reach two others. So their scores
// are sums over two hops, which are the delivery times that Steering compares.
func ranked(numbersAndScores ...float64) []centrality.Rank {
	var ranks []centrality.Rank
	for i := 0; i < len(numbersAndScores); i += 2 {
		ranks = append(ranks, centrality.Rank{ID: id(int(numbersAndScores[i])), ScoreMs: numbersAndScores[i+1], Reachable: 2})
	}
	return ranks
}

const window = centrality.WindowMs

// advise reports whether to move now. A survey is complete at once.
func advise(s *centrality.Steering, nowMs int64, host centrality.ID, succession []centrality.Rank) (to centrality.ID, handover bool) {
	to, advice := s.Advise(nowMs, host, succession)
	if advice == centrality.Survey {
		s.Surveyed()
		to, advice = s.Advise(nowMs, host, succession)
	}
	return to, advice == centrality.HandOver
}

func TestHostMovesAfterSixBetterWindows(t *testing.T) {
	tests := []struct {
		name       string
		succession []centrality.Rank
		handover   bool
	}{
		{"the host is first", ranked(0, 50, 1, 60), false},
		{"better by 10 % and 5 ms", ranked(1, 54, 0, 60), true},
		{"better by 10 % but not by 5 ms", ranked(1, 20, 0, 24.9), false},
		{"better by 5 ms but not by 10 %", ranked(1, 91, 0, 100), false},
		{"better by exactly 5 ms", ranked(1, 20, 0, 25), true},
		{"equal", ranked(1, 60, 0, 60), false},
		{"the host cannot be ranked", ranked(1, 60), true},
		{"nobody to move to", nil, false},
		{"only the host", ranked(0, 60), false},
		{"reaches more, though slower", []centrality.Rank{
			{ID: id(1), ScoreMs: 500, Reachable: 3}, {ID: id(0), ScoreMs: 10, Reachable: 2}}, true},
		{"nobody reaches anybody", []centrality.Rank{{ID: id(1)}, {ID: id(0)}}, false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var s centrality.Steering
			for i := range int64(5) {
				if to, handover := advise(&s, i*window, id(0), test.succession); handover {
					t.Fatalf("window %d: moved to %d, want none before the sixth", i+1, number(to))
				}
			}
			to, handover := advise(&s, 5*window, id(0), test.succession)
			if handover != test.handover || (handover && to != id(1)) {
				t.Errorf("sixth window: got %d, %v; want %v", number(to), handover, test.handover)
			}
		})
	}
}

func TestOneWorseWindowBeginsTheRowAnew(t *testing.T) {
	better, worse := ranked(1, 50, 0, 60), ranked(1, 58, 0, 60)
	var s centrality.Steering
	for i := range int64(11) {
		succession := better
		if i == 5 {
			succession = worse
		}
		if _, handover := advise(&s, i*window, id(0), succession); handover {
			t.Fatalf("moved in window %d, want in window 12", i+1)
		}
	}
	if _, handover := advise(&s, 11*window, id(0), better); !handover {
		t.Error("window 12: got no move, want one")
	}
}

func TestCallsWithinAWindowCountOnce(t *testing.T) {
	var s centrality.Steering
	for now := int64(0); now < 5*window; now += 100 {
		if _, handover := advise(&s, now, id(0), ranked(1, 50, 0, 60)); handover {
			t.Fatalf("moved after %d ms, want after %d", now, 5*window)
		}
	}
	if _, handover := advise(&s, 5*window, id(0), ranked(1, 50, 0, 60)); !handover {
		t.Error("got no move after six windows")
	}
}

func TestWindowsThatLieFarApartAreNoRow(t *testing.T) {
	var s centrality.Steering
	for i := range int64(20) {
		if _, handover := advise(&s, i*3*window, id(0), ranked(1, 50, 0, 60)); handover {
			t.Fatalf("moved in comparison %d, though each is 30 s after the last", i+1)
		}
	}
}

func TestRivalsThatTakeTurnsDoNotHoldEachOtherBack(t *testing.T) {
	var s centrality.Steering
	for i := range int64(6) {
		succession := ranked(1, 50, 2, 51, 0, 60)
		if i%2 == 1 {
			succession = ranked(2, 50, 1, 51, 0, 60)
		}
		to, handover := advise(&s, i*window, id(0), succession)
		if handover != (i == 5) || (handover && to != id(2)) {
			t.Fatalf("window %d: got %d, %v; want a move to 2 in the sixth", i+1, number(to), handover)
		}
	}
}

func TestLuckyNewcomerAtTheTopMustWait(t *testing.T) {
	var s centrality.Steering
	for i := range int64(5) {
		advise(&s, i*window, id(0), ranked(1, 50, 2, 58, 0, 60))
	}
	if to, handover := advise(&s, 5*window, id(0), ranked(2, 40, 1, 50, 0, 60)); handover {
		t.Fatalf("moved to %d, which was better only once", number(to))
	}
	if to, handover := advise(&s, 6*window, id(0), ranked(1, 50, 2, 58, 0, 60)); !handover || to != id(1) {
		t.Errorf("got %d, %v; want 1, which was better seven times", number(to), handover)
	}
}

func TestChangeSkipsTheWindowsButNotTheMargin(t *testing.T) {
	var s centrality.Steering
	s.Changed()
	if _, handover := advise(&s, 0, id(0), ranked(1, 58, 0, 60)); handover {
		t.Error("moved for less than the margin")
	}
	if _, handover := advise(&s, 100, id(0), ranked(1, 50, 0, 60)); handover {
		t.Error("moved by a change that was over")
	}
	s.Changed()
	if to, handover := advise(&s, 200, id(0), ranked(1, 50, 0, 60)); !handover || to != id(1) {
		t.Errorf("got %d, %v; want a move to 1 at once", number(to), handover)
	}
}

// TestMixedMeasurementsMoveNobody lets the pairs notice a change one after the other.
// Each time another member is first, and only the last one is the best.
func TestMixedMeasurementsMoveNobody(t *testing.T) {
	var s centrality.Steering
	s.Changed()
	if _, advice := s.Advise(0, id(0), ranked(1, 3, 2, 4, 0, 90)); advice != centrality.Survey {
		t.Fatalf("got advice %d, want a survey", advice)
	}
	for now := int64(100); now < centrality.SurveyMs; now += 100 {
		s.Changed() // the survey's reports are changes, too
		if to, advice := s.Advise(now, id(0), ranked(float64(1+now/100%2), 3, 0, 90)); advice != centrality.Stay {
			t.Fatalf("after %d ms of the survey: got advice %d to %d, want to stay", now, advice, number(to))
		}
	}
	s.Surveyed()
	if to, advice := s.Advise(centrality.SurveyMs-1, id(0), ranked(2, 50, 1, 60, 0, 90)); advice != centrality.HandOver || to != id(2) {
		t.Errorf("after the survey: got advice %d to %d, want a move to 2", advice, number(to))
	}
}

func TestSurveyThatClearsTheHostEndsTheMatter(t *testing.T) {
	var s centrality.Steering
	s.Changed()
	s.Advise(0, id(0), ranked(1, 3, 0, 90))
	s.Changed()
	s.Surveyed()
	for now := int64(1000); now < 5*window; now += 1000 {
		if to, advice := s.Advise(now, id(0), ranked(0, 80, 1, 90)); advice != centrality.Stay {
			t.Fatalf("at %d ms: got advice %d to %d, want to stay", now, advice, number(to))
		}
	}
}

// TestSurveyWithoutAnEndLeavesTheRow has a pair that never reports. A member that is
// better for long becomes host all the same.
func TestSurveyWithoutAnEndLeavesTheRow(t *testing.T) {
	var s centrality.Steering
	s.Changed()
	for now := int64(0); now < 5*window; now += window {
		if _, advice := s.Advise(now, id(0), ranked(1, 50, 0, 60)); advice == centrality.HandOver {
			t.Fatalf("moved after %d ms without a survey's end", now)
		}
	}
	if to, advice := s.Advise(5*window, id(0), ranked(1, 50, 0, 60)); advice != centrality.HandOver || to != id(1) {
		t.Errorf("after six windows: got advice %d to %d, want a move to 1", advice, number(to))
	}
}

func TestAtMostOneMoveAMinuteWithoutAChange(t *testing.T) {
	var s centrality.Steering
	s.Moved(1000)
	for now := int64(1000); now < 61_000; now += window {
		if _, handover := advise(&s, now, id(0), ranked(1, 50, 0, 60)); handover {
			t.Fatalf("moved %d ms after the last move", now-1000)
		}
	}
	if _, handover := advise(&s, 61_000, id(0), ranked(1, 50, 0, 60)); !handover {
		t.Error("got no move a minute after the last")
	}
}

// TestAtMostOneMoveInTenSecondsWhateverChanges is promise L4.
func TestAtMostOneMoveInTenSecondsWhateverChanges(t *testing.T) {
	random := rand.New(rand.NewPCG(4, 4))
	var s centrality.Steering
	host, movedAt, moves := id(0), int64(-centrality.MinChangeGapMs), 0
	for now := int64(0); now < 3_600_000; now += 1 + random.Int64N(2000) {
		s.Changed()
		first, second := float64(random.IntN(4)), float64(random.IntN(4))
		if first == second {
			continue
		}
		to, handover := advise(&s, now, host, ranked(first, 10, second, 100))
		if !handover {
			continue
		}
		if now-movedAt < centrality.MinChangeGapMs {
			t.Fatalf("at %d ms: moved %d ms after the last move", now, now-movedAt)
		}
		host, movedAt = to, now
		moves++
	}
	if moves < 100 {
		t.Errorf("got %d moves in an hour of changes, or this test shows nothing", moves)
	}
}

func TestHandoverThatFailedIsTriedAgain(t *testing.T) {
	var s centrality.Steering
	s.Changed()
	if _, handover := advise(&s, 0, id(0), ranked(1, 50, 0, 60)); !handover {
		t.Fatal("got no move")
	}
	if _, handover := advise(&s, 9_999, id(0), ranked(1, 50, 0, 60)); handover {
		t.Error("moved again within ten seconds")
	}
	if _, handover := advise(&s, 10_000, id(0), ranked(1, 50, 0, 60)); !handover {
		t.Error("the host has not moved for ten seconds, and it is not tried again")
	}
}

func TestNewHostStartsItsOwnRow(t *testing.T) {
	var s centrality.Steering
	for i := range int64(5) {
		advise(&s, i*window, id(0), ranked(2, 50, 0, 60, 1, 60))
	}
	for i := int64(5); i < 10; i++ {
		if _, handover := advise(&s, i*window, id(1), ranked(2, 50, 0, 60, 1, 60)); handover {
			t.Fatalf("window %d: moved by the row against the former host", i+1)
		}
	}
	if to, handover := advise(&s, 10*window, id(1), ranked(2, 50, 0, 60, 1, 60)); !handover || to != id(2) {
		t.Errorf("got %d, %v; want a move to 2", number(to), handover)
	}
}

func TestWithoutRivalsThereIsNothingToCompare(t *testing.T) {
	var s centrality.Steering
	for _, step := range []struct {
		now    int64
		score  float64 // of the host; the other one has 50
		rivals bool
	}{
		{0, 50, false},
		{window / 2, 90, true}, // too early to count, but the next comparison will
		{window, 90, true},
		{window + 1, 50, true}, // the row ends only with a comparison
		{2 * window, 50, false},
	} {
		s.Advise(step.now, id(0), ranked(1, 50, 0, step.score))
		if got := s.HasRivals(); got != step.rivals {
			t.Errorf("after %d ms, with a score of %v: rivals %v", step.now, step.score, got)
		}
	}
}

func TestClockThatJumpsBackDoesNotStopSteering(t *testing.T) {
	var s centrality.Steering
	advise(&s, 1_000_000, id(0), ranked(1, 50, 0, 60))
	s.Moved(1_000_000)
	for now := int64(0); now <= 60_000; now += window {
		_, handover := advise(&s, now, id(0), ranked(1, 50, 0, 60))
		if handover != (now == 60_000) {
			t.Fatalf("at %d ms: got %v, want a move after one minute", now, handover)
		}
	}
}
