package cli

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/apitest"
)

func TestBlockingAndDeletingFromTheTerminal(t *testing.T) {
	node := apitest.NewNode()
	if _, err := node.FoundLive(t.Context(), "Ducks"); err != nil {
		t.Fatal(err)
	}
	dir, _ := serve(t, node)
	command1(t, dir, []string{"block", demes.AccountID{7}.String()}, "")
	if list := command1(t, dir, []string{"block"}, ""); !strings.Contains(list, "Bo") {
		t.Errorf("the list of blocked people is\n%s", list)
	}
	if command1(t, dir, []string{"unblock", "bo"}, ""); len(node.Blocked(t.Context())) > 0 {
		t.Error("Bo is still blocked")
	}
	for _, answer := range []string{"n\n", "y\n"} {
		command1(t, dir, []string{"delete-chat"}, answer)
		if chats, _ := node.Chats(t.Context()); (len(chats) == 0) != (answer == "y\n") {
			t.Errorf("after the answer %q there are %d chats", answer, len(chats))
		}
	}
}
