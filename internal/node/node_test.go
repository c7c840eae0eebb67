package node_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
)

func TestThreePeopleChatAfterKnockingAtALobby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		alice := w.add("Alice", func(c *node.Config) { c.OpenLobby = true })
		contact, open := alice.Contact(context.Background())
		if !open {
			t.Fatal("the lobby takes no knocks")
		}
		bob, carol := w.add("Bob"), w.add("Carol")
		for _, p := range []*party{bob, carol} {
			if v := p.join("", contact.Addresses[0]); v.State != demes.JoinJoined || len(v.Code) != 6 {
				t.Fatalf("%s did not join: %+v", p.name, v)
			}
		}
		views, err := bob.Chats(context.Background())
		if err != nil || len(views) != 1 {
			t.Fatalf("Bob's chats: %v, %v", views, err)
		}
		id := parse(views[0].ID)
		w.until("all see three online", func() bool { return alice.online(id) == 3 && bob.online(id) == 3 && carol.online(id) == 3 })
		if err := alice.StartChat(context.Background(), id); err != nil {
			t.Fatal(err)
		}
		w.live(id, alice, bob, carol)
		sent := bob.say(id, "hello")
		if sent.Text != "hello" || sent.Author.Name != "Bob" {
			t.Errorf("sent %+v", sent)
		}
		alice.say(id, "hi")
		carol.say(id, "hey")
		w.settled(id, 3, alice, bob, carol)
		dave := w.add("Dave") // --open-lobby admits also after the start
		if v := dave.join("", contact.Addresses[0]); v.State != demes.JoinJoined || v.Chat != id.String() {
			t.Errorf("Dave did not join the running chat: %+v", v)
		}
		alice.close()
		alice.open()
		erin := w.add("Erin")
		if v := erin.join("", alice.Describe().Addresses[0]); v.State != demes.JoinJoined || v.Chat != id.String() {
			t.Errorf("Erin did not join after a restart: %+v", v)
		}
	})
}

// TestWritingIsTheFirstThingYouCanDo has Alice write into a chat where nobody is yet.
// Bob knocks at her address, and reads it; Carol knocks at Bob's, and Alice lets her in.
func TestWritingIsTheFirstThingYouCanDo(t *testing.T) {
	longtest.OrRace(t)
	w := newWorld(t)
	alice, bob, carol := w.add("Alice"), w.add("Bob"), w.add("Carol")
	ctx := context.Background()
	v, err := alice.FoundLive(ctx, "Hike")
	if err != nil || v.Phase != demes.PhaseLive {
		t.Fatalf("the new chat: %+v, %v; want it live", v, err)
	}
	id := parse(v.ID)
	alice.say(id, "who comes along?")
	alice.ok(alice.SetSettings(ctx, id, demes.SettingsChange{History: new(true)}))
	for _, c := range []struct{ guest, door *party }{{bob, alice}, {carol, bob}} {
		j, err := c.guest.Join(ctx, "", c.door.Describe().Addresses[0], "")
		if err != nil {
			t.Fatal(err)
		}
		w.until("Alice sees "+c.guest.name+" knock", func() bool { return len(alice.chat(id).Knocks) == 1 })
		if err := alice.DecideKnock(ctx, id, c.guest.device(), true); err != nil {
			t.Fatal(err)
		}
		w.until(c.guest.name+" is in", func() bool {
			v, _ := c.guest.JoinStatus(ctx, j)
			return v.State == demes.JoinJoined
		})
	}
	w.until("Bob reads what Alice wrote before he came", func() bool {
		m := bob.messages(id, 10)
		return len(m) == 1 && m[0].Text == "who comes along?"
	})
	w.live(id, alice, bob, carol)
	carol.say(id, "me!")
	w.settled(id, 2, alice, bob)
}
