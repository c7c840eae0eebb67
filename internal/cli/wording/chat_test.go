package wording

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func TestAWaitNamesItsWayOut(t *testing.T) {
	ana := demes.PersonView{Account: "a", Name: "Ana"}
	why, lost := &demes.ProblemView{Title: "Wait", Detail: "Start it."}, []string{"abcdefghijkl"}
	chat := demes.ChatView{ID: "mnopqrstuvw", Members: []demes.MemberView{{Account: "a"}}, Joining: []demes.PersonView{ana}}
	for name, tc := range map[string]struct{ got, want string }{
		"a lost voter":     {JoinSummary(demes.JoinView{State: demes.JoinWaiting, Problem: why, AwaitedDevices: lost}), "demes device revoke abcdefgh"},
		"the same by mail": {JoinSummary(demes.JoinView{State: demes.JoinConnecting, Mailed: true, Problem: why, AwaitedDevices: lost}), "demes device revoke abcdefgh"},
		"for the others":   {PendingChanges(chat), "Ana is joining with a new device"},
		"an offered chat":  {JoinSummary(demes.JoinView{State: demes.JoinConnecting, Mailed: true, PrivateWith: &ana}), "Ana has begun a chat with you"},
		"an only admin":    {AdminQuestion(chat), "demes member role -c mnopqrst NAME admin"},
	} {
		if !strings.Contains(tc.got, tc.want) {
			t.Errorf("%s: %q lacks %q", name, tc.got, tc.want)
		}
	}
}

func TestWhoHasToUpdateIsNamedWithAndWithoutAHost(t *testing.T) {
	old := demes.MemberView{Name: "Bo", Council: true, Incompatible: true, Release: demes.ReleaseOlder}
	hosted := demes.ChatView{Phase: demes.PhaseLive, Host: &demes.Peer{}, Members: []demes.MemberView{old}}
	waiting := demes.ChatView{Phase: demes.PhaseLive, Mode: demes.ModeProvisional, Members: hosted.Members, WaitingFor: []string{"Bo"}, WaitingCount: 1}
	for _, got := range []string{Summary(hosted), Summary(waiting), NoHost(waiting)} {
		if !strings.Contains(got, "Bo has to update DeMes") {
			t.Errorf("%q does not say who has to update", got)
		}
	}
	if AwaitsUpdate(hosted) || !AwaitsUpdate(waiting) {
		t.Error("only the chat without a host waits for the update")
	}
}
