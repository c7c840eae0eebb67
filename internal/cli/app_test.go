package cli

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/api/apitest"
)

func TestAMiniAppFromTheTerminal(t *testing.T) {
	node := apitest.NewNode()
	if _, err := node.FoundLive(t.Context(), "Ducks"); err != nil {
		t.Fatal(err)
	}
	dir, _ := serve(t, node)
	command1(t, dir, []string{"app", "send", "checklist", "For", "Saturday"}, "")
	command1(t, dir, []string{"app", "update", "1", `{"add":"Milk"}`, "--summary", "0/1"}, "")
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"tail", "--once"}, "[Checklist 0/1] For Saturday"},
		{[]string{"app"}, "Checklist"},
		{[]string{"app", "updates", "1"}, `{"add":"Milk"}`},
	} {
		if text := command1(t, dir, c.args, ""); !strings.Contains(text, c.want) {
			t.Errorf("%s shows\n%s", c.args, text)
		}
	}
}
