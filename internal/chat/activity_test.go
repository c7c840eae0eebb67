package chat

import (
	"fmt"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/miniapp/updates"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// TestClaimsThatAreReadLateCount has a device lose its keys while others claim. In the end it
// sees the same result as everybody, although its own claim was the first that it could read.
func TestClaimsThatAreReadLateCount(t *testing.T) {
	longtest.Only(t)
	r := newRoomIn(t, mls.X25519, 4)
	g := r.others(r.host())[0]
	list, err := r.host().chat.At(r.clock()).Features().Polls.Send("Two tickets", &wire.Poll{Options: []string{"opera"}, Several: true, Places: 2}, "")
	if err != nil {
		t.Fatal(err)
	}
	r.run(1_000)
	claim := func(by *guest) {
		t.Helper()
		if err := by.chat.At(r.clock()).Features().Polls.Choose(list, 0, false); err != nil {
			t.Fatal(err)
		}
	}
	r.loses(g)
	for _, by := range r.others(g) {
		claim(by)
		r.run(500)
	}
	g.disk.Secrets = map[string]map[string][]byte{}
	if g.chat, err = Open(g.config(), r.clock(), g.disk.Load()); err != nil {
		t.Fatal(err)
	}
	claim(g)
	r.finds(g)
	result := func(of *guest) string {
		poll := of.shows(list).Poll
		return fmt.Sprintf("%v %v %v %v", poll.Options[0].By, poll.Options[0].Late, poll.Options[0].Pending, poll.Incomplete)
	}
	others := []demes.AccountID{}
	for _, by := range r.others(g) {
		others = append(others, r.host().chat.facts.State().AccountOf(by.ID))
	}
	want := fmt.Sprintf("%v %v [] false", others[:2], append(others[2:], g.chat.facts.State().AccountOf(g.ID)))
	if !r.until(20_000, func() bool { return result(g) == want }) {
		t.Fatalf("it sees %s, want %s", result(g), want)
	}
	for _, other := range r.guests {
		if got := result(other); got != want {
			t.Errorf("%s sees %s, want %s", other.Name, got, want)
		}
	}
	last := g.chat.facts.State().Head.Index
	g.chat.contents.Fetcher().AddNoKeysRange(last, last)
	if !g.shows(list).Poll.Incomplete {
		t.Error("it lacks something that settled, and does not say that the result may change")
	}
}

// TestAnActionIsOfWhoseCertificateItHas has a member act in somebody else's name.
func TestAnActionIsOfWhoseCertificateItHas(t *testing.T) {
	r := newRoomIn(t, mls.X25519, 3)
	liar, victim := r.guests[1], r.guests[2]
	list, err := liar.chat.At(r.clock()).Features().Polls.Send("Lunch?", &wire.Poll{Options: []string{"noon"}}, "")
	if err != nil {
		t.Fatal(err)
	}
	honest := liar.chat.facts.Config().Cert
	for _, cert := range []*wire.DeviceCert{victim.chat.facts.Config().Cert, {Version: 1, Device: liar.ID[:], Account: victim.chat.facts.Config().Cert.GetAccount(), Signature: make([]byte, 64)}} {
		liar.chat.facts.Config().Cert = cert
		if err := liar.chat.At(r.clock()).Features().Polls.Choose(list, 0, false); err != nil {
			t.Fatal(err)
		}
		liar.chat.facts.Config().Cert = honest
		r.run(1_000)
		for _, g := range r.guests {
			if option := g.shows(list).Poll.Options[0]; len(option.By)+len(option.Pending) != 0 {
				t.Errorf("%s counts a vote of %v", g.Name, option)
			}
		}
	}
}

// TestAnAppCannotFloodTheChat has a bad app send as much as it can in its user's name.
func TestAnAppCannotFloodTheChat(t *testing.T) {
	r := newRoomIn(t, mls.X25519, 2)
	c := r.host().chat
	message, err := c.At(r.clock()).outbox.SendText("an app", nil, "")
	if err != nil {
		t.Fatal(err)
	}
	now := r.clock()
	for _, after := range []struct {
		ms   int64
		took int
	}{{0, updates.Burst}, {1_000, updates.Rate}, {60_000, updates.Burst}} {
		now.Mono += after.ms
		took := 0
		for range 2 * updates.Burst {
			if c.At(now).Features().Apps.Update(message, &wire.AppUpdate{Payload: "1"}) == nil {
				took++
			}
		}
		if took != after.took {
			t.Errorf("after %d ms, %d updates are sent at once, want %d", after.ms, took, after.took)
		}
	}
}

func TestAClaimLapsesWhenItsPersonLeaves(t *testing.T) {
	r := newRoom(t, 3)
	ann, cy := r.guests[0], r.guests[2]
	list, err := ann.chat.At(r.clock()).Features().Polls.Send("One ticket", &wire.Poll{Options: []string{"opera"}, Places: 1}, "")
	r.done(ann, err)
	r.done(cy, cy.chat.At(r.clock()).Features().Polls.Choose(list, 0, false))
	if err := cy.chat.Leave(r.clock()); err != nil {
		t.Fatal(err)
	}
	r.run(5_000)
	if by := ann.shows(list).Poll.Options[0].By; len(by) != 0 {
		t.Errorf("the ticket is held by %v", by)
	}
}
