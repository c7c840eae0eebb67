package sim

import (
	"fmt"
	"testing"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council/centrality"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// TestSilenceCostsNothingWhoeverIsOffline counts what a chat does, heartbeats apart, in ten minutes in
// which nobody writes. In most chats, somebody is offline most of the time.
func TestSilenceCostsNothingWhoeverIsOffline(t *testing.T) {
	onlyLong(t)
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
		// Without a host, those who are online tell each other once a minute what they hold.
		{members: 6, online: 2, frames: 60, wakeUps: 60},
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
				keepKeys(w)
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

// keepKeys stops new members from renewing their keys, which they would do within minutes.
func keepKeys(w *World) {
	for _, n := range w.Up() {
		if n.chat != nil {
			n.chat.Keys().SetRefreshAt(0)
		}
	}
}

// costOfSilence lets ten minutes pass.
func costOfSilence(w *World) (frames, commits, wakeUps int) {
	before := w.ticked
	w.watch = func(*Node, session.Outgoing) { frames++ }
	w.onDurable = func(*Node, *journal.Batch) { commits++ }
	w.Run(10 * 60_000)
	w.watch, w.onDurable = nil, nil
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

// TestMeasuringCostsASilentChatLittle counts what the host sends while nobody writes and all members
// measure their connections. They connected at different times, so their reports come one by one.
func TestMeasuringCostsASilentChatLittle(t *testing.T) {
	onlyLong(t)
	const minutes = 10
	for _, c := range []struct {
		what           string
		jitter         int64
		bytesPerSecond int // at most
	}{
		{"steady links", 0, 0},
		{"links with jitter", 12, 500},
	} {
		t.Run(c.what, func(t *testing.T) {
			w := live(t, 1, 8, Net{DelayMin: 10, DelayMax: 20, Jitter: c.jitter, Fsync: 1})
			w.Measure()
			keepKeys(w)
			for _, a := range w.Nodes {
				for _, b := range others(w, a) {
					w.At(w.Rand.Int64N(minutes*60_000), func() { w.meters[[2]*Node{a, b}].Meter = centrality.Meter{} })
				}
			}
			w.Run((2*minutes + 3) * 60_000) // a first report is rough, and the next ones correct it
			if c.jitter > 0 {
				w.Run(2 * minutes * 60_000)
			}
			sent, head := 0, w.Host().chat.Facts().State().Head
			w.watch = func(n *Node, f session.Outgoing) {
				if n.chat.IsHost() {
					sent += len(wire.Marshal(f.Frame))
				}
			}
			w.Run(minutes * 60_000)
			if grown := w.Host().chat.Facts().State().Head.Index - head.Index; grown > 0 {
				t.Errorf("the log has grown by %d entries", grown)
			}
			if got := sent / (minutes * 60); got > c.bytesPerSecond {
				t.Errorf("the host sends %d bytes a second, and its budget is %d", got, c.bytesPerSecond)
			}
		})
	}
}

// TestAGapThatNobodyFillsTimesOut has a member receive an event whose predecessor no running device has.
func TestAGapThatNobodyFillsTimesOut(t *testing.T) {
	longtest.Only(t)
	w := atRest(t, 1, 4, lan.Planted)
	rest := others(w, w.Host())
	author, sender, receiver := rest[0], rest[1], rest[2]
	w.Partition(author.index)
	_ = author.Say("lost")
	_ = author.Say("early")
	w.Run(1_000)
	early := author.chat.Facts().Pending().Logs[author.ID][1]
	author.Crash()
	(&villain{Node: sender, fold: sender.chat.Facts().State()}).offer(receiver, early)
	if err := w.fallSilent(); err != nil {
		t.Fatal(err)
	}
}

// TestAContentThatNobodyHasIsRequestedHourly has a message settle that nobody can decrypt, and whose author is lost.
func TestAContentThatNobodyHasIsRequestedHourly(t *testing.T) {
	longtest.Only(t)
	w := atRest(t, 1, 3, lan.Planted)
	author := others(w, w.Host())[0]
	readers := others(w, author)
	w.withhold(func(from *Node, f session.Outgoing) bool {
		return from == author && (f.Frame.GetKeysInfo() != nil || f.Frame.GetRevealed() != nil)
	})
	for _, n := range readers {
		n.loseKeys(t)
	}
	_ = author.Say("for nobody")
	w.Run(2_000)
	author.Crash()
	w.Run(4 * 60_000)
	if !readers[0].chat.Contents().Fetcher().HasDeferred() {
		t.Fatalf("no content is missing\n%s", w.Describe())
	}
	requests := 0
	w.watch = func(_ *Node, f session.Outgoing) {
		if f.Frame.GetRevealAsk() != nil {
			requests++
		}
	}
	keepKeys(w)
	w.Run(50 * 60_000)
	if requests != 0 {
		t.Errorf("%d requests between the 4th and the 54th minute, want none", requests)
	}
	w.Run(15 * 60_000)
	if requests == 0 {
		t.Error("no request after an hour")
	}
}
