package node_test

import (
	"context"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
)

const years = 10 * 365 * 24 * time.Hour

// wrongBy makes a node's clock wrong; its seconds are as long as everybody's.
func wrongBy(wrong time.Duration) func(*node.Config) {
	start := time.Now()
	return func(c *node.Config) {
		c.Now = func() demes.Now {
			return demes.Now{Mono: 1 + time.Since(start).Milliseconds(), Wall: time.Now().Add(wrong).UnixMilli()}
		}
	}
}

func TestClocksThatAreYearsOff(t *testing.T) {
	longtest.Only(t)
	w := newWorld(t)
	alice, bob, carol := w.add("Alice"), w.add("Bob", wrongBy(years)), w.add("Carol", wrongBy(-years))
	id := alice.lobby("Ducks")
	ctx := context.Background()
	link := alice.invite(id)
	if v := carol.join(link, ""); v.State != demes.JoinJoined {
		t.Fatalf("with a clock that is slow: %+v", v)
	}
	if v := bob.join(link, ""); v.State != demes.JoinJoined {
		t.Fatalf("with a clock that is fast: %+v", v)
	}
	if err := alice.StartChat(ctx, id); err != nil {
		t.Fatal(err)
	}
	all := []*party{alice, bob, carol}
	w.live(id, all...)
	for _, p := range all {
		p.say(id, "the time of "+p.name)
	}
	w.settled(id, 3, all...)
	for _, to := range all[1:] {
		device := to.device()
		w.until(to.name+" hosts", func() bool {
			_ = alice.Handover(ctx, id, &device)
			host := alice.chat(id).Host
			return host != nil && host.Device == device.String()
		})
		to.say(id, "hosted by "+to.name)
	}
	w.settled(id, 5, all...)
	for _, p := range all { // what it made, another's clock still takes
		dan := w.add("Dan of " + p.name)
		if v := dan.join(p.invite(id), ""); v.State != demes.JoinJoined {
			t.Errorf("by an invite of %s: %+v %v", p.name, v, v.Problem)
		}
	}
}
