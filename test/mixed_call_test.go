package test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/bench/group"
)

// TestTheSecondReleaseIsToldOfACall goes on writing during the call, with either program as host.
// Once it is updated, the message is the call's line.
func TestTheSecondReleaseIsToldOfACall(t *testing.T) {
	needsFFmpeg(t)
	g := lobbyWith(t, released(t, secondRelease), 3)
	g.Start()
	ann, bo, old := g.Nodes[0], g.Nodes[1], g.Nodes[2]
	update(ann, binary)
	update(bo, binary)
	g.UntilWhole()
	callers := joinWithTones(t, g, ann, bo)
	g.Until(group.Patience, old.Name+" to be told of the call", func() error {
		settled, _, _, err := old.Log(g.Chat)
		if err != nil || len(settled) != 1 {
			return fmt.Errorf("%+v, %v", settled, err)
		}
		if text := strings.ToLower(settled[0].Text); !strings.Contains(text, "call") || !strings.Contains(text, "update") {
			return fmt.Errorf("it reads %q", settled[0].Text)
		}
		return nil
	})
	traffic := g.Send(50*time.Millisecond, 1, g.Nodes...)
	hosts(g, traffic, old)
	hearEachOther(callers...)
	hosts(g, traffic, ann)
	hosts(g, traffic, old)
	traffic.Stop()
	for _, c := range callers {
		c.interrupt()
	}
	checkTones(t, callers)
	prints(t, g, ann, ": Call (0:", "tail", "--once", "--since", "1h")
	g.UntilSettled(1 + traffic.Accepted())
	settled, _, _, err := old.Log(g.Chat)
	if err != nil || len(settled) != 1+traffic.Accepted() || settled[0].Problem != nil || len(settled[0].Reactions) > 0 {
		t.Errorf("beside %d others, the second release shows %d messages, the first as %+v; %v", traffic.Accepted(), len(settled), settled[0], err)
	}

	update(old, binary)
	prints(t, g, old, ": Missed call (0:", "tail", "--once", "--since", "1h")
	traffic.CheckSettled(g.UntilEqual())
}
