package cli

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestTheShellStartsAGroupAnew(t *testing.T) {
	longtest.OrRace(t)
	inScene(t, func(t *testing.T, s *scene) {
		s.Group("Ducks", s.Add("Bo"), s.ann, s.Add("Cy"))
		containsAll(t, s.run("member", "remove", "Bo", "--yes"), "start the group anew", "exit 1")
		containsAll(t, s.run("chat", "anew", "--without", "Di"), "There is no other member", "exit 1")
		s.run("chat", "anew", "--without", "Bo")
		chats, err := s.ann.Chats(t.Context())
		s.must(err)
		if len(chats) != 2 {
			t.Fatalf("Ann has %d chats", len(chats))
		}
		old, fresh := chats[0].ID, chats[1].ID
		if list := s.run("member", "list", "--chat", fresh); !strings.Contains(list, " Cy ") || strings.Contains(list, " Bo ") {
			t.Errorf("the new group has:\n%s", list)
		}
		containsAll(t, s.run("chats"), "goes on in "+fresh[:8])
		containsAll(t, s.run("send", "--chat", old, "hello"), "This group has started anew", "exit 1")
		containsAll(t, s.run("chat", "anew", "--chat", old), "had already started anew, as "+fresh[:8])
	})
}
