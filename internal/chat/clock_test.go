package chat

import (
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// TestAfterAWrongClockEverythingGoesOn has all clocks be 300 days ahead for a while, so
// that log time is, too. As soon as they are right again, joiners come in, keys are
// renewed, and who lost its keys comes back, though nobody says anything.
func TestAfterAWrongClockEverythingGoesOn(t *testing.T) {
	longtest.Only(t)
	const ahead = 300 * 24 * hour
	right := func(r *room) {
		r.ahead = 0
		for _, g := range r.guests { // who reads tells the host its time
			g.chat.At(r.clock()).outbox.ReadMarks().MarkRead(g.chat.facts.State().Position)
		}
		r.run(500)
	}
	for _, c := range []struct {
		name string
		do   func(r *room)
	}{
		{"a joiner comes in by an invite of before", func(r *room) {
			key := r.invited(r.guests[0], 1)
			right(r)
			r.admits(r.guests[1], ledgertest.NewAuthor(50), key)
		}},
		{"a joiner comes in by a new invite", func(r *room) {
			right(r)
			r.admits(r.guests[1], ledgertest.NewAuthor(50), r.invited(r.guests[0], 1))
		}},
		{"a person brings another device", func(r *room) {
			right(r)
			r.admits(r.guests[1], r.guests[1].Author.Device(50), nil)
		}},
		{"keys are renewed", func(r *room) {
			r.renews(r.guests[0])
			right(r)
			r.renews(r.guests[1])
		}},
		{"who lost its keys comes back", func(r *room) {
			g := r.backup()
			r.comesBack(g)
			right(r)
			r.comesBack(g)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRoom(t, 3)
			r.ahead = ahead
			r.goesOn()
			r.goesOn()
			if got := r.host().chat.facts.State().LogMs; got < ledgertest.Start+ahead {
				t.Fatalf("log time is %d days ahead, want 300", (got-ledgertest.Start)/24/hour)
			}
			c.do(r)
			r.goesOn()
			r.goesOn()
			if got, want := r.host().chat.facts.State().LogMs, r.clock().Wall; got > want+hosting.MaxAheadMs {
				t.Errorf("log time is still %d hours ahead", (got-want)/hour)
			}
		})
	}
}

// admits has a member let a device in that asks until it is welcomed.
func (r *room) admits(by *guest, who *ledgertest.Author, invite ed25519.PrivateKey) {
	r.t.Helper()
	ask, _ := r.wishWith(who, invite, func(b *wire.JoinBody) { b.NotAfterMs = r.clock().Wall + hour })
	if !r.until(20_000, func() bool { return r.ask(by, who, ask) == wire.JoinAnswer_WELCOME }) {
		r.t.Fatalf("%s is not welcomed: %v\n%s", who.Name, r.ask(by, who, ask), r)
	}
}

// renews has a guest change its keys when its own program thinks that it may.
func (r *room) renews(by *guest) {
	r.t.Helper()
	epoch := by.chat.facts.State().Epoch
	by.chat.membership.RequestRefresh()
	if !r.until(20_000, func() bool { return by.chat.facts.State().Epoch > epoch }) {
		r.t.Fatalf("%s cannot renew its keys\n%s", by.Name, r)
	}
}

// comesBack takes a guest's keys, and waits until it has new ones.
func (r *room) comesBack(g *guest) {
	r.t.Helper()
	g.chat.keys.Abandon()
	if !r.until(120_000, func() bool { return g.chat.keys.Group() != nil && g.chat.keys.Current() }) {
		r.t.Fatalf("%s does not come back\n%s", g.Name, r)
	}
}
