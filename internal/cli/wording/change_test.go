package wording

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestAChangeCallsAKeeperAServer(t *testing.T) {
	ann, box := &demes.ChangePerson{Name: "Ann"}, &demes.ChangePerson{Name: "box"}
	for kind, want := range map[demes.ChangeKind]string{
		demes.ChangeKeeperAdded:   "The server box was added. It stores encrypted messages",
		demes.ChangeKeeperRemoved: "Ann removed the server box",
		demes.ChangeRemoved:       "Ann removed box",
	} {
		if got := Change(demes.ChangeView{Kind: kind, By: ann, Member: box}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAServerWithTheDefaultNameIsNotNamed(t *testing.T) {
	change := demes.ChangeView{Kind: demes.ChangeKeeperAdded, Member: &demes.ChangePerson{Name: "server"}}
	if got := Change(change); got != "A server was added. It stores encrypted messages" {
		t.Errorf("the line is %q", got)
	}
}
