package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestAJoinThatNobodyAnswersGoesOnInTheNode(t *testing.T) {
	longtest.OrRace(t)
	inScene(t, func(t *testing.T, s *scene) {
		bo := s.Add("Bo")
		link := bo.Link(s.Group("Ducks", bo))
		s.rest()
		bo.Stop()
		for range 2 { // the second time too, it tries before it gives up
			began := time.Now()
			said := s.run("join", link)
			if !strings.Contains(said, "Waiting for Bo.") || !strings.Contains(said, "demes chat joins cancel") || !strings.HasSuffix(said, "exit 1\n") || time.Since(began) < 30*time.Second {
				t.Fatalf("after %s, join says\n%s", time.Since(began), said)
			}
		}
		lines := strings.Split(strings.TrimSpace(s.run("chat", "joins")), "\n")
		if len(lines) != 2 || !strings.HasSuffix(lines[1], "waiting for Bo") {
			t.Fatalf("the list is %q", lines)
		}
		s.run("chat", "joins", "cancel", strings.ToLower(strings.Fields(lines[1])[0]))
		if said := s.run("chat", "joins"); strings.Contains(said, "Bo") {
			t.Errorf("after cancelling, the list is\n%s", said)
		}
		time.AfterFunc(10*time.Minute, bo.Start)
		if said := s.run("join", "--wait", link); !strings.HasSuffix(said, "joined\n") {
			t.Errorf("join --wait says\n%s", said)
		}
	})
}
