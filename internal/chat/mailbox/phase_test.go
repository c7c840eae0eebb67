package mailbox

import "testing"

func TestEachPhaseReadsPostsShowsAndEnds(t *testing.T) {
	const now = 1000 * day
	type change func(*situation)
	wait := func(ms int64) change { return func(s *situation) { s.now += ms } }
	turnOn := func(s *situation) { s.hasRelays = true }
	part := func(s *situation) { s.hasRelays, s.isWithdrawing = true, true }
	turnOff := func(s *situation) { s.hasRelays, s.hasBacklog, s.drainsUntil = false, true, s.now+letterTTL }
	post := func(s *situation) { s.hasBacklog = false }
	drain := func(s *situation) { s.drainsUntil = 0 }
	request := func(s *situation) { s.hasRequests = true }
	refuse := func(s *situation) { s.hasConsent = false }

	// Each script starts from a mailbox that was just turned off, and read to its end.
	type scripts map[string][]change
	rows := [phaseCount]struct {
		reads readScope
		posts postScope
		shows display
		after scripts
	}{
		phaseUnused: {readsNothing, postsNothing, showsOff, scripts{
			"no consent":           {turnOn, request, refuse},
			"the end of parting":   {part, refuse},
			"no mailbox ever":      {func(s *situation) { s.hadRelays = false }},
			"a farewell while off": {request, func(s *situation) { s.isWithdrawing = true }},
		}},
		phaseParting: {readsAll, postsNothing, showsOn, scripts{"a farewell": {part}}},
		phaseOn: {readsAll, postsAll, showsOn, scripts{
			"a settled change":       {turnOn},
			"consent":                {turnOn, refuse, func(s *situation) { s.hasConsent = true }},
			"the timeout of parting": {part, func(s *situation) { s.isWithdrawing = false }},
		}},
		phaseClosing:   {readsAll, postsBacklog, showsClosing, scripts{"turning off": {turnOn, request, turnOff}}},
		phaseAnswering: {readsAll, postsAnswers, showsOff, scripts{"a request": {request, wait(letterTTL - 1)}}},
		phaseDraining: {readsBoxes, postsNothing, showsOff, scripts{
			"posting the backlog": {turnOff, post, wait(letterTTL - 1)},
			"a member's pointer":  {func(s *situation) { s.hasLead = true }},
		}},
		phaseOff: {readsNothing, postsNothing, showsOff, scripts{
			"the last read":            {turnOff, post, drain},
			"a year":                   {wait(365 * day)},
			"a clock set back":         {wait(-1)},
			"the timeout of the read":  {turnOff, post, wait(letterTTL)},
			"the timeout of an answer": {request, wait(letterTTL)},
		}},
	}
	for p := range phaseCount {
		want := rows[p]
		if len(want.after) == 0 {
			t.Errorf("no script reaches %v", p)
		}
		if p.reads() != want.reads || p.posts() != want.posts || p.shows() != want.shows {
			t.Errorf("%v reads, posts and shows %d %d %d, want %d %d %d",
				p, p.reads(), p.posts(), p.shows(), want.reads, want.posts, want.shows)
		}
		for name, script := range want.after {
			s := situation{now: now, hasConsent: true, hadRelays: true, offSince: now}
			for _, apply := range script {
				apply(&s)
			}
			if got := s.phase(); got != p {
				t.Errorf("after %s, the phase is %v, want %v", name, got, p)
			}
		}
	}
}
