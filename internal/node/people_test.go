package node_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/wire"
)

// person returns the id of a party's account.
func (p *party) person() demes.AccountID {
	account, err := demes.ParseAccountID(p.Describe().Account)
	if err != nil {
		p.w.t.Fatal(err)
	}
	return account
}

// titled returns the chat that a party sees under a title; nil: there is none.
func (p *party) titled(title string) *demes.ChatView {
	all, err := p.Chats(context.Background())
	if err != nil {
		p.w.t.Fatal(err)
	}
	for i := range all {
		if all[i].Title == title {
			return &all[i]
		}
	}
	return nil
}

func TestAChatOfTwoNeedsNoLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		_, all := w.group("Alice", "Bob", "Carol")
		alice, bob, carol := all[0], all[1], all[2]
		people := []demes.AccountID{bob.person()}
		bob.close()
		v, err := alice.Message(t.Context(), "", people)
		if err != nil || v.Title != "Bob" || len(v.Invited) != 1 {
			t.Fatalf("Alice's chat with Bob, who is offline: %+v, %v", v, err)
		}
		id, _ := demes.ParseChatID(v.ID)
		alice.say(id, "only for you")
		alice.close()
		alice.open()
		bob.open()
		w.until("Bob has Alice's message", func() bool { c := bob.titled("Alice"); return c != nil && c.Position == 1 })
		w.until("nobody is invited any more", func() bool { c := alice.titled("Bob"); return c != nil && len(c.Members) == 2 && len(c.Invited) == 0 })
		again, err := alice.Message(t.Context(), "", people)
		if err != nil || again.ID != v.ID {
			t.Errorf("Alice messages Bob again: chat %s, want %s (%v)", again.ID, v.ID, err)
		}
		if carol.titled("Alice") != nil {
			t.Error("Carol is in the chat of the two")
		}
	})
}

func TestOnlyKnownPeopleAreAddedByName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		_, all := w.group("Alice", "Bob")
		stranger := w.add("Stranger")
		_, err := all[0].Message(t.Context(), "", []demes.AccountID{stranger.person()})
		if !errors.Is(err, &demes.Error{Code: demes.CodeUnknownMember}) {
			t.Errorf("a stranger is messaged: %v", err)
		}
		if all[0].titled("Stranger") != nil {
			t.Error("there is a chat with the stranger")
		}
	})
}

func TestWhoLeftIsNotBroughtBack(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		_, all := w.group("Alice", "Bob", "Carol")
		alice, bob := all[0], all[1]
		v, err := alice.Message(t.Context(), "Party", []demes.AccountID{bob.person(), all[2].person()})
		if err != nil {
			t.Fatal(err)
		}
		id, _ := demes.ParseChatID(v.ID)
		w.until("all are there", func() bool { c := bob.titled("Party"); return c != nil && len(c.Members) == 3 })
		if err := bob.LeaveChat(t.Context(), id); err != nil {
			t.Fatal(err)
		}
		w.until("Bob is out", func() bool { return len(alice.titled("Party").Members) == 2 })
		if err := alice.AddPeople(t.Context(), id, []demes.AccountID{bob.person()}); err != nil {
			t.Fatal(err)
		}
		w.until("the offer is refused", func() bool { return len(alice.titled("Party").Invited) == 0 })
		if n := len(alice.titled("Party").Members); n != 2 {
			t.Errorf("the chat has %d members after Bob left, want 2", n)
		}
	})
}

func TestOffersThatAreRefused(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		_, all := w.group("Alice", "Bob")
		alice, bob, stranger := all[0], all[1], w.add("Stranger")
		link := func(p *party) *wire.Link {
			parsed, err := wire.GetLink(p.invite(p.lobby("Trap")))
			if err != nil {
				t.Fatal(err)
			}
			return parsed
		}
		asked := 0
		offers := func(from *party, link *wire.Link) wire.JoinAnswer_State {
			answer := &wire.JoinAnswer{}
			asked++ // each from another address, or the door gets crowded
			raw := bob.handler.HandleJoin(t.Context(), from.device(), fmt.Sprintf("/ip4/10.0.0.%d/udp/1/quic-v1", asked), wire.Marshal(&wire.JoinAsk{Offer: link}))
			if err := wire.Unmarshal(raw, answer); err != nil {
				t.Fatal(err)
			}
			return answer.GetState()
		}
		if got := offers(stranger, link(stranger)); got != wire.JoinAnswer_REFUSED {
			t.Errorf("a stranger's offer: %s", got)
		}
		raw := bob.handler.HandleJoin(t.Context(), alice.device(), "10.0.0.99", wire.Marshal(&wire.JoinAsk{Own: &wire.AddedChat{Chat: make([]byte, 32), Title: "Trap"}}))
		if answer := (&wire.JoinAnswer{}); wire.Unmarshal(raw, answer) != nil || answer.GetState() != wire.JoinAnswer_REFUSED {
			t.Errorf("Alice says that she is a device of Bob: %s", answer.GetState())
		}
		if got := offers(alice, link(stranger)); got != wire.JoinAnswer_REFUSED {
			t.Errorf("Alice offers a stranger's invite: %s", got)
		}
		for n := 1; n < join.MaxBrought; n++ {
			if got := offers(alice, link(alice)); got != wire.JoinAnswer_WAITING {
				t.Fatalf("offer %d of Alice: %s", n, got)
			}
			w.until("Bob is in", func() bool { views, err := bob.Chats(t.Context()); return err == nil && len(views) == n+1 })
		}
		if got := offers(alice, link(alice)); got != wire.JoinAnswer_REFUSED {
			t.Errorf("one chat more than an account may bring Bob into: %s", got)
		}
	})
}

// TestALaterChatReachesEveryDeviceOfAPerson creates and joins chats after the second device was
// added.
func TestALaterChatReachesEveryDeviceOfAPerson(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bob")
		ann, bob := all[0], all[1]
		w.say(bob, id, "hello")
		laptop := w.enrol(ann, "laptop")
		w.shows(laptop, id, "hello")
		v, err := ann.FoundLive(t.Context(), "Later")
		if err != nil {
			t.Fatal(err)
		}
		w.until("Ann's laptop has the chat that she created", func() bool { return laptop.titled("Later") != nil })
		if _, err := bob.Message(t.Context(), "Invited", []demes.AccountID{ann.person()}); err != nil {
			t.Fatal(err)
		}
		w.until("both have the chat that Bob invited her to", func() bool {
			return ann.titled("Invited") != nil && laptop.titled("Invited") != nil
		})
		later, _ := demes.ParseChatID(v.ID)
		if err := laptop.LeaveChat(t.Context(), later); err != nil {
			t.Fatal(err)
		}
		w.until("Ann has left on both devices", func() bool { return ann.phase(later) == demes.PhaseLeft })
		time.Sleep(5 * time.Minute)
		if ann.phase(later) != demes.PhaseLeft || laptop.phase(later) != demes.PhaseLeft {
			t.Errorf("Ann left and is back\n%s", w)
		}
	})
}
