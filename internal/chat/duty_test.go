package chat

import (
	"errors"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// brings has a further device of a guest's person come in.
func (r *room) brings(by *guest, n uint64) *guest {
	r.t.Helper()
	g := &guest{Author: by.Author.Device(n), room: r, disk: journaltest.NewDisk()}
	ask, secrets := r.wishWith(g.Author, nil, func(*wire.JoinBody) {})
	r.guests = append(r.guests, g)
	r.comesIn(g, by, "10.0.0.9:1", ask, secrets)
	return g
}

// voters are the guests on whom the log says that they vote; the host comes first.
func (r *room) voters() []*guest {
	r.t.Helper()
	host := r.host()
	if host == nil {
		r.t.Fatalf("nobody hosts\n%s", r)
	}
	out := []*guest{host}
	for _, g := range r.others(host) {
		if slices.Contains(host.chat.facts.State().Council, g.ID) {
			out = append(out, g)
		}
	}
	return out
}

// TestWhoShouldVote asks the host for the council that it wants, while some are away.
func TestWhoShouldVote(t *testing.T) {
	longtest.Only(t)
	sleeps := func(r *room, who ...*guest) {
		host := r.host().chat
		for _, g := range who {
			host.links.Disconnected(r.clock(), g.ID)
		}
		r.now += host.facts.Config().Timing.Replace + 1
	}
	outside := func(r *room) []*guest { return r.others(r.voters()...) }
	for _, c := range []struct {
		name   string
		people int
		do     func(r *room)
		want   int // voters
		stay   int // of those that vote already
	}{
		{"two people have one voter", 2, func(*room) {}, 1, 1},
		{"of two people one sleeps", 2, func(r *room) { sleeps(r, r.others(r.host())...) }, 1, 1},
		{"three people have three", 3, func(*room) {}, 3, 3},
		{"of three people one sleeps, and nobody can take its place", 3, func(r *room) { sleeps(r, r.voters()[1]) }, 3, 3},
		{"of three people two sleep", 3, func(r *room) { sleeps(r, r.voters()[1:]...) }, 3, 3},
		{"of three people one is lost for a moment", 3, func(r *room) { r.host().chat.links.Disconnected(r.clock(), r.voters()[1].ID) }, 3, 3},
		{"of four people one who does not vote sleeps", 4, func(r *room) { sleeps(r, outside(r)...) }, 3, 3},
		{"of four people a voter is lost for a moment", 4, func(r *room) { r.host().chat.links.Disconnected(r.clock(), r.voters()[1].ID) }, 3, 3},
		{"of four people a voter sleeps, and is replaced", 4, func(r *room) { sleeps(r, r.voters()[1]) }, 3, 2},
		{"of four people two voters sleep, and one is replaced", 4, func(r *room) { sleeps(r, r.voters()[1:]...) }, 3, 2},
		{"of four people a voter says goodbye", 4, func(r *room) {
			host, gone := r.host().chat, r.voters()[1]
			host.links.stepGoodbye(gone.ID)
			host.links.Disconnected(r.clock(), gone.ID)
		}, 3, 2},
		{"of seven people the other voters leave, and the rest have just come back", 7, func(r *room) {
			host, back := r.host().chat, outside(r)
			for _, g := range r.voters()[1:] {
				host.facts.State().Members[g.ID].Leaving = true
			}
			for _, g := range back {
				host.links.Disconnected(r.clock(), g.ID)
				host.links.Connected(r.clock(), g.ID)
			}
		}, 5, 5}, // one alone would be refused
		{"five are there", 5, func(*room) {}, 5, 5},
		{"of five people one sleeps", 5, func(r *room) { sleeps(r, r.voters()[1]) }, 3, 3},
		{"of five people three sleep", 5, func(r *room) { sleeps(r, r.voters()[1:4]...) }, 3, 3},
		{"of six people one sleeps, and five are there", 6, func(r *room) { sleeps(r, r.voters()[1]) }, 5, 4},
		{"a voter that forgot how it voted goes first", 4, func(r *room) { r.host().chat.peers.Peer(r.voters()[1].ID).RecordLostVote(true) }, 2, 2},
		{"one that forgot how it votes is given no vote", 4, func(r *room) {
			r.host().chat.peers.Peer(outside(r)[0].ID).RecordLostVote(true)
			sleeps(r, r.voters()[1])
		}, 3, 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRoom(t, c.people)
			host := r.host().chat
			c.do(r)
			host.At(r.clock())
			want := host.hosting.Voters().WantedVoters()
			if want == nil {
				want = host.facts.State().Council // nothing better than what is there
			}
			stay, people := 0, map[demes.AccountID]bool{}
			for _, d := range want {
				people[host.facts.State().AccountOf(d)] = true
				if slices.Contains(host.facts.State().Council, d) {
					stay++
				}
			}
			if len(want) != c.want || stay != c.stay || len(people) != len(want) || !slices.Contains(want, host.facts.Self()) {
				t.Errorf("%d voters, %d of them voted before, of %d people, the host among them: %v; want %d and %d",
					len(want), stay, len(people), slices.Contains(want, host.facts.Self()), c.want, c.stay)
			}
		})
	}
}

