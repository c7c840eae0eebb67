package cli

import (
	"strings"
	"testing"
)

func TestBlockingAndDeletingFromTheTerminal(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		bo := s.Add("Bo")
		s.Group("Ducks", s.ann, bo)
		s.run("member", "block", bo.AccountID.String())
		if list := s.run("member", "block"); !strings.Contains(list, "Bo") {
			t.Errorf("the list of blocked people is\n%s", list)
		}
		s.run("member", "unblock", "bo")
		if len(s.ann.Blocked(t.Context())) > 0 {
			t.Error("Bo is still blocked")
		}
		for _, answer := range []string{"n\n", "y\n"} {
			s.tell(answer, "chat", "delete")
			if chats, _ := s.ann.Chats(t.Context()); (len(chats) == 0) != (answer == "y\n") {
				t.Errorf("after the answer %q there are %d chats", answer, len(chats))
			}
		}
	})
}
