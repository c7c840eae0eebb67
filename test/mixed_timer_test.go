package test

import (
	"fmt"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/lab/group"
)

func TestATimerRequestWaitsForTheSixthRelease(t *testing.T) {
	old := released(t, compat.All()[5])
	g := lobbyWith(t, old, 2)
	g.Start()
	founder, partner := g.Nodes[0], g.Nodes[1]
	update(partner, binary)
	var self demes.NodeView
	partner.Must("GET", "/node", nil, &self)
	var private demes.ChatView
	founder.Must("POST", "/chats", map[string]any{"with": []string{self.Account}}, &private)
	g.Chat = private.ID
	g.Until(group.WaitTimeout, "the partner to request the timer", func() error {
		return partner.Call("PATCH", "/chats/"+g.Chat, map[string]any{"settings": map[string]int{"disappear_after_s": 3600}}, nil)
	})
	partner.Send("with a timer")
	g.UntilSettled(1)
	g.UntilEqual()
	settled, _, _, err := founder.Log(g.Chat)
	if err != nil || settled[0].ExpiresAt == nil {
		t.Errorf("the sixth release keeps a message that names the requested timer (error: %v)", err)
	}

	update(founder, binary)
	g.Until(group.WaitTimeout, "the founder to grant the request", func() error {
		if got := partner.View().Settings.DisappearAfterS; got != 3600 {
			return fmt.Errorf("the timer is %d s", got)
		}
		return nil
	})
	g.UntilEqual()
}
