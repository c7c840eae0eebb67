package chat

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/mls"
)

// burnsKeys moves a guest's ratchet ahead without an event, so that no reader can follow.
func (by *guest) burnsKeys(n int) {
	for range n {
		if _, err := by.chat.keys.Group().Send(nil, mls.Envelope{}); err != nil {
			by.room.t.Fatal(err)
		}
	}
}

// reads waits until a guest shows a settled message with a text.
func (g *guest) reads(id demes.EventID, text string) {
	r := g.room
	r.t.Helper()
	if !r.until(20_000, func() bool { return g.shows(id).Text == text }) {
		r.t.Fatalf("%s does not read %q: %+v", g.Name, text, g.shows(id).Problem)
	}
}

// misjudges stores the marker that the fourth release stored for a message beyond its ratchet.
func (g *guest) misjudges(id demes.EventID) {
	g.commit(&journal.Batch{Chat: g.chat.facts.ChatID(), Contents: []journal.Content{{Event: id, Plain: contents.Unreadable}}})
	g.needsHealing()
}

// needsHealing deletes the mark that an old release does not store.
func (g *guest) needsHealing() {
	g.commit(&journal.Batch{Chat: g.chat.facts.ChatID(), Put: []journal.Put{{Key: storekey.StoredChat("healed")}}})
}

func TestAMessageBeyondTheRatchetIsAskedFor(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 2)
	author, reader := r.guests[0], r.guests[1]
	author.burnsKeys(2 * mls.MaxForward)
	for _, text := range []string{"far ahead", "and the next"} {
		reader.reads(r.says(author, text), text)
	}
}

func TestOnlyAnAuthorMovesItsRatchetAndPaysForEachStep(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 3)
	author, other, reader := r.guests[0], r.guests[1], r.guests[2]
	const gap = keys.MaxCatchUp + 1
	author.burnsKeys(gap + mls.MaxForward)
	payload := author.seal([]byte("far"), nil)
	for _, c := range []struct {
		what        string
		id          demes.EventID
		moves, open bool
	}{
		{"in another member's event", demes.EventID{Device: other.ID, Seq: gap}, false, false},
		{"further than the author has events", demes.EventID{Device: author.ID, Seq: gap - 1}, false, false},
		{"one step beyond the limit", demes.EventID{Device: author.ID, Seq: gap}, true, false},
		{"the last step", demes.EventID{Device: author.ID, Seq: gap}, true, true},
	} {
		moved := reader.chat.keys.CatchUp(&demes.Event{ID: c.id, Payload: payload})
		_, _, err := reader.chat.keys.OpenContent(payload, reader.chat.facts.State().Epoch)
		if moved != c.moves || (err == nil) != c.open {
			t.Errorf("%s: the ratchet moves: %t, and opening says %v", c.what, moved, err)
		}
	}
}

func TestMessagesThatWereMisjudgedAsUnreadableAreHealed(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 3)
	author, healed, late := r.guests[0], r.guests[1], r.guests[2]
	for range mls.MaxForward {
		if _, err := author.chat.At(r.clock()).outbox.SendText("filler", nil, ""); err != nil {
			t.Fatal(err)
		}
		r.pump()
	}
	first, second := r.says(author, "this one stays"), r.says(author, "and this")
	for _, g := range []*guest{healed, late} {
		g.misjudges(first)
		g.misjudges(second)
	}

	// The only member within reach has not updated, and answers with its own marker.
	r.loses(author)
	r.loses(healed)
	healed.restarts()
	healed.chat.links.Connected(r.clock(), late.ID)
	late.chat.links.Connected(r.clock(), healed.ID)
	r.run(10_000)
	if p := healed.shows(first).Problem; p == nil || p.Code != demes.CodeNoKeys {
		t.Errorf("without the author, the problem is %+v, want %s", p, demes.CodeNoKeys)
	}

	r.loses(healed)
	healed.restarts()
	r.finds(healed)
	healed.reads(first, "this one stays")
	healed.reads(second, "and this")
}

func TestTheScanForMisjudgedMessagesGoesOnAfterARestart(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 1)
	g := r.guests[0]
	for range mls.MaxForward {
		if _, err := g.chat.At(r.clock()).outbox.SendText("filler", nil, ""); err != nil {
			t.Fatal(err)
		}
		r.pump()
	}
	g.needsHealing()
	g.restarts()
	if g.chat.contents.HealAt() == 0 {
		t.Fatal("the scan does not begin")
	}
	for range mls.MaxForward/contents.ExpireBatch + 3 {
		g.restarts()
		g.chat.contents.HealNextBatch()
		g.turn()
	}
	g.restarts()
	if g.chat.contents.HealAt() != 0 {
		t.Error("runs of one batch each never finish the scan")
	}
}
