package wording

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func TestPollLinesSayWhoIsNext(t *testing.T) {
	got := pollLines(&demes.PollView{
		Limit: 1, People: []demes.PersonView{{Account: "a", Name: "Ann"}, {Account: "b", Name: "Bo"}, {Account: "c", Name: "Cem"}},
		Options: []demes.PollOptionView{{Text: "salad", By: []string{"a"}, Late: []string{"b"}, Pending: []string{"c"}}},
	})
	if want := "\n  1 salad (1 of 1): Ann; next in line: Bo [Cem …]"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestJoinProgressSaysWhatAJoinWaitsFor(t *testing.T) {
	away := &demes.ProblemView{Title: "Nobody has answered yet", Detail: "Still trying."}
	for _, c := range []struct {
		view demes.JoinView
		want string
	}{
		{demes.JoinView{State: demes.JoinConnecting}, "connecting"},
		{demes.JoinView{State: demes.JoinConnecting, Problem: away}, "Nobody has answered yet: Still trying."},
		{demes.JoinView{State: demes.JoinKnocking, Code: "123456"}, "waiting for a member to let you in; both of you must see the code 123456"},
		{demes.JoinView{State: demes.JoinWaiting, Waits: "Ann\nand Bo"}, "accepted; waiting for Ann and Bo"},
		{demes.JoinView{State: demes.JoinJoined, Waits: "Ann"}, "joined"},
		{demes.JoinView{State: demes.JoinFailed, Problem: away}, ""},
	} {
		if got := JoinProgress(c.view); got != c.want {
			t.Errorf("%+v: %q, want %q", c.view, got, c.want)
		}
	}
}

func TestOnlyARelaysWordLetsTheUserCloseDeMes(t *testing.T) {
	chat := demes.ChatView{Me: "a", Members: make([]demes.MemberView, 3)}
	for i, name := range []string{"Ann", "Bo", "Bo"} {
		chat.Members[i].Device, chat.Members[i].Account, chat.Members[i].Name = "abc"[i:i+1], name, name
	}
	for cause, want := range map[demes.StatusCause]string{
		demes.StatusMailed:  "Waiting for Bo. You can close DeMes",
		demes.StatusPosting: "Not sent yet. Keep DeMes open",
		demes.StatusRemoved: RemovalSign,
		"":                  "",
	} {
		chat.Status = &demes.StatusView{Cause: cause, CanClose: cause == demes.StatusMailed}
		if got := Status(chat); got != want {
			t.Errorf("the sign is %q, want %q", got, want)
		}
	}
	for _, cause := range []demes.StatusCause{demes.StatusMailed, demes.StatusStored, demes.StatusInvited} {
		chat.Status = &demes.StatusView{Cause: cause}
		if got := Status(chat); strings.Contains(got, "close") {
			t.Errorf("something is still on this device, and the sign is %q", got)
		}
	}
}

func TestAnUnreadableMessageIsNotShownAsEmpty(t *testing.T) {
	m := demes.MessageView{State: demes.StateSettled, Problem: &demes.ProblemView{Code: demes.CodeBadInput, Title: "This message cannot be read"}}
	if got, want := Text(m), "(This message cannot be read)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
