package test

import (
	"fmt"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/lab/group"
)

func TestTheHistorySettingSurvivesTheFifthRelease(t *testing.T) {
	g := lobbyWith(t, released(t, compat.All()[4]), 2)
	g.Start()
	founder, old := g.Nodes[0], g.Nodes[1]
	hasSetting := func(n *group.Node) {
		g.Until(group.WaitTimeout, n.Name+" to have the setting", func() error {
			if settings := n.View().Settings; !settings.History {
				return fmt.Errorf("it has %+v", settings)
			}
			return nil
		})
	}
	update(founder, binary)
	founder.Must("PATCH", "/chats/"+g.Chat, map[string]demes.SettingsChange{"settings": {History: new(true)}}, nil)
	founder.Send("after the setting")
	g.UntilSettled(1)
	handsOver(g, old)
	founder.Kill()

	guest := g.AddWith(binary)
	guest.Join(old.Invite()) // its base has no setting
	founder.Start()
	hasSetting(guest)

	founder.Kill()
	guest.Kill()
	update(old, binary) // only its own log has the setting now
	hasSetting(old)
}
