package chat

import (
	"testing"

	"github.com/demes-chat/demes/internal/storekey"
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
