package sim

import (
	"fmt"
	"slices"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// atRest is a chat with its full council, in which everybody has written.
func atRest(t *testing.T, seed uint64, people int, bugs planted.Bugs) *World {
	t.Helper()
	cryptotest.SetGlobalRandom(t, seed)
	net := lan
	net.Planted = bugs
	w := live(t, seed, people, net)
	w.Run(10_000)
	chatter(t, w, "in peace", 1)
	return w
}

// awaits fails unless a condition comes true in time, with all promises kept.
func awaits(t *testing.T, w *World, most int64, what string, is func() bool) {
	t.Helper()
	for end := w.now + most; w.now < end && w.Err() == nil && !is(); {
		w.Run(100)
	}
	if !is() || w.Err() != nil {
		t.Fatalf("want within %d s: %s\n%s%v", most/1000, what, w.Describe(), w.Err())
	}
}

// withhold empties the frames that a function picks, until w.tamper is nil.
func (w *World) withhold(picks func(from *Node, f session.Outgoing) bool) {
	w.tamper = func(from *Node, f session.Outgoing) bool {
		picked := picks(from, f)
		if picked {
			f.Frame.Kind = nil
		}
		return picked
	}
}

// allLoseKeys restarts the running nodes without their keys. Each then writes, and it returns what.
func allLoseKeys(t *testing.T, w *World) (texts []string) {
	t.Helper()
	nodes := w.Up()
	for _, n := range nodes {
		n.Crash()
		delete(n.disk.Secrets, "now")
	}
	startAll(t, nodes)
	for _, n := range nodes {
		texts = append(texts, fmt.Sprintf("%s has no keys at %d", n.Name, w.now))
		if err := n.Say(texts[len(texts)-1]); err != nil {
			t.Fatal(err)
		}
	}
	return texts
}

// allRead waits until everything is settled, and demands that each member shows some texts.
func allRead(t *testing.T, w *World, most int64, texts ...string) {
	t.Helper()
	awaits(t, w, most, fmt.Sprintf("everybody reads %q", texts), func() bool {
		return w.Settled() && !slices.ContainsFunc(w.members(), func(n *Node) bool {
			shown := settledTexts(n)
			return slices.ContainsFunc(texts, func(text string) bool { return !shown[text] })
		})
	})
	settle(t, w, 0)
}

func TestAChatGoesOnWhenAllKeysAreLost(t *testing.T) {
	for _, people := range []int{2, 3, 5} {
		t.Run(fmt.Sprint(people), func(t *testing.T) {
			if people > 3 {
				onlyLong(t)
			}
			w := atRest(t, 1, people, lan.Planted)
			allRead(t, w, 60_000, append(allLoseKeys(t, w), "in peace 0")...)
			for _, n := range w.Nodes {
				if s := n.chat.Facts().State(); s.Head.Line != 0 || len(s.Members) != people || n.reentries > 0 {
					t.Errorf("%s has %d members in line %d, and entered %d times again; want the same chat", n.Name, len(s.Members), s.Head.Line, n.reentries)
				}
			}
			goesOn(t, w)
		})
	}
}

func TestWhoKeptTheOldKeysFollowsARestart(t *testing.T) {
	onlyLong(t)
	for _, people := range []int{3, 5} {
		t.Run(fmt.Sprint(people), func(t *testing.T) {
			w := atRest(t, 2, people, lan.Planted)
			away := others(w, w.Host())[0]
			w.Partition(away.index)
			_ = away.Say("under the old keys")
			w.Run(1_000)
			away.Crash()
			texts := allLoseKeys(t, w)
			awaits(t, w, 60_000, "the others have keys", func() bool { return !slices.ContainsFunc(w.Up(), func(n *Node) bool { return !n.hasKeys() }) })
			w.Partition()
			startAll(t, []*Node{away})
			allRead(t, w, 60_000, append(texts, "under the old keys")...)
			goesOn(t, w)
		})
	}
}

// TestKeysRestartWhileLogTimeStandsStill: the log allows a device one external commit in a minute
// of log time, and after a clock that ran ahead that minute takes hours.
func TestKeysRestartWhileLogTimeStandsStill(t *testing.T) {
	onlyLong(t)
	for _, people := range []int{2, 3} {
		t.Run(fmt.Sprint(people), func(t *testing.T) {
			w := atRest(t, 3, people, lan.Planted)
			host := w.Host()
			host.skew = day / 4
			chatter(t, w, "what time is it?", 1)
			host.skew = 0
			for range 2 {
				allRead(t, w, 60_000, allLoseKeys(t, w)...)
			}
			if ahead := host.chat.Facts().State().LogMs - host.clock().Wall; ahead < ledger.RejoinGap {
				t.Errorf("log time is only %d ms ahead, so nobody had to wait for it", ahead)
			}
		})
	}
}

func TestARestartGivesTheRemovedNoKeys(t *testing.T) {
	onlyLong(t)
	w := atRest(t, 4, 4, lan.Planted)
	a, x := w.Nodes[0], w.Nodes[3]
	old := steal(x.disk)
	_ = a.Say("still for everybody")
	settleQuiet(t, w)
	if all := messages(a.disk, 1, endOfLog); !old.opens(all[len(all)-1].Event.Payload) {
		t.Fatal("a member's keys do not open a message")
	}
	removes(t, a, x)
	awaits(t, w, 20_000, "the removal", func() bool { return x.chat.Facts().Phase() == demes.PhaseRemoved && w.Settled() })
	from := a.chat.Facts().State().Head.Index
	allRead(t, w, 60_000, allLoseKeys(t, w)...)
	chatter(t, w, "under new keys", 1)
	after, keys := messages(a.disk, from, endOfLog), append(old, steal(x.disk)...).follow(a.disk.Entries)
	if len(after) != 6 {
		t.Fatalf("%d messages since the removal, want 6", len(after))
	}
	for _, s := range after {
		if keys.opens(s.Event.Payload) {
			t.Errorf("the removed member's keys open entry %d", s.Index)
		}
	}
}

// lockOut has the host order a commit that nobody can process, and keep the new keys to itself. One
// other member is there, whose page comes to offer going on without the host, and who does so.
func lockOut(t *testing.T, people int) (w *World, liar, victim *Node) {
	t.Helper()
	w = atRest(t, 5, people, lan.Planted)
	liar = w.Host()
	victim = others(w, liar)[0]
	for _, n := range others(w, liar)[1:] {
		n.Crash()
	}
	if people == 2 {
		w.withhold(func(from *Node, f session.Outgoing) bool {
			return from == liar && (f.Frame.GetKeysAsk() != nil || f.Frame.GetKeysInfo() != nil || f.Frame.GetRevealed() != nil)
		})
		liar.loseKeys(t) // it asks nobody, and so it restarts the keys
		awaits(t, w, 60_000, "the victim loses its keys", func() bool { return !victim.hasKeys() })
	} else { // the program would not order what a voter refuses
		v := &keyVillain{t: t, villain: turnBad(liar)}
		v.keys, v.skip, v.paused, w.check.lied = v.copied(), func(int) bool { return true }, true, true
		v.leads(v.commit(&wire.Commit{}, mls.Commit{}, nil), w.Up())
		w.Run(1_000)
	}
	_ = victim.Say("does anybody hear me?")
	awaits(t, w, 120_000, "an offer to continue", func() bool { return len(victim.chat.View().CanContinue) > 0 })
	if offer := victim.chat.View().CanContinue; len(offer) != 1 || w.named(offer[0].Device) != liar {
		t.Fatalf("%s could continue without %v, want the host %s\n%s", victim.Name, offer, liar.Name, w.Describe())
	}
	w.Run(reactLeast)
	if len(victim.chat.View().CanContinue) == 0 {
		t.Fatalf("the offer is gone before a user can take it, and the host has done nothing\n%s", w.Describe())
	}
	continues(t, victim, liar)
	awaits(t, w, 60_000, "the victim hosts, and its message is settled", func() bool {
		return victim.chat.IsHost() && victim.hasKeys() && settledTexts(victim)["does anybody hear me?"]
	})
	return w, liar, victim
}

// continues has a user go on without some devices.
func continues(t *testing.T, n *Node, without ...*Node) {
	t.Helper()
	var ids []demes.DeviceID
	for _, other := range without {
		ids = append(ids, other.ID)
	}
	n.input(func() {
		if err := n.chat.At(n.clock()).Recovery().Continue(ids); err != nil {
			t.Errorf("%s cannot continue: %v", n.Name, err)
		}
	})
}

// staysPut demands that some nodes keep their line for a while. Their pages may only ask whether to join others.
func staysPut(t *testing.T, w *World, ms int64, nodes ...*Node) {
	t.Helper()
	line := nodes[0].chat.Facts().State().Head.Line
	for end := w.now + ms; w.now < end; w.Run(100) {
		for _, n := range nodes {
			if apart := n.chat.Recovery().Apart(); n.chat.Facts().IsSwitchingLine() || n.chat.Facts().State().Head.Line != line || apart != nil && apart.Step != demes.ApartConfirm || w.Err() != nil {
				t.Fatalf("%s leaves line %d unasked: %+v\n%s%v", n.Name, line, apart, w.Describe(), w.Err())
			}
		}
	}
}

func TestWhomTheHostLocksOutGoesOnWithoutIt(t *testing.T) {
	onlyLong(t)
	for _, people := range []int{2, 3} {
		t.Run(fmt.Sprint(people), func(t *testing.T) {
			w, _, victim := lockOut(t, people)
			staysPut(t, w, 2*recovery.AttemptTimeout, victim)
			victim.Crash()
			startAll(t, []*Node{victim})
			staysPut(t, w, 2*recovery.AttemptTimeout, victim)
			if !victim.chat.Facts().Checked() { // nobody has answered it since, so it could be an old copy
				continues(t, victim, slices.DeleteFunc(slices.Clone(w.Nodes), func(n *Node) bool { return n == victim })...)
			}
			_ = victim.Say("still here")
			awaits(t, w, 30_000, "the victim writes after its restart", func() bool { return settledTexts(victim)["still here"] })
		})
	}
}

// TestAHostThatWasGivenUpLuresNobodyToANewLine: it says that it hosts a line of its own now.
func TestAHostThatWasGivenUpLuresNobodyToANewLine(t *testing.T) {
	w, liar, victim := lockOut(t, 2)
	b := boast(liar, victim)
	b.advert.Followers, b.advert.People = 2, 2
	staysPut(t, w, 2*recovery.AttemptTimeout, victim)
}

// TestABadCommitDoesNotHoldUpItsAuthorsMessages: its author is lost, and cannot outdate it. The
// second time, the log allows no renewal of keys yet.
func TestABadCommitDoesNotHoldUpItsAuthorsMessages(t *testing.T) {
	onlyLong(t)
	for _, renewed := range []bool{false, true} {
		t.Run(fmt.Sprint("just renewed: ", renewed), func(t *testing.T) {
			w := atRest(t, 6, 4, lan.Planted)
			keepKeys(w)
			if renewed {
				renews(w, w.Host())
			}
			v := &keyVillain{t: t, villain: turnBad(others(w, w.Host())[2])}
			v.keys, v.skip = v.copied(), func(int) bool { return true }
			v.toAll(v.commit(&wire.Commit{}, mls.Commit{}, nil), v.write(v.draft("after a bad commit")))
			v.Crash()
			allRead(t, w, 30_000, "after a bad commit")
			goesOn(t, w)
		})
	}
}
