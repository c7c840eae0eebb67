package cli

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func TestLinksAreListedAndCancelledFromTheTerminal(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.ann.Found("Ducks")
		s.run("invite", "--uses", "3", "--history")
		lines := strings.Split(strings.TrimSpace(s.run("invites")), "\n")
		if len(lines) != 2 || !strings.Contains(lines[1], "Ann") || !strings.Contains(lines[1], "3 people") || !strings.HasSuffix(lines[1], "  shared") {
			t.Fatalf("the list is %q", lines)
		}
		s.run("invites", "cancel", strings.Fields(lines[1])[0])
		if text := s.run("invites"); strings.Contains(text, "Ann") {
			t.Errorf("after cancelling, the list is\n%s", text)
		}
	})
}

func TestALinkIsChosenOnlyByAClearID(t *testing.T) {
	open := []demes.OpenInviteView{{ID: "abc"}, {ID: "abd"}}
	for wanted, want := range map[string]string{"abc": "abc", " ABD\r": "abd", "ab": "", "": "", "x": ""} {
		if id, err := chooseInvite(open, wanted); id != want || (err == nil) != (want != "") {
			t.Errorf("%q chooses %q (%v), want %q", wanted, id, err, want)
		}
	}
}
