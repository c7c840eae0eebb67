package chat

import (
	"bytes"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

func (g *guest) prekeyAsk(name string) *wire.JoinAsk {
	body := &wire.JoinBody{Prekey: true, Cert: g.Cert(), Name: name, NotAfterMs: g.room.clock().Wall + 3_600_000}
	return &wire.JoinAsk{Request: wire.SealJoin(g.Key, nil, body)}
}

func (g *guest) prekey(name string) []byte {
	return wire.SealLetter(g.Key, &wire.LetterBody{Join: g.prekeyAsk(name)})
}

func TestAServerHandsOutOnlyGenuinePrekeysOfMembers(t *testing.T) {
	r := newRoom(t, 3)
	ann, bo, cy := r.guests[0], r.guests[1], r.guests[2]
	server := r.keeper()
	publishes := func(by *guest, letter []byte) bool {
		return r.until(2_000, func() bool { return by.chat.At(r.clock()).Prekeys().Publish(server.ID, letter) })
	}
	fetch := func() (letters [][]byte) {
		r.run(31_000)
		isAnswered := false
		r.until(2_000, func() bool {
			letters, isAnswered = ann.chat.At(r.clock()).Prekeys().Fetch(server.ID, []demes.DeviceID{bo.ID})
			return isAnswered
		})
		if !isAnswered {
			t.Fatal("the server does not answer")
		}
		return letters
	}
	genuine := bo.prekey("Bo")
	if !publishes(bo, genuine) || publishes(cy, bo.prekey("Not Bo")) {
		t.Fatal("the server refuses a member's own prekey, or takes that of another")
	}
	padded := wire.SealLetter(cy.Key, &wire.LetterBody{Join: cy.prekeyAsk("Cy"), Revoked: make([]byte, wire.MaxPrekey)})
	if publishes(cy, padded) {
		t.Error("the server stores a prekey beyond the limit")
	}
	r.loses(server)
	server.restarts()
	r.finds(server)
	if got := fetch(); len(got) != 1 || !bytes.Equal(got[0], genuine) {
		t.Errorf("after a restart, the server hands out %d prekeys, want Bo's", len(got))
	}

	r.run(31_000)
	ann.chat.At(r.clock()).Prekeys().Fetch(server.ID, []demes.DeviceID{bo.ID})
	forged := &wire.Prekeys{Devices: [][]byte{bo.ID[:]}, Letters: [][]byte{bytes.Replace(genuine, []byte("Bo"), []byte("Cy"), 1), cy.prekey("Bo")}}
	if err := ann.chat.Prekeys().Step(server.ID, forged); err != nil {
		t.Fatal(err)
	}
	if got, _ := ann.chat.Prekeys().Fetch(server.ID, []demes.DeviceID{bo.ID}); len(got) > 0 {
		t.Error("a forged prekey counts")
	}

	r.done(ann, ann.chat.Remove(r.clock(), bo.ID))
	if got := fetch(); len(got) > 0 {
		t.Error("the server hands out the prekey of a removed member")
	}
}
