package cli

import (
	"strings"
	"testing"
)

func TestLinksAreListedAndCancelledFromTheTerminal(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.ann.Found("Ducks")
		s.run("chat", "settings", "--history", "on")
		s.run("invite", "--uses", "3")
		lines := strings.Split(strings.TrimSpace(s.run("chat", "invites")), "\n")
		if len(lines) != 2 || !strings.Contains(lines[1], "Ann") || !strings.Contains(lines[1], "3 people") || !strings.HasSuffix(lines[1], "  shared") {
			t.Fatalf("the list is %q", lines)
		}
		s.run("chat", "invites", "cancel", strings.Fields(lines[1])[0])
		if text := s.run("chat", "invites"); strings.Contains(text, "Ann") {
			t.Errorf("after cancelling, the list is\n%s", text)
		}
	})
}

func TestALinkThatNamesOnlyThisDeviceSaysSo(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		const warning = "This link names only this device"
		chat := s.Group("Ducks", s.ann)
		first := s.run("invite")
		link, _, _ := strings.Cut(first[strings.Index(first, "demes://"):], "\n")
		if !strings.Contains(first, warning) {
			t.Errorf("alone, invite says\n%s", first)
		}
		s.Add("Bo").Enter(link)
		s.rest()
		again := s.run("invite", "--again", link)
		if open, _ := s.ann.Invites(t.Context(), chat); strings.Contains(again, warning) || !strings.Contains(again, "demes://") || len(open) != 1 {
			t.Errorf("with Bo, there are %d links, and invite --again says\n%s", len(open), again)
		}
	})
}

func TestAnInviteSaysIfTheHistoryIsOn(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		const warning = "Guests see this chat's earlier messages"
		s.Group("Ducks", s.ann)
		if got := s.run("invite"); strings.Contains(got, warning) {
			t.Errorf("by default, invite says\n%s", got)
		}
		s.run("chat", "settings", "--history", "on")
		s.rest()
		if got := s.run("invite"); !strings.Contains(got, warning) {
			t.Errorf("with the history, invite says\n%s", got)
		}
	})
}
