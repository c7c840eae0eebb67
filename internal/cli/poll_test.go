package cli

import (
	"strings"
	"testing"
)

func TestAPollFromTheTerminal(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.ann.Found("Ducks")
		s.run("message", "poll", "Three tickets", "opera", "cinema", "--places", "3")
		s.run("message", "vote", "1", "2")
		if text := s.run("tail", "--once"); !strings.Contains(text, "1 opera (0 of 3)") || !strings.Contains(text, "2 cinema (1 of 3): ") {
			t.Errorf("tail shows\n%s", text)
		}
		s.run("message", "vote", "1", "cinema", "--back")
		if text := s.run("tail", "--once"); !strings.Contains(text, "2 cinema (0 of 3)") {
			t.Errorf("tail shows\n%s", text)
		}
		if text := s.run("search", "tick"); !strings.Contains(text, "Three tickets") {
			t.Errorf("search shows\n%s", text)
		}
	})
}
