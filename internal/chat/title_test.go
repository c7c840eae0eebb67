package chat

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// joins brings a new person in, who asks only one member.
func (r *room) joins(by *guest, n uint64) *guest {
	r.t.Helper()
	ask, secrets := r.wishWith(ledgertest.NewAuthor(n), r.invited(by, 1), func(*wire.JoinBody) {})
	g := &guest{Author: ledgertest.NewAuthor(n), room: r, disk: journaltest.NewDisk()}
	r.guests = append(r.guests, g)
	r.comesIn(g, by, "10.0.0.9:1", ask, secrets)
	return g
}

// TestANewcomerHandsTheTitleOn renames a chat before anybody joins. The second
// newcomer asks the first, who was never able to read the event that set the title.
func TestANewcomerHandsTheTitleOn(t *testing.T) {
	r := newRoom(t, 3)
	founder := r.guests[0]
	titled := func(want string) {
		t.Helper()
		for _, g := range r.guests {
			if got := g.chat.View().Title; got != want {
				t.Errorf("%s shows the title %q, want %q", g.Name, got, want)
			}
		}
	}
	r.done(founder, founder.chat.At(r.clock()).metadata.Retitle("geese"))
	first := r.joins(r.guests[1], 30)
	r.joins(first, 31)
	titled("geese")
	r = r.reopened(t)
	titled("geese")
	founder = r.guests[0]
	r.done(founder, founder.chat.At(r.clock()).metadata.Retitle("swans"))
	titled("swans")
}

func TestAJoinerChecksTheTitle(t *testing.T) {
	r := newRoom(t, 3)
	founder, joiner := r.guests[0], r.guests[1]
	id := founder.chat.facts.ChatID()
	said := func(kind demes.Kind, content *wire.MessageContent) *wire.Retitled {
		plain, commit := wire.PutContent([16]byte{3}, content)
		e := r.forges(founder, kind, commit, func(demes.Hash) []byte { return []byte("sealed") })
		return &wire.Retitled{Event: wire.PutEvent(e), Plain: plain, Index: 1 << 40}
	}
	amends := func(a *wire.Amend) *wire.Retitled { return said(demes.KindAmend, &wire.MessageContent{Amend: a}) }
	title := func(text string) *wire.Retitled { return amends(&wire.Amend{Kind: &wire.Amend_Title{Title: text}}) }
	forged, replaced := title("geese"), title("geese")
	forged.Event.Signature[0] ^= 1
	replaced.Plain = title("swans").GetPlain()
	other := newRoom(t, 1)
	other.done(other.guests[0], other.guests[0].chat.At(other.clock()).metadata.Retitle("geese"))
	elsewhere := other.guests[0].chat.metadata.Title().Wire()
	for _, c := range []struct {
		name  string
		title *wire.Retitled
		good  bool
	}{
		{"no title", nil, true},
		{"a title", title("geese"), true},
		{"nothing in it", &wire.Retitled{}, false},
		{"an event that nobody signed", forged, false},
		{"another plaintext than was signed", replaced, false},
		{"the title of another chat", elsewhere, false},
		{"a title on two lines", title("ge\nese"), false},
		{"a message", said(demes.KindMessage, &wire.MessageContent{Text: "geese"}), false},
		{"a reaction", amends(&wire.Amend{Target: wire.PutRef(demes.EventID{Device: founder.ID, Seq: 1}), Kind: &wire.Amend_React{React: "🦆"}}), false},
	} {
		base := r.base(founder)
		base.Title = c.title
		if _, err := checkMemberBase(base, id, joiner.ID, nil); (err == nil) != c.good {
			t.Errorf("a base with %s: %v, want good %v", c.name, err, c.good)
		}
	}
	base := r.base(founder)
	base.Title = title("geese")
	c, err := Enter(joiner.config(), r.clock(), base, nil)
	if err != nil {
		t.Fatal(err)
	}
	if c.View().Title != "geese" || c.metadata.Title().Index > c.facts.State().Head.Index {
		t.Errorf("the title is %q from index %d, and the log ends at %d: no later title could win", c.View().Title, c.metadata.Title().Index, c.facts.State().Head.Index)
	}
}

// TestATitleDoesNotDisappear has a member come back when messages as old as the new
// title are gone.
func TestATitleDoesNotDisappear(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 4)
	founder, away := r.guests[0], r.guests[3]
	id := r.says(founder, "from before the rule")
	r.done(founder, founder.chat.At(r.clock()).outbox.SetSettings(demes.SettingsView{DisappearAfterS: 60}))
	r.loses(away)
	for _, err := range []error{founder.chat.At(r.clock()).metadata.Retitle("geese"), founder.chat.At(r.clock()).outbox.Delete(id)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	r.run(70_000)
	r.finds(away)
	r.run(5_000)
	if got := away.chat.View().Title; got != "geese" {
		t.Errorf("who was away shows the title %q, want geese", got)
	}
	if v := away.shows(id); !v.Deleted {
		t.Errorf("who was away still shows a deleted message: %q", v.Text)
	}
}
