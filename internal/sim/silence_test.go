package sim

import (
	"fmt"
	"testing"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
)

// TestSilenceCostsNothingWhoeverIsOffline counts what a chat does, heartbeats apart, in ten minutes in
// which nobody writes. In most chats, somebody is offline most of the time.
func TestSilenceCostsNothingWhoeverIsOffline(t *testing.T) {
	for _, c := range []struct {
		members, online int
		hostGoes        bool
		frames, wakeUps int // of all devices together, at most
	}{
		{members: 2, online: 1},
		{members: 2, online: 1, hostGoes: true},
		{members: 3, online: 3},
		{members: 3, online: 2},
		{members: 3, online: 2, hostGoes: true},
		{members: 3, online: 1},
		{members: 6, online: 4},
		// Without a host, those who are online keep telling each other what they hold, and that they would vote.
		{members: 6, online: 2, frames: 800, wakeUps: 2_600},
	} {
		t.Run(fmt.Sprintf("%d of %d online, the host goes: %v", c.online, c.members, c.hostGoes), func(t *testing.T) {
			w := live(t, 1, c.members, Net{DelayMin: 1, DelayMax: 2, Fsync: 1})
			w.Run(30_000) // the council is complete
			away := others(w, w.Host())
			if c.hostGoes {
				away[0] = w.Host()
			}
			away = away[:c.members-c.online]
			for _, n := range away {
				n.Crash()
			}
			for _, when := range []string{"at first", "after a restart"} {
				w.Run(15_000)
				if err := w.Up()[0].Say("is anybody there?"); err != nil {
					t.Fatal(err)
				}
				for _, n := range w.Up() {
					n.chat.Keys.RefreshAt = 0 // new members would renew their keys
				}
				w.Run(2 * 60_000)
				if frames, commits, wakeUps := costOfSilence(w); frames > c.frames || commits > 0 || wakeUps > c.wakeUps {
					t.Errorf("%s: %d frames, %d commits and %d wake-ups; want at most %d, 0 and %d", when, frames, commits, wakeUps, c.frames, c.wakeUps)
				}
				online := w.Up()
				for _, n := range online {
					n.Crash()
				}
				startAll(t, online)
			}
			w.Run(30_000)
			startAll(t, away)
			if !w.Until(5_000, w.Settled) {
				t.Errorf("not settled after all came back\n%s", w.Describe())
			}
		})
	}
}

// costOfSilence lets ten minutes pass.
func costOfSilence(w *World) (frames, commits, wakeUps int) {
	before := w.ticked
	w.watch = func(*Node, session.Outgoing) { frames++ }
	w.kept = func(*Node, *journal.Batch) { commits++ }
	w.Run(10 * 60_000)
	w.watch, w.kept = nil, nil
	return frames, commits, w.ticked - before
}

func startAll(t *testing.T, nodes []*Node) {
	t.Helper()
	for _, n := range nodes {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
}
