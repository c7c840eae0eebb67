package chat

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// TestWhoNeverLeftSendsWhatItWrote: somebody writes while nobody is there. The others have gone on without
// this device, and let it in again.
func TestWhoNeverLeftSendsWhatItWrote(t *testing.T) {
	for _, c := range []struct {
		name          string
		stayed, stale bool
		want          int
	}{
		{"it never left", true, false, 2},
		{"it had left, or was removed", false, false, 0},
		{"it is an old copy", true, true, 0},
	} {
		r := newRoom(t, 3)
		g, base := r.guests[2], r.base(r.guests[0])
		r.loses(g)
		for _, text := range []string{"is anybody there?", "hello?"} {
			if _, err := g.chat.At(r.clock()).outbox.SendText(text, nil, ""); err != nil {
				t.Fatal(err)
			}
		}
		g.turn()
		saved := g.disk.Load()
		if len(saved.Outbox) != 2 {
			t.Fatalf("%d texts wait to be sent, want 2", len(saved.Outbox))
		}
		if c.stale {
			saved.Values[storekey.StoredChat("stale")] = []byte("why")
		}
		again, err := Enter(g.config(), r.clock(), base, nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := again.Inherit(saved, c.stayed); err != nil {
			t.Fatal(err)
		}
		if got := len(again.outbox.Unsigned()); got != c.want {
			t.Errorf("%s: it sends %d of 2 texts, want %d", c.name, got, c.want)
		}
		if done := len(again.out.Batch().OutboxDone); done != 2-c.want {
			t.Errorf("%s: it forgets %d of 2 texts, want %d", c.name, done, 2-c.want)
		}
	}
}

// Each absence leaves a gap in the device's log.
func TestEnteringBeforeSeveralGapsKeepsWhatEachMembershipShowed(t *testing.T) {
	r := newRoom(t, 2)
	ann, bo := r.guests[0], r.guests[1]
	early := r.base(ann)
	var shown []demes.EventID
	for range 3 {
		r.done(bo, bo.chat.Leave(r.clock()))
		r.areOut(bo)
		r.joinsAgain(bo)
		shown = append(shown, r.says(ann, "with Bo"))
	}

	_, secrets := r.wishWith(bo.Author, nil, func(*wire.JoinBody) {})
	again, err := CheckAndEnter(bo.config(), r.clock(), early, ann.chat.facts.ChatID(), nil, secrets)
	if err != nil {
		t.Fatal(err)
	}
	if err := again.Inherit(bo.disk.Load(), true); err != nil {
		t.Fatal(err)
	}
	bo.chat = again
	bo.sent()
	aside, err := again.contents.Aside().Aside()
	if err != nil {
		t.Fatal(err)
	}
	listed := append(aside, again.Views().Unsettled()...)
	for i, id := range shown {
		if !slices.ContainsFunc(listed, func(m demes.MessageView) bool { return m.ID == id.String() && m.Text == "with Bo" }) {
			t.Errorf("the message of membership %d is gone", i+2)
		}
	}
}
