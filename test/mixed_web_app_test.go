package test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/lab/group"
)

func TestTheChatsBrowserAppSurvivesTheFifthRelease(t *testing.T) {
	const address = "https://chat.example.org/"
	g := lobbyWith(t, released(t, compat.All()[4]), 2)
	g.Start()
	founder, old := g.Nodes[0], g.Nodes[1]
	hasAddress := func(n *group.Node) {
		g.Until(group.WaitTimeout, n.Name+" to have the address", func() error {
			if got := n.View().WebApp; got != address {
				return fmt.Errorf("it has %q", got)
			}
			return nil
		})
	}
	update(founder, binary)
	founder.Must("PATCH", "/chats/"+g.Chat, map[string]string{"web_app": address}, nil)
	founder.Send("after the address")
	old.Send("from the fifth release")
	g.UntilSettled(2)
	handsOver(g, old)
	founder.Kill()

	guest := g.AddWith(binary)
	guest.Join(old.Invite()) // its base has no address
	founder.Start()
	hasAddress(guest)
	if link := guest.Invite(); !strings.HasPrefix(link, address+"#join=") {
		t.Errorf("the guest's link is %s", link)
	}

	founder.Kill()
	guest.Kill()
	update(old, binary) // only its own log has the address now
	hasAddress(old)
}
