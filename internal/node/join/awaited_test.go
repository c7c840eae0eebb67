package join

import (
	"testing"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAnAnswerNamesTheAwaitedMembersAsValues(t *testing.T) {
	answer := &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
	session.Absent{Names: []string{"Ann", "Bo", "Cy"}, Needed: 2}.FillAnswer(answer)
	waits := parseAnswer(answer).waits
	if all := waits.Sentences(); waits.String() != "2 of Ann, Bo, Cy" || len(all) != 1 || all[0].Code != "{n1} of {2}" {
		t.Errorf("%s is %+v", waits, all)
	}
}