// TestAPersonHasOneVote has everybody bring a second device. Of each person one votes,
// and when that sleeps the other takes its place.
func TestAPersonHasOneVote(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 3)
	for i, g := range slices.Clone(r.guests) {
		r.brings(g, uint64(50+i))
	}
	r.measure()
	oneEach := func(when string) {
		t.Helper()
		r.run(10_000)
		people := map[demes.AccountID]bool{}
		for _, g := range r.voters() {
			people[g.chat.facts.State().AccountOf(g.ID)] = true
		}
		if len(people) != 3 || len(r.voters()) != 3 {
			t.Fatalf("%s: %d voters of %d people, want 3 of 3\n%s", when, len(r.voters()), len(people), r)
		}
	}
	oneEach("with two devices each")
	sleeper := r.voters()[1]
	r.loses(sleeper)
	r.guests = r.others(sleeper)
	r.run(sleeper.chat.facts.Config().Timing.Replace)
	oneEach("when one voter sleeps")
	if slices.Contains(r.voters(), sleeper) {
		t.Error("who sleeps votes, and another device of its person is there")
	}
	r.goesOn()
}

// TestTheCouncilReplacesWhoSleeps has the voters of a chat of four go to sleep one
// after the other: as long as three are there, the chat goes on.
func TestTheCouncilReplacesWhoSleeps(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 4)
	all := slices.Clone(r.guests)
	for range 5 {
		sleeper := r.voters()[1]
		r.loses(sleeper)
		r.guests = r.others(sleeper)
		r.run(sleeper.chat.facts.Config().Timing.Replace + 10_000)
		for _, g := range r.voters() {
			if g == sleeper {
				t.Fatalf("%s sleeps and votes\n%s", g.Name, r)
			}
		}
		if got := len(r.voters()); got != 3 {
			t.Fatalf("%d voters, want 3\n%s", got, r)
		}
		r.goesOn()
		r.guests = slices.Clone(all)
		r.finds(sleeper)
		r.run(10_000)
		r.goesOn()
	}
}

// TestACouncilIsNotMadeOfThoseWhoAreOffline has one voter leave the chat a moment after another
// one went offline. If both places were given to devices that are offline, nothing could
// settle any more.
func TestACouncilIsNotMadeOfThoseWhoAreOffline(t *testing.T) {
	r := newRoom(t, 4)
	host := r.host()
	voters := slices.DeleteFunc(slices.Clone(r.voters()), func(g *guest) bool { return g == host })
	for _, g := range r.guests {
		if g != host && g != voters[0] {
			host.chat.links.Disconnected(r.clock(), g.ID)
		}
	}
	host.chat.facts.State().Members[voters[0].ID].Leaving = true
	offline := 0
	for _, d := range host.chat.hosting.Voters().WantedVoters() {
		if d != host.ID && !host.chat.peers.IsConnected(d) {
			offline++
		}
	}
	if offline > 1 {
		t.Errorf("%d of the three wanted voters are offline", offline)
	}
}

// TestNobodyHandsOverToWhoLeaves: somebody has left, and has just connected again, so it has not said
// goodbye on this connection yet. If the host gave it the only vote, nobody could settle anything.
func TestNobodyHandsOverToWhoLeaves(t *testing.T) {
	r := newRoom(t, 3)
	host, other := r.host(), r.backup()
	host.chat.facts.State().Members[other.ID].Leaving = true
	if err := host.chat.At(r.clock()).hosting.Handover(&other.ID); err == nil {
		t.Error("somebody may become host who has left")
	}
}

// Each of the two would hand over to the other: one because it leaves, one because it is being removed.
func TestWhoLeavesDoesNotHandOverToWhomItRemoves(t *testing.T) {
	r := newRoom(t, 2)
	ann, bo := r.guests[0], r.guests[1]
	if err := ann.chat.At(r.clock()).hosting.Handover(&bo.ID); err != nil || !r.until(5_000, bo.chat.hosts.Raft().IsHost) {
		t.Fatalf("Bo does not host: %v", err)
	}
	r.run(1_000)
	before := ann.chat.facts.State().Term
	removed := ann.chat.Remove(r.clock(), bo.ID)
	ann.turn()
	if err := errors.Join(removed, ann.chat.Leave(r.clock())); err != nil {
		t.Fatal(err)
	}
	r.run(10_000)
	if terms := ann.chat.facts.State().Term - before; terms > 3 || ann.chat.facts.Phase() != demes.PhaseLeft || bo.chat.facts.Phase() != demes.PhaseRemoved {
		t.Errorf("after %d changes of host:\n%s", terms, r)
	}
}
