package cli

import (
	"net"
	"testing"

	"github.com/demes-chat/demes"
)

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
		if got := joinProgress(c.view); got != c.want {
			t.Errorf("%+v: %q, want %q", c.view, got, c.want)
		}
	}
}

func TestJoinSaysWhenNoNodeAnswers(t *testing.T) {
	dir := t.TempDir()
	runNode(t, "--data", dir, "--no-browser")
	silent, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := silent.Addr().String()
	_ = silent.Close()
	want := "! demes: No node answers at " + address + "\n!   Start the other node first, and use the port of its page.\nexit 1\n"
	if said := command1(t, dir, []string{"join", address}, ""); said != want {
		t.Errorf("got %q, want %q", said, want)
	}
}
