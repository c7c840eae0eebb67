package cli

import (
	"strings"
	"testing"
)

func TestTheChatsBrowserAppFromTheTerminal(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		const address = "https://chat.example.org/"
		s.ann.Found("Ducks")
		s.run("chat", "settings", "--web-app", "Chat.Example.org")
		if settings, invite := s.run("chat", "settings"), s.run("invite"); !strings.Contains(settings, address) || !strings.Contains(invite, address+"#join=") {
			t.Errorf("the settings and the invitation are\n%s\n%s", settings, invite)
		}
		s.run("chat", "settings", "--web-app", "off")
		if settings := s.run("chat", "settings"); strings.Contains(settings, "web app") {
			t.Errorf("after off, the settings are\n%s", settings)
		}
	})
}
