package node_test

import (
	"context"
	"crypto/ed25519"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/wire"
)

// doorman answers join questions in the place of a node, until told to let them in.
type doorman struct {
	node.Handler
	mu   sync.Mutex
	says func() []byte // nil: the node answers; an answer of nil is silence
}

func (d *doorman) say(says func() []byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.says = says
}

func (d *doorman) HandleJoin(ctx context.Context, from demes.DeviceID, address string, ask []byte) []byte {
	d.mu.Lock()
	says := d.says
	d.mu.Unlock()
	if says == nil {
		return d.Handler.HandleJoin(ctx, from, address, ask)
	}
	answer := says()
	if answer == nil { // it is away: who asks gives up first
		<-ctx.Done()
		time.Sleep(time.Millisecond)
	}
	return answer
}

func answering(state wire.JoinAnswer_State, detail string, awaited ...string) func() []byte {
	answer := wire.Marshal(&wire.JoinAnswer{State: state, Detail: detail, Awaited: awaited, Needed: 1, Code: string(demes.CodeRefused)})
	return func() []byte { return answer }
}

func silence() []byte { return nil }

// guarded starts a node with a doorman.
func (w *world) guarded(name string) (*party, *doorman) {
	d := &doorman{}
	return w.add(name, d.guard), d
}

// guard puts the doorman in front of a node that is opened with c.
func (d *doorman) guard(c *node.Config) {
	open := c.OpenTransport
	c.OpenTransport = func(key ed25519.PrivateKey, handler node.Handler) (node.Transport, error) {
		d.Handler = handler
		return open(key, d)
	}
}

// following looks at a join after some time.
func (p *party) following(link string) func(after time.Duration) demes.JoinView {
	p.w.t.Helper()
	id, err := p.Join(context.Background(), link, "", "")
	if err != nil {
		p.w.t.Fatalf("%s joins: %v", p.name, err)
	}
	return func(after time.Duration) demes.JoinView {
		time.Sleep(after)
		v, err := p.JoinStatus(context.Background(), id)
		if err != nil {
			p.w.t.Fatal(err)
		}
		return v
	}
}

func wantJoin(t *testing.T, when string, v demes.JoinView, state demes.JoinState, words string) {
	t.Helper()
	said := ""
	if v.Problem != nil {
		said = v.Problem.Title + ". " + v.Problem.Detail
	}
	if v.State != state || !strings.Contains(said, words) || words == "" && said != "" {
		t.Errorf("%s: %s, %q; want %s, %q", when, v.State, said, state, words)
	}
}

func TestAJoinThatWaitsOutlastsTheNight(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		alice, door := w.guarded("Alice")
		link := alice.invite(alice.lobby("Ducks"))
		door.say(answering(wire.JoinAnswer_WAITING, "", "Bob", "Carol"))
		join := w.add("Dan").following(link)
		v := join(time.Second)
		wantJoin(t, "admitted", v, demes.JoinWaiting, "")
		if v.Waits != "1 of Bob, Carol" {
			t.Errorf("waits for %q", v.Waits)
		}
		door.say(silence)
		wantJoin(t, "after a night in which nobody answered", join(9*time.Hour), demes.JoinWaiting, "1 of Bob, Carol")
		door.say(nil)
		wantJoin(t, "a minute after Alice came back", join(time.Minute), demes.JoinJoined, "")
	})
}

func TestAnInviteThatIsNotReadyIsNotRefused(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		alice, door := w.guarded("Alice")
		link := alice.invite(alice.lobby("Ducks"))
		door.say(answering(wire.JoinAnswer_WAITING, "not ready yet"))
		join := w.add("Dan").following(link)
		v := join(time.Minute)
		wantJoin(t, "not ready", v, demes.JoinConnecting, "not ready yet")
		if v.Waits != "" {
			t.Errorf("waits for somebody called %q", v.Waits)
		}
		wantJoin(t, "not ready for hours", join(5*time.Hour), demes.JoinConnecting, "not ready yet")
		door.say(nil)
		wantJoin(t, "ready", join(time.Minute), demes.JoinJoined, "")
	})
}

// pair is a lobby of two with doormen, and a link that names both.
func (w *world) pair() (link string, alice, bob *doorman) {
	w.t.Helper()
	a, alice := w.guarded("Alice")
	b, bob := w.guarded("Bob")
	id := a.lobby("Ducks")
	if v := b.join(a.invite(id), ""); v.State != demes.JoinJoined {
		w.t.Fatalf("Bob did not join: %+v", v)
	}
	w.until("both see each other", func() bool { return a.online(id) == 2 && b.online(id) == 2 })
	return a.invite(id), alice, bob
}

