package cli

import (
	"strings"
	"testing"
)

func TestClosingAPollFromTheTerminal(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.ann.Found("Ducks")
		s.run("message", "poll", "Which way?", "Almweg", "Ridge")
		s.run("message", "close-poll", "1")
		s.run("message", "close-poll", "1")
		if text := s.run("tail", "--once"); !strings.Contains(text, "closed by ") {
			t.Errorf("tail shows\n%s", text)
		}
		if text := s.run("search", "weg"); !strings.Contains(text, "Almweg") {
			t.Errorf("search shows\n%s", text)
		}
	})
}
