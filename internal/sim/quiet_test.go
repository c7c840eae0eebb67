package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// fallAsleep puts nodes to sleep.
func fallAsleep(nodes ...*Node) {
	for _, n := range nodes {
		n.SetMode(demes.PowerAsleep)
	}
}

// noise is what happens while nobody writes.
type noise struct {
	frames  map[string]int // and visits, on links that sleep, by kind
	beats   int            // on all links
	wakeUps int
}

// listen lets time pass, and notes what happens.
func (w *World) listen(ms int64) noise {
	heard := noise{frames: map[string]int{}, beats: -w.beaten, wakeUps: -w.ticked}
	note := func(from, to *Node, kind string) {
		if from.chat.Peers().EitherSleeps(to.ID) {
			heard.frames[from.Name+"→"+to.Name+" "+kind]++
		}
	}
	w.visited = func(from, to *Node) { note(from, to, "visit") }
	w.watch = func(n *Node, f session.Outgoing) {
		_, kind, _ := strings.Cut(fmt.Sprintf("%T", f.Frame.GetKind()), "_")
		note(n, w.node(f.To), kind)
	}
	w.Run(ms)
	w.watch, w.visited = nil, nil
	heard.beats, heard.wakeUps = heard.beats+w.beaten, heard.wakeUps+w.ticked
	return heard
}

// TestAnHourOfSilence counts beats and frames. Links between awake devices have calm beats, and all others
// carry nothing. Then the chat has to work as before.
func TestAnHourOfSilence(t *testing.T) {
	longtest.Only(t)
	for _, c := range some([]struct {
		members, offline, asleep int
		keeper                   bool
	}{
		{members: 4, asleep: 2},
		{members: 5},
		{members: 5, asleep: 1},
		{members: 7, asleep: 1, offline: 1},
		{members: 2, asleep: 2},
		{members: 2, asleep: 1, offline: 1},
		{members: 4, asleep: 4, keeper: true},
		{members: 4, asleep: 3, offline: 1, keeper: true},
		{members: 3, asleep: 1, offline: 2, keeper: true},
		{members: 6, offline: 4},
		{members: 6, asleep: 1, offline: 4},
		{members: 6, asleep: 2, offline: 4, keeper: true},
	}) {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			w := live(t, 1, c.members, Net{DelayMin: 10, DelayMax: 11, Jitter: 1, Fsync: 1})
			if c.keeper {
				keep(t, w)
			}
			w.Measure()
			w.Run(30_000)
			members := append([]*Node{w.Host()}, others(w, w.Host())...)[:c.members]
			away, online := members[:c.offline], members[c.offline:]
			for _, n := range away {
				n.Crash()
			}
			fallAsleep(online[:c.asleep]...)
			w.Run(15_000)
			_ = online[0].Say("good night")
			keepKeys(w)
			w.Run(90_000)
			if c.keeper {
				w.Run(chat.PruneInterval) // it asks once more who has the message
			}
			silence := int64(11 * 60_000) // a keeper looks every ten minutes
			if long && c.asleep > 0 && len(w.Up()) <= 4 {
				silence = 60 * 60_000
			}
			heard := w.listen(silence)
			awake := len(w.Up()) - c.asleep
			if most := awake * (awake - 1) * int(silence/wire.QuietBeat+1); heard.beats > most || heard.beats < most*9/10 {
				t.Errorf("%d beats, want about %d", heard.beats, most)
			}
			if len(heard.frames) > 0 {
				t.Errorf("on links that sleep: %v", heard.frames)
			}
			if most := int(silence / 600_000); awake <= 1 && heard.wakeUps > most+1 { // those of the keeper
				t.Errorf("%d wake-ups, want at most %d", heard.wakeUps, most+1)
			}
			startAll(t, away)
			_ = online[0].Say("good morning")
			settle(t, w, 10_000)
		})
	}
}