func TestOneRefusalIsNotTheLastWord(t *testing.T) {
	longtest.Only(t)
	refuses := answering(wire.JoinAnswer_REFUSED, "")
	for _, c := range []struct {
		name  string
		plays func(t *testing.T, join func(time.Duration) demes.JoinView, alice, bob *doorman)
	}{
		{"the other is away for half a minute", func(t *testing.T, join func(time.Duration) demes.JoinView, alice, _ *doorman) {
			wantJoin(t, "while Alice is away", join(30*time.Second), demes.JoinConnecting, "Not let in yet")
			alice.say(nil)
			wantJoin(t, "Alice is back", join(10*time.Second), demes.JoinJoined, "")
		}},
		{"the other stays away", func(t *testing.T, join func(time.Duration) demes.JoinView, _, _ *doorman) {
			wantJoin(t, "after two minutes", join(2*time.Minute), demes.JoinRefused, "no longer works")
		}},
		{"both refuse", func(t *testing.T, join func(time.Duration) demes.JoinView, alice, bob *doorman) {
			alice.say(refuses)
			wantJoin(t, "soon", join(10*time.Second), demes.JoinRefused, "no longer works")
		}},
		{"the other had admitted, and is away for hours", func(t *testing.T, join func(time.Duration) demes.JoinView, alice, bob *doorman) {
			alice.say(answering(wire.JoinAnswer_WAITING, "", "Carol"))
			wantJoin(t, "admitted", join(10*time.Second), demes.JoinWaiting, "")
			alice.say(silence)
			wantJoin(t, "hours later", join(5*time.Hour), demes.JoinWaiting, "Not let in yet")
			alice.say(nil)
			wantJoin(t, "Alice is back", join(time.Minute), demes.JoinJoined, "")
		}},
		{"who had admitted refuses", func(t *testing.T, join func(time.Duration) demes.JoinView, alice, bob *doorman) {
			alice.say(answering(wire.JoinAnswer_WAITING, "", "Carol"))
			wantJoin(t, "admitted", join(10*time.Second), demes.JoinWaiting, "")
			alice.say(refuses)
			bob.say(silence)
			wantJoin(t, "taken back", join(2*time.Minute), demes.JoinRefused, "no longer works")
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				link, alice, bob := w.pair()
				alice.say(silence)
				bob.say(refuses)
				// Dan asks only when the case has said what the doormen answer.
				join := sync.OnceValue(func() func(time.Duration) demes.JoinView { return w.add("Dan").following(link) })
				c.plays(t, func(after time.Duration) demes.JoinView { return join()(after) }, alice, bob)
			})
		})
	}
}

func TestNobodyHasEverAnswered(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		link, alice, bob := w.pair()
		alice.say(silence)
		bob.say(silence)
		join := w.add("Dan").following(link)
		wantJoin(t, "at first", join(20*time.Second), demes.JoinConnecting, "Still trying")
		wantJoin(t, "after a minute", join(time.Minute), demes.JoinConnecting, "No member of this chat can be reached. Waiting for 1 of Alice, Bob.")
		bob.say(nil)
		wantJoin(t, "Bob is back", join(2*time.Minute), demes.JoinJoined, "")
	})
}

func TestTheMembersSayWhetherAnInviteHasExpired(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		alice := w.add("Alice")
		id := alice.lobby("Ducks")
		link, _, err := alice.Invite(context.Background(), id, 5, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		for _, wrong := range []time.Duration{years, -years} {
			join := w.add("Dan", wrongBy(wrong)).following(link)
			wantJoin(t, "with a wrong clock", join(time.Minute), demes.JoinJoined, "")
		}
		time.Sleep(2 * time.Hour)
		alice.invite(id) // the chat's time goes on with what is written
		wantJoin(t, "too late", w.add("Eve").following(link)(time.Minute), demes.JoinRefused, "has expired. It was valid until")
	})
}

func TestAKnockWithASlowClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		alice := w.add("Alice", func(c *node.Config) { c.OpenLobby = true }, wrongBy(years))
		dan := w.add("Dan", wrongBy(-years))
		if v := dan.join("", alice.Describe().Addresses[0]); v.State != demes.JoinJoined {
			t.Errorf("Dan: %+v %v", v, v.Problem)
		}
	})
}
