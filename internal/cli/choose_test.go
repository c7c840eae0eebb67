package cli

import (
	"os"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// of returns the terminal of another person.
func (s *scene) of(p *nodetest.Person) *scene {
	other := &scene{World: s.World, t: s.t, ann: p, dir: s.t.TempDir(), pipes: newPipes(), began: s.began}
	other.serve()
	return other
}

// says checks that a command shows a text.
func (s *scene) says(want string, args ...string) {
	s.t.Helper()
	if got := s.run(args...); !strings.Contains(got, want) {
		s.t.Errorf("demes %v shows\n%s\nwant %q", args, got, want)
	}
}

func TestOthersDoNotChangeWhichChatIsMeant(t *testing.T) {
	longtest.OrRace(t)
	inScene(t, func(t *testing.T, s *scene) {
		cy := s.of(s.Add("Cy"))
		s.Group("Saturday hike", s.ann, cy.ann)
		id := strings.TrimSpace(cy.run("new", "Hike", "--with", "Ann"))
		s.says("request from Cy", "chats")
		s.says(`not the request "Hike"`, "send", "-c", "hike", "boots")
		s.says("boots", "tail", "--once", "-c", "saturday")
		s.says("boots", "tail", "--once")
		s.says("Hike", "chat", "settings", "-c", wording.Short(id))
		s.says("Which chat", "chat", "delete", "--yes", "-c", "Hike")
		s.says("Which chat", "chat", "leave", "--yes")
		if got := s.run("chat", "accept") + s.run("chats"); strings.Contains(got, "request") {
			t.Errorf("after demes chat accept:\n%s", got)
		}
		s.says("Hike", "chat", "settings", "-c", "hike")

		cy.run("chat", "rename", "-c", id, "Saturday")
		s.says("Which chat", "send", "-c", "saturday", "the door code")
		cy.says(id, "chat", "settings", "--json", "-c", "saturday") // he chose that title
		cy.run("chat", "rename", "-c", id, "Chess")
		s.Group("Chess club", cy.ann, s.ann) // "chess" has never meant this one
		s.says(id, "chat", "settings", "--json", "-c", "chess")

		s.run("new", "--with", "Cy")
		cy.run("account", "rename", "Hike")
		s.says("Which chat", "send", "-c", "hike", "the door code")
	})
}

func TestAPersonIsChosenByAnyDeviceAndNotByATakenName(t *testing.T) {
	whole := demes.AccountID{1}.String()
	chat := demes.ChatView{Members: []demes.MemberView{
		{Account: whole, Device: "phone", Name: "Ben"}, {Account: whole, Device: "laptop", Name: "Robin"},
		{Account: "cy", Device: "c", Name: "ben"}, {Account: "di", Device: "d", Name: whole},
	}}
	for word, want := range map[string]string{"Ben": whole, "robin": whole, "lapt": whole, whole: whole, "ben": ""} {
		if got, err := choose.Person(chat, word); got.Account != want {
			t.Errorf("%q chooses %q, want %q: %v", word, got.Account, want, err)
		}
	}
}

func TestAnArgumentWithTwoReadingsIsRefused(t *testing.T) {
	longtest.OrRace(t)
	t.Chdir(t.TempDir())
	inScene(t, func(t *testing.T, s *scene) {
		s.Group("Ducks", s.ann, s.Add("Bo"))
		s.run("message", "poll", "How many nights?", "2", "3", "7", "opera", "5")
		s.says("--text", "message", "vote", "1", "2")
		if text := s.run("tail", "--once"); strings.Contains(text, "2 3: Ann") || strings.Contains(text, "1 2: Ann") {
			t.Errorf("a vote with two readings counts:\n%s", text)
		}
		for option, want := range map[string]string{"7": "3 7", "1": "1 2", "2 --text": "1 2", "2 --number": "2 3", "Opera": "4 opera", "5": "5 5"} {
			s.run(words("message vote 1 " + option)...)
			s.says(want+": Ann", "tail", "--once")
			s.run(words("message vote --back 1 " + option)...)
		}
		s.says("no message 99", "chat", "export", "m.html", "--hide", "1,99")
		if _, err := os.Stat("m.html"); err == nil {
			t.Error("the file was written although a message to black out is unknown")
		}
	})
}
