package sim

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/chat/heartbeat"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// keepWatching renews a node's lease as a page does.
func keepWatching(n *Node) (stop func()) {
	stopped := false
	var renew func()
	renew = func() {
		if !stopped {
			n.input(func() { n.chat.Links().Watch(n.clock()) })
			n.world.At(10_000, renew)
		}
	}
	renew()
	return func() { stopped = true }
}

// quietWorld returns a chat in which nobody has written for long.
func quietWorld(t *testing.T, seed uint64, members int) *World {
	w := live(t, seed, members, lan)
	keepKeys(w)
	w.Run(90_000 + w.Rand.Int64N(wire.QuietBeat))
	return w
}

func TestOneWatcherIsEnoughToReplaceAFrozenHost(t *testing.T) {
	longtest.Only(t)
	for name, c := range map[string]struct {
		members      int
		hosts, votes bool
		watchedFor   int64
	}{
		"a voter":                    {members: 3, votes: true, watchedFor: 30_000},
		"the host":                   {members: 3, hosts: true, votes: true, watchedFor: 30_000},
		"a member without a vote":    {members: 6, watchedFor: 30_000},
		"a voter who looks too late": {members: 3, votes: true},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range worlds(5) {
				w := quietWorld(t, seed, c.members)
				host := w.Host()
				keepWatching(w.Nodes[slices.IndexFunc(w.Nodes, func(n *Node) bool {
					return (n == host) == c.hosts && n.chat.Facts().State().Votes(n.ID) == c.votes
				})])
				w.Run(c.watchedFor)
				host.Pause()
				w.Run(3_000)
				for _, n := range others(w, host) {
					if shown := n.chat.View().Host; shown == nil || shown.Name == host.Name {
						t.Errorf("seed %d: %s shows the host %v after %s froze", seed, n.Name, shown, host.Name)
					}
				}
				host.Resume()
				settle(t, w, 5_000)
			}
		})
	}
}

func TestWatchingWakesNoSleeperAndEndsWithItsLease(t *testing.T) {
	w := quietWorld(t, 1, 3)
	host := w.Host()
	watcher, sleeper := others(w, host)[0], others(w, host)[1]
	fallAsleep(sleeper)
	w.Run(30_000)
	term, before := host.chat.View().Term, w.listen(60_000)
	stops := []func(){keepWatching(host), keepWatching(watcher), keepWatching(sleeper)}
	began := w.Now()
	if during := w.listen(60_000); len(during.frames) > 0 {
		t.Errorf("on links that sleep: %v", during.frames)
	}
	if last := max(host.beats[sleeper.ID].at, sleeper.beats[host.ID].at); last > began {
		t.Error("the sleeper's link has had a heartbeat")
	}
	for _, stop := range stops {
		stop()
	}
	w.Run(heartbeat.WatchLease + 1_000) // both sides announce the longer interval
	if after := w.listen(60_000); after.beats > before.beats {
		t.Errorf("%d heartbeats in a minute, and %d before the watching", after.beats, before.beats)
	}
	if got := host.chat.View().Term; got != term {
		t.Errorf("the term went from %d to %d", term, got)
	}
}

// A connection that closes is the most that a broken lifeline can cause.
func TestAWatchersFlappingLinkMovesNoHost(t *testing.T) {
	longtest.Only(t)
	w := quietWorld(t, 1, 3)
	host := w.Host()
	watcher, term := others(w, host)[0], host.chat.View().Term
	keepWatching(watcher)
	for flap := range 10 {
		w.cut(watcher, host, true)
		if flap%2 == 0 {
			w.sever(watcher, host)
		}
		w.Run(3_000)
		w.cut(watcher, host, false)
		w.Run(4_000)
	}
	if got := host.chat.View().Term; got != term {
		t.Errorf("the term went from %d to %d", term, got)
	}
}
