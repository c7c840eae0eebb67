package chat

import (
	"bytes"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// keeps reports whether a text is anywhere on a guest's disk.
func (g *guest) keeps(text string) bool {
	for _, content := range g.disk.Contents {
		if bytes.Contains(content.Plain, []byte(text)) {
			return true
		}
	}
	for _, item := range g.disk.Outbox {
		if bytes.Contains(item.Payload, []byte(text)) {
			return true
		}
	}
	return false
}

// setsTimer has the founder set the time after which messages disappear.
func (r *room) setsTimer(seconds int64) {
	r.t.Helper()
	founder := r.guests[0]
	r.done(founder, founder.chat.At(r.clock()).outbox.SetSettings(demes.SettingsView{DisappearAfterS: seconds}))
}

// writes has a guest write a message, and does not wait for it.
func (r *room) writes(by *guest, text string) demes.EventID {
	r.t.Helper()
	id, err := by.chat.At(r.clock()).outbox.SendText(text, nil, "")
	if err != nil {
		r.t.Fatal(err)
	}
	r.pump()
	return id
}

func TestATimerRunsOnAfterLeaving(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 4)
	leaver := r.guests[3]
	r.setsTimer(20)
	r.says(r.guests[0], "a secret")
	r.renews(r.guests[0])
	if err := leaver.chat.Leave(r.clock()); err != nil {
		t.Fatal(err)
	}
	if !r.until(15_000, leaver.chat.facts.Gone) || !leaver.keeps("a secret") || leaver.pastEpochs() == 0 {
		t.Fatalf("want it gone, with the text and old keys\n%s", r)
	}
	r.run(20_000)
	if leaver.keeps("a secret") {
		t.Error("who has left keeps the text")
	}
	r.ahead = keys.PastKeysTTL
	leaver.chat.Tick(r.clock())
	if leaver.pastEpochs() != 0 {
		t.Error("who has left keeps old keys")
	}
	if leaver.chat.Deadline() != 0 {
		t.Error("the chat still has something to do")
	}
}

func TestATimerHoldsAsItsAuthorSawIt(t *testing.T) {
	longtest.Only(t)
	for _, c := range []struct {
		name             string
		saw, then, lasts int64 // seconds
	}{
		{"turned off meanwhile", 20, 0, 20},
		{"made longer meanwhile", 20, 3600, 20},
		{"made shorter meanwhile", 3600, 20, 20},
		{"turned on meanwhile", 0, 20, 20},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRoom(t, 3)
			founder, author := r.guests[0], r.guests[2]
			r.setsTimer(c.saw)
			r.loses(author)
			id := r.writes(author, "a secret")
			if err := founder.chat.At(r.clock()).outbox.SetSettings(demes.SettingsView{DisappearAfterS: c.then}); err != nil {
				t.Fatal(err)
			}
			r.run(5_000)
			r.finds(author)
			r.settles(id)
			for _, g := range r.guests {
				if got := g.disk.Contents[id].ExpiresMs - g.entry(id).LogMs; max(got-c.lasts*1000, c.lasts*1000-got) > 100 { // it arrives within that of settling
					t.Errorf("it lasts %d ms at %s, want %d s", got, g.Name, c.lasts)
				}
			}
		})
	}
}

// TestWhoChangesTheTimerWritesUnderTheNewOne does not wait for the change to settle.
func TestWhoChangesTheTimerWritesUnderTheNewOne(t *testing.T) {
	r := newRoom(t, 3)
	founder := r.guests[0]
	r.setsTimer(20)
	if err := founder.chat.At(r.clock()).outbox.SetSettings(demes.SettingsView{}); err != nil {
		t.Fatal(err)
	}
	id := r.says(founder, "for good")
	for _, g := range r.guests {
		if v := g.shows(id); v.ExpiresAt != nil {
			t.Errorf("it has a timer at %s", g.Name)
		}
	}
}

func TestAMessageThatNeverSettlesDisappears(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 5)
	r.setsTimer(20)
	author, reader := r.guests[3], r.guests[4]
	for _, g := range r.guests[:3] {
		r.loses(g)
	}
	id := r.writes(author, "a secret")
	r.run(10_000)
	if err := author.chat.At(r.clock()).outbox.Edit(id, "another secret"); err != nil {
		t.Fatal(err)
	}
	r.run(5_000)
	if v, pending := reader.chat.contents.Views().Find(id); !pending || v.Text != "another secret" || v.ExpiresAt == nil {
		t.Fatalf("want it pending with a timer, got %+v\n%s", v, r)
	}
	r.run(9_000)
	for _, g := range []*guest{author, reader} {
		if v, _ := g.chat.contents.Views().Find(id); !v.Deleted || g.keeps("secret") {
			t.Errorf("%s shows %q, and keeps it: %t", g.Name, v.Text, g.keeps("secret"))
		}
	}
	for _, g := range r.guests[:3] {
		r.finds(g)
	}
	r.settles(id)
	if v := reader.shows(id); !v.Deleted || reader.keeps("secret") {
		t.Errorf("it came back when it settled: %q", v.Text)
	}
	r.run(25_000)
	for _, g := range r.guests {
		if g.keeps("secret") {
			t.Errorf("%s keeps it", g.Name)
		}
	}
}

// TestAnUnsentEditGoesWithItsMessage: the edit waits for somebody to be online.
func TestAnUnsentEditGoesWithItsMessage(t *testing.T) {
	r := newRoom(t, 3)
	author := r.guests[2]
	r.setsTimer(20)
	id := r.says(author, "a text")
	r.loses(author)
	if err := author.chat.At(r.clock()).outbox.Edit(id, "a secret"); err != nil {
		t.Fatal(err)
	}
	r.run(1_000)
	if !author.keeps("a secret") {
		t.Fatal("the edit is not stored")
	}
	r.run(20_000)
	if author.keeps("a secret") {
		t.Error("the edit has outlived its message")
	}
	r.finds(author)
	r.says(author, "the chat goes on")
}

// TestATimerOfTheLastReleaseHoldsToo has a content that does not name its timer.
func TestATimerOfTheLastReleaseHoldsToo(t *testing.T) {
	r := newRoom(t, 3)
	founder, author := r.host(), r.backup()
	r.setsTimer(20)
	plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: "a secret"})
	id, err := author.chat.outbox.Submit(demes.KindMessage, plain, "")
	if err != nil {
		t.Fatal(err)
	}
	r.done(founder, founder.chat.At(r.clock()).outbox.SetSettings(demes.SettingsView{}))
	r.settles(id)
	if entry := founder.entry(id); entry.Index != founder.chat.facts.State().Head.Index {
		t.Fatal("want it settled after the timer was turned off")
	}
	for _, g := range r.guests {
		if got := g.disk.Contents[id].ExpiresMs - g.entry(id).LogMs; got != 20_000 {
			t.Errorf("it lasts %d ms at %s, want 20 s", got, g.Name)
		}
	}
}
