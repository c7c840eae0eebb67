package cli

import (
	"os"
	"strings"
	"testing"
)

func TestTheShellInvitesInTheWordsOfThePage(t *testing.T) {
	page, err := os.ReadFile("../text/pasted/testdata/invitation-en.txt") // the page's tests keep it current
	if err != nil {
		t.Fatal(err)
	}
	inScene(t, func(t *testing.T, s *scene) {
		s.ann.Found("Hike")
		shown := s.run("invite", "--message")
		if want := strings.Replace(string(page), "LINK", linkText.FindString(shown), 1); !strings.HasPrefix(shown, want+"\n") {
			t.Errorf("it prints\n%s\nwant\n%s", shown, want)
		}
		if shown := s.run("invite", "--message", "--json"); !strings.HasPrefix(shown, `{"link":`) || strings.Contains(shown, "Download") {
			t.Errorf("with --json it prints\n%s", shown)
		}
	})
}
