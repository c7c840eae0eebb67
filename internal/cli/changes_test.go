package cli

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestChangesStandBetweenTheMessages(t *testing.T) {
	longtest.OrRace(t)
	inScene(t, func(t *testing.T, s *scene) {
		chat := s.ann.Found("Ducks")
		for _, name := range []string{"Bo", "Cy", "Di"} {
			s.Settle(chat, s.ann.Say(chat, "quack"), s.ann)
			s.Add(name).Enter(s.ann.Link(chat))
			s.rest()
		}
		for command, want := range map[string]string{
			"tail --once":        "quack Bo quack Cy quack Di",
			"tail --once -n 1":   "Cy quack Di",
			"tail --once -n 0":   "",
			"tail --once --json": "",
			"chat changes":       "Bo Cy Di",
		} {
			text := s.run(strings.Fields(command)...)
			if strings.HasSuffix(command, "--json") {
				var page demes.PageView
				if err := json.Unmarshal([]byte(text), &page); err != nil || len(page.Messages) != 3 || strings.Contains(text, "joined") {
					t.Errorf("%s prints more than the page of messages: %v\n%s", command, err, text)
				}
				continue
			}
			if got := strings.Join(regexp.MustCompile(`quack|Bo|Cy|Di`).FindAllString(text, -1), " "); got != want {
				t.Errorf("%s prints %q, want %q:\n%s", command, got, want, text)
			}
		}
	})
}
