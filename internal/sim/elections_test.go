package sim

import (
	"reflect"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestEverybodyKnowsWhoTookOverAndWhy(t *testing.T) {
	longtest.Only(t)
	for cause, provoke := range map[demes.HostCause]func(host *Node){
		demes.CauseLost:      (*Node).Crash,
		demes.CauseResting:   func(n *Node) { fallAsleep(n) },
		demes.CauseDeparted:  func(n *Node) { n.input(func() { n.chat.At(n.clock()).Hosting().Depart() }) },
		demes.CauseRequested: func(n *Node) { n.input(func() { _ = n.chat.At(n.clock()).Hosting().Handover(nil) }) },
	} {
		t.Run(string(cause), func(t *testing.T) {
			w := live(t, 1, 3, lan)
			w.Run(15_000)
			previous := w.Host()
			provoke(previous)
			w.Run(3_000)
			want := w.Host().chat.View().HostChanges
			if len(want) != 2 || want[0].Cause != demes.CauseStarted || want[0].Merit == "" {
				t.Fatalf("changes %+v, want the start with a merit, and one more", want)
			}
			if got := want[1]; got.Cause != cause || got.Host.Name != w.Host().Name || got.Previous.Name != previous.Name {
				t.Errorf("%s took over from %s, and the view has %+v", w.Host().Name, previous.Name, got)
			}
			previous.Crash()
			startAll(t, []*Node{previous})
			w.Run(3_000)
			for _, n := range w.Nodes {
				if got := n.chat.View().HostChanges; !reflect.DeepEqual(got, want) {
					t.Errorf("%s has %+v, want %+v", n.Name, got, want)
				}
			}
		})
	}
}

func TestAChatWithoutAHostSaysHowManyMustReturn(t *testing.T) {
	w := live(t, 1, 3, lan)
	w.Run(15_000)
	last := others(w, w.Host())[0]
	for _, n := range others(w, last) {
		n.Crash()
	}
	w.Run(10_000)
	if v := last.chat.View(); v.WaitingCount != 1 || len(v.WaitingFor) != 2 {
		t.Errorf("it waits for %d of %v, want 1 of 2", v.WaitingCount, v.WaitingFor)
	}
	goOn(t, w, last)
	if got := last.chat.View().HostChanges; len(got) < 2 || got[1].Cause != demes.CauseContinued {
		t.Errorf("after continuing, the elections are %+v", got)
	}
}

func TestATakeoverInASilentChatHasItsOwnTime(t *testing.T) {
	w := live(t, 1, 3, Net{DelayMin: 5, DelayMax: 6, Fsync: 2})
	w.Run(300_000)
	killedAt := w.Host().clock().Wall
	w.Host().Crash()
	w.Run(30_000)
	election, _ := w.Host().chat.View().Election()
	if early := killedAt - election.At.UnixMilli(); early > 10_000 {
		t.Errorf("the takeover is dated %d ms before the crash", early)
	}
}
