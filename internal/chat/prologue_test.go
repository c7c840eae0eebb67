package chat

import (
	"crypto/ed25519"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// joinsBy lets a new guest in by an invite of the founder.
func (r *room) joinsBy(key ed25519.PrivateKey) *guest {
	g := &guest{Author: ledgertest.NewAuthor(uint64(len(r.guests))), room: r, disk: journaltest.NewDisk()}
	r.guests = append(r.guests, g)
	ask, secrets := r.wishWith(g.Author, key, func(b *wire.JoinBody) { b.InviteKey = key.Public().(ed25519.PublicKey) })
	r.comesIn(g, r.guests[0], "10.0.0.9:1", ask, secrets)
	r.run(2_000)
	return g
}

func TestAMemberGetsOnlyAPrologueThatIsGrantedAndGenuine(t *testing.T) {
	r := newRoom(t, 1)
	founder := r.guests[0]
	say := func(g *guest, text string) *demes.Event {
		id, err := g.chat.At(r.clock()).outbox.SubmitContent(demes.KindMessage, &wire.MessageContent{Text: text}, "")
		r.run(1_000)
		entry, known, _ := founder.disk.Event(founder.chat.facts.ChatID(), id)
		if err != nil || !known {
			t.Fatalf("%q has not settled: %v", text, err)
		}
		return entry.Event
	}
	welcome, key := say(founder, "welcome"), r.invited(founder, 5)
	byGuest := say(r.joinsBy(key), "not by the founder")
	late := r.joinsBy(key)

	// It believes that it is entitled, and asks the members.
	prologue := late.chat.At(r.clock()).contents.Prologue()
	prologue.InitFromBase(&wire.PrologueGrants{Ask: true})
	shown := func() (texts []string) {
		r.run(5_000)
		aside, _ := late.chat.contents.Aside().Aside()
		for _, v := range aside {
			texts = append(texts, v.Text)
		}
		return texts
	}
	if got := shown(); len(got) > 0 || founder.chat.contents.Prologue().ForMail(late.ID) != nil {
		t.Errorf("without a grant it gets %q, or an enclosure", got)
	}

	encode := func(e *demes.Event, signature, plain []byte) *wire.PrologueEvent {
		return &wire.PrologueEvent{Event: &wire.Event{Body: e.Body, Signature: signature}, Plain: plain}
	}
	prologue.Receive(&wire.Prologue{Events: []*wire.PrologueEvent{
		encode(byGuest, byGuest.Signature, byGuest.Plain), encode(welcome, byGuest.Signature, welcome.Plain), encode(welcome, welcome.Signature, byGuest.Plain), {},
	}})
	if got := shown(); len(got) > 0 {
		t.Errorf("of a false prologue it shows %q", got)
	}
	genuine := encode(welcome, welcome.Signature, welcome.Plain)
	withState := func(amends ...*wire.PrologueEvent) *wire.Prologue {
		return &wire.Prologue{
			Events: []*wire.PrologueEvent{genuine, genuine}, Complete: true, Below: late.chat.facts.State().MayReadFrom(late.ID),
			States: []*wire.PrologueState{{Message: wire.PutRef(welcome.ID), Amends: amends}},
		}
	}
	smuggled := encode(byGuest, byGuest.Signature, byGuest.Plain)
	smuggled.Index = 2
	prologue.Receive(withState(smuggled))
	if got := shown(); !slices.Equal(got, []string{"welcome"}) || !prologue.IsWanted() {
		t.Errorf("with a false state it shows %q; still wanted: %v", got, prologue.IsWanted())
	}
	prologue.Receive(withState())
	if got := shown(); !slices.Equal(got, []string{"welcome"}) || prologue.IsWanted() {
		t.Errorf("of a genuine prologue it shows %q; still wanted: %v", got, prologue.IsWanted())
	}
}
