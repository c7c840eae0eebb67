package mailbox

import "testing"

func TestEachPhaseReadsPostsShowsAndEnds(t *testing.T) {
	const now = 1000 * day
	type change func(*situation)
	wait := func(ms int64) change { return func(s *situation) { s.now += ms } }
	turnOn := func(s *situation) { s.hasRelays = true }
	part := func(s *situation) { s.hasRelays, s.isWithdrawing = true, true }
	propose := func(s *situation) { s.hasPendingRelays = true }
	claim := func(s *situation) { s.reopenClaimedAt = now }
	turnOff := func(s *situation) { s.hasRelays, s.hasBacklog = false, true }
	request := func(s *situation) { s.hasRequests = true }
	restart := func(s *situation) { s.lookedAt = 0 }
	look := func(s *situation) { s.lookedAt = s.now }
	listen := func(s *situation) { s.listensUntil = now + hour }
	refuse := func(s *situation) { s.hasConsent = false }

	// Each script starts from a mailbox that is off and was just read.
	type scripts map[string][]change
	rows := [phaseCount]struct {
		reads readScope
		posts postScope
		shows display
		after scripts
	}{
		phaseUnused: {readsNothing, postsNothing, showsOff, scripts{
			"no consent":           {turnOn, propose, request, restart, refuse},
			"the end of parting":   {part, refuse},
			"a first change":       {propose, func(s *situation) { s.hadRelays = false }},
			"a farewell while off": {request, func(s *situation) { s.isWithdrawing = true }},
		}},
		phaseParting: {readsAll, postsNothing, showsOn, scripts{"a farewell": {part}}},
		phaseOn: {readsAll, postsAll, showsOn, scripts{
			"a settled change":       {propose, turnOn},
			"consent":                {turnOn, refuse, func(s *situation) { s.hasConsent = true }},
			"the timeout of parting": {part, func(s *situation) { s.isWithdrawing = false }},
		}},
		phaseReopening: {readsAll, postsAll, showsOpen, scripts{
			"a pending change": {turnOff, request, propose, wait(reopenTimeout)},
			"a member's claim": {claim, wait(reopenTimeout - 1)},
		}},
		phaseClosing:   {readsAll, postsBacklog, showsClosing, scripts{"turning off": {turnOn, request, turnOff}}},
		phaseAnswering: {readsAll, postsAnswers, showsOff, scripts{"a request": {restart, request}}},
		phaseLooking: {readsBoxes, postsNothing, showsOff, scripts{
			"a start":           {restart},
			"a day":             {wait(lookInterval)},
			"a clock set back":  {wait(-1)},
			"an answer":         {request, listen, func(s *situation) { s.hasRequests = false }},
			"a browser's visit": {look, func(s *situation) { s.alwaysListens = true }},
		}},
		phaseOff: {readsNothing, postsNothing, showsOff, scripts{
			"a look":                   {restart, look, wait(lookInterval - 1)},
			"a connection":             {restart, listen, func(s *situation) { s.isIsolated = false }},
			"the timeout of listening": {listen, wait(hour)},
			"the timeout of a claim":   {claim, wait(reopenTimeout), look},
			"a void change":            {propose, func(s *situation) { s.hasPendingRelays = false }},
			"posting the backlog":      {turnOff, func(s *situation) { s.hasBacklog = false }},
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
			s := situation{now: now, hasConsent: true, hadRelays: true, isIsolated: true, lookedAt: now}
			for _, apply := range script {
				apply(&s)
			}
			if got := s.phase(); got != p {
				t.Errorf("after %s, the phase is %v, want %v", name, got, p)
			}
		}
	}
}
