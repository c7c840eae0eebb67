package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/lab/group"
)

const (
	// failoverSilence exceeds the minute after which a chat's heartbeats become rare.
	failoverSilence = 90 * time.Second
	// silentGroups is the number of groups for each case. All are silent at the same time, and each fails once.
	silentGroups = 5
)

// silentCase is one way to lose the host of a silent chat.
type silentCase struct {
	name    string
	watched bool // by one of the two other members
	down    func(*group.Node)
	groups  []*group.Group
}

// failoverSilent measures how soon both other members show a new host after a long silence. Nobody writes.
func failoverSilent(b *bench) string {
	cases := []*silentCase{
		{name: "killed, watched", watched: true, down: (*group.Node).Kill},
		{name: "killed, unwatched", down: (*group.Node).Kill},
	}
	if group.CanPause {
		cases = append(cases, &silentCase{name: "frozen, watched", watched: true, down: (*group.Node).Pause})
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	for _, c := range cases {
		for range silentGroups {
			g := b.live(3)
			c.groups = append(c.groups, g)
			others := g.Others(g.UntilWhole())
			if c.watched {
				go others[0].API().Watch(ctx, g.Chat)
			}
		}
	}
	time.Sleep(failoverSilence)
	var results []string
	for _, c := range cases {
		var took times
		for i, g := range c.groups {
			host := g.UntilWhole()
			took = append(took, b.measureFailover(g, i, false, host, g.Others(host), c.down).host)
			g.Close()
		}
		b.recordMedian(c.name, took)
		results = append(results, fmt.Sprintf("%s: %s", c.name, took))
	}
	return strings.Join(results, "; ")
}
