package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestCommandsSayWhatWaitsOrIsMissing(t *testing.T) {
	longtest.OrRace(t)
	inScene(t, func(t *testing.T, s *scene) {
		s.says("You share no chat with anybody", "member", "block", "fred")
		bo, cy := s.Add("Bo"), s.Add("Cy")
		s.Group("Ducks", s.ann, bo, cy)
		link := bo.Link(bo.Found("Geese"))
		s.run("chat", "settings", "--disappear", "90m")
		s.says("disappear after 1h30m\n", "chat", "settings")
		time.Sleep(time.Minute)
		bo.Kill()
		cy.Kill()
		time.Sleep(time.Minute)
		s.says(`In "Ducks", this waits for`, "account", "rename", "Anna")
		_, err := s.ann.Join(t.Context(), link, "", "")
		s.must(err)
		s.says("demes chat joins", "status")
		s.says(`"joins":[{`, "status", "--json")
		if got := s.run("member", "remove", "Cy"); strings.Contains(got, "?") || !strings.Contains(got, "is being removed") {
			t.Errorf("without input, remove shows\n%s", got)
		}
	})
}

func TestALinkOfALoopbackNodeWorksOnThisComputer(t *testing.T) {
	longtest.OrRace(t)
	dir := t.TempDir()
	runNode(t, "--data", dir)
	command1(t, dir, []string{"new", "Ducks"}, "")
	if got := command1(t, dir, []string{"invite"}, ""); !strings.Contains(got, "works only on this computer") {
		t.Errorf("invite shows\n%s", got)
	}
}
