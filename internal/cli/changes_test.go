package cli

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/apitest"
)

func TestChangesStandBetweenTheMessages(t *testing.T) {
	node := apitest.NewNode()
	chat, err := node.FoundLive(t.Context(), "Ducks")
	if err != nil {
		t.Fatal(err)
	}
	id, _ := demes.ParseChatID(chat.ID)
	for _, name := range []string{"Bo", "Cy", "Di\x1b[2J"} {
		if _, err = node.SendMessage(t.Context(), id, "quack", nil, ""); err == nil {
			err = node.AddChange(id, demes.ChangeView{ID: name, Kind: demes.ChangeJoined, At: time.Now(), Member: &demes.ChangePerson{Name: name}})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, _ := serve(t, node)
	for command, want := range map[string]string{
		"tail --once":        "quack Bo quack Cy quack Di",
		"tail --once -n 1":   "Cy quack Di",
		"tail --once -n 0":   "",
		"tail --once --json": "",
		"changes":            "Bo Cy Di",
	} {
		text := command1(t, dir, strings.Fields(command), "")
		if strings.HasSuffix(command, "--json") {
			var page demes.PageView
			if err := json.Unmarshal([]byte(text), &page); err != nil || len(page.Messages) != 3 || strings.Contains(text, "joined") {
				t.Errorf("%s prints more than the page of messages: %v\n%s", command, err, text)
			}
			continue
		}
		if got := strings.Join(regexp.MustCompile(`quack|Bo|Cy|Di`).FindAllString(text, -1), " "); got != want || strings.Contains(text, "\x1b") {
			t.Errorf("%s prints %q, want %q:\n%s", command, got, want, text)
		}
	}
}
