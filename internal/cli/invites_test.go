package cli

import (
	"strings"
	"testing"
)

func TestLinksAreListedAndCancelledFromTheTerminal(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.ann.Found("Ducks")
		s.run("invite", "--uses", "3", "--history")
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

func TestALinkShownAgainSaysWhoseMessagesItShares(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.Group("Ducks", s.ann)
		for flag, shares := range map[string]bool{"--history": true, "--uses=3": false} {
			first := s.run("invite", flag)
			link, _, _ := strings.Cut(first[strings.Index(first, "demes://"):], "\n")
			if again := s.run("invite", "--again", link); strings.Contains(again, "everybody's earlier messages") != shares {
				t.Errorf("after invite %s, invite --again says\n%s", flag, again)
			}
		}
	})
}

func TestTheListOfLinksSaysThatTheFirstGuestSeesAll(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		const warning = "the first guest sees all"
		s.Group("Alone", s.ann)
		s.Group("Together", s.ann, s.Add("Bo"))
		for title, warns := range map[string]bool{"Alone": true, "Together": false} {
			s.run("invite", "-c", title)
			if list := s.run("chat", "invites", "-c", title); strings.Contains(list, warning) != warns {
				t.Errorf("the links of %s are\n%s", title, list)
			}
		}
	})
}
