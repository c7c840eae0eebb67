package join

import (
	"testing"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAnAnswerNamesTheAwaitedMembersAsValues(t *testing.T) {
	answer := &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
	session.Absent{Names: []string{"Ann", "Bo", "Cy"}, Needed: 2}.FillAnswer(answer)
	check := func(sender, code string) {
		t.Helper()
		waits := parseAnswer(answer).waits
		if all := waits.Sentences(); waits.String() != "2 of Ann, Bo, Cy" || len(all) != 1 || all[0].Code != code {
			t.Errorf("%s: %s is %+v, want the code %q", sender, waits, all, code)
		}
	}
	check("this release", "{n1} of {2}")
	answer.Needed = 1
	check("a list that contradicts the detail", "{1}")
	answer.Awaited, answer.Needed = nil, 0
	check("an earlier release", "{1}")
}