// TestAMessageDoesNotWakeTheLinksOfASleeper: the others have a minute of quick beats after it.
func TestAMessageDoesNotWakeTheLinksOfASleeper(t *testing.T) {
	w := live(t, 1, 3, lan)
	w.Run(15_000)
	host := w.Host()
	sleeper, writer := others(w, host)[0], others(w, host)[1]
	fallAsleep(sleeper)
	w.Run(15_000)
	_ = writer.Say("hello")
	settle(t, w, 1_000)
	w.Run(2_000)
	at := w.Now()
	w.Run(10_000)
	for _, n := range others(w, sleeper) {
		if last := max(n.beats[sleeper.ID].at, sleeper.beats[n.ID].at); last > at {
			t.Errorf("a beat between %s and the sleeper %d ms after the message", n.Name, last-at+2_000)
		}
	}
	if every := writer.beats[w.Host().ID].interval; writer != w.Host() && every != wire.ActiveBeat {
		t.Errorf("the awake voter has a beat every %d ms", every)
	}
}

// TestASilentHostIsReplacedOnceSomebodyWrites freezes the host of a chat that has been quiet for long.
func TestASilentHostIsReplacedOnceSomebodyWrites(t *testing.T) {
	longtest.Only(t)
	for _, c := range some([]struct {
		name          string
		members       int
		votes, sleeps bool // the writer
		allSleep      bool
	}{
		{name: "a member without a vote", members: 6},
		{name: "a voter", members: 5, votes: true},
		{name: "a sleeper", members: 6, sleeps: true},
		{name: "a sleeping voter", members: 3, votes: true, sleeps: true},
		{name: "a voter among sleepers", members: 5, votes: true, allSleep: true},
		{name: "a member without a vote among sleepers", members: 6, allSleep: true},
	}) {
		t.Run(c.name, func(t *testing.T) {
			for seed := range worlds(2) {
				w := live(t, seed, c.members, lan)
				keepKeys(w)
				w.Run(20_000)
				pick := func() *Node {
					rest := others(w, w.Host())
					return rest[slices.IndexFunc(rest, func(n *Node) bool { return n.chat.Facts().State().Votes(n.ID) == c.votes })]
				}
				writer := pick()
				if c.sleeps {
					fallAsleep(writer)
				} else if c.allSleep {
					fallAsleep(w.Nodes...)
				}
				w.Run(70_000 + w.Rand.Int64N(wire.QuietBeat))
				if !c.sleeps {
					writer = pick()
				}
				host := w.Host()
				host.Pause()
				if c.allSleep {
					w.Run(60_000) // nobody notices
				}
				_ = writer.Say("anybody there?")
				if !w.Until(600, func() bool {
					return slices.ContainsFunc(others(w, host), func(n *Node) bool { return n.chat.IsHost() })
				}) {
					t.Errorf("seed %d: no other host within 600 ms\n%s", seed, w.Describe())
				}
				host.Resume()
				settle(t, w, 5_000)
			}
		})
	}
}

// TestASleeperThatCannotReachTheHostGetsMessages from those who can.
func TestASleeperThatCannotReachTheHostGetsMessages(t *testing.T) {
	onlyLong(t)
	w := live(t, 1, 4, lan)
	keepKeys(w)
	w.Run(20_000)
	sleeper := others(w, w.Host())[2]
	fallAsleep(sleeper)
	w.Run(30_000)
	w.cut(sleeper, w.Host(), true)
	w.cut(sleeper, others(w, w.Host())[0], true) // beside most voters and no host, it would continue the chat
	w.Run(120_000)
	if heard := w.listen(120_000); len(heard.frames) > 0 {
		t.Errorf("in silence: %v", heard.frames)
	}
	_ = w.Host().Say("can you hear me?")
	if !w.Until(5_000, func() bool { return settledTexts(sleeper)["can you hear me?"] }) {
		t.Errorf("the message does not arrive\n%s", w.Describe())
	}
}
