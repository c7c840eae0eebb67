package cli

import (
	"strings"
	"testing"
)

func TestAMiniAppFromTheTerminal(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.ann.Found("Ducks")
		s.run("app", "send", "checklist", "For", "Saturday")
		s.run("app", "update", "1", `{"add":"Milk"}`, "--summary", "0/1")
		for _, c := range []struct {
			args []string
			want string
		}{
			{[]string{"tail", "--once"}, "[Checklist 0/1] For Saturday"},
			{[]string{"app"}, "Checklist"},
			{[]string{"app", "updates", "1"}, `{"add":"Milk"}`},
		} {
			if text := s.run(c.args...); !strings.Contains(text, c.want) {
				t.Errorf("%s shows\n%s", c.args, text)
			}
		}
	})
}
