package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/longtest"
)

// opened sets a scene, and returns a wait for the main chat as a person's page gets it.
func opened(t *testing.T, scene string) (s *stage, until func(who, what string, holds func(demes.ChatView) bool)) {
	s = newStage(t.TempDir())
	t.Cleanup(s.close)
	if err := s.open(scene, 0, ""); err != nil {
		t.Fatal(err)
	}
	return s, func(who, what string, holds func(demes.ChatView) bool) {
		page := s.pages[s.Person(who)]
		s.Until(what, func() bool {
			chat, err := client.Get[demes.ChatView](t.Context(), &client.Client{Port: page.port, Token: page.token}, client.Path("chats", s.chat.String()))
			return err == nil && holds(chat)
		})
	}
}

func TestSomebodyKnocksAtTheLobby(t *testing.T) {
	longtest.Only(t)
	_, until := opened(t, "lobby")
	until("alice", "four are in, and one knocks", func(c demes.ChatView) bool { return len(c.Members) == 4 && len(c.Knocks) == 1 })
}

func TestCommandsBringAboutTheirStates(t *testing.T) {
	longtest.Only(t)
	s, until := opened(t, "chat")
	do := func(command string) {
		if err := s.do(strings.Fields(command)); err != nil {
			t.Fatalf("%s: %v", command, err)
		}
	}
	whole := func(c demes.ChatView) bool {
		return c.Mode == demes.ModeSettled && !slices.ContainsFunc(c.Members, func(m demes.MemberView) bool { return !m.Online })
	}
	waiting := func(c demes.ChatView) bool { return c.Mode == demes.ModeProvisional }
	host := s.named("host")
	do("kill host")
	other := s.People()[slices.IndexFunc(cast, func(r role) bool { return r.name != host.Name })]
	until(other.Name, "another host", func(c demes.ChatView) bool { return c.Host != nil && c.Host.Name != host.Name })
	do("start " + host.Name)
	until(host.Name, "the old host is back", whole)
	do("type bob")
	do("stop Esra")
	until("alice", "a member is offline", func(c demes.ChatView) bool { return !whole(c) })
	do("start Esra")
	until("alice", "the member is back", whole)
	do("cut alice Esra")
	do("say Esra Anybody?")
	until("alice", "a minority waits", waiting)
	do("cut")
	until("alice", "the network is mended", whole)
	do("kill bob carol dmitri")
	until("alice", "no majority", func(c demes.ChatView) bool { return waiting(c) && len(c.CanContinue) > 0 })
	do("continue alice")
	until("alice", "the chat goes on", func(c demes.ChatView) bool { return c.Mode == demes.ModeSettled })
	for _, bad := range []string{"dance alice", "kill", "kill nobody", "say bob I am gone", "say alice"} {
		if s.do(strings.Fields(bad)) == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}
