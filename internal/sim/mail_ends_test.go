package sim

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// lastWeekWith has some devices visit weekly. It returns the last week in which they post a matching note, or 0.
func (p *parted) lastWeekWith(matches func(stored) bool, weeks int, nodes ...*Node) (last int) {
	for week := 1; week <= weeks; week++ {
		before := len(p.relay.letters)
		p.skip(wire.WeekMs)
		for _, n := range nodes {
			p.visit(n)
		}
		if slices.ContainsFunc(p.relay.letters[before:], matches) {
			last = week
		}
	}
	if err := p.Err(); err != nil {
		p.t.Fatal(err)
	}
	return last
}

func isAnyNote(stored) bool { return true }

func TestAnUnansweredRequestEndsAfterHalfAYear(t *testing.T) {
	longtest.Only(t)
	t.Run("for a content", func(t *testing.T) {
		a := awaitedText(t)
		if last := a.lastWeekWith(isAnyNote, 32, a.reader); last < 24 || last > 28 {
			t.Errorf("the last note is of week %d", last)
		}
	})
	t.Run("for a resend", func(t *testing.T) {
		p := partedChat(t, 1, 3, lan.Planted)
		p.skip(30 * day)
		if last := p.lastWeekWith(isAnyNote, 32, p.voters[1]); last < 24 || last > 28 {
			t.Errorf("the last note is of week %d", last)
		}
	})
}

func TestPointersEnd(t *testing.T) {
	longtest.Only(t)
	for name, c := range map[string]struct {
		relays, spares []string
		weeks          int
	}{
		"at the same relays": {[]string{"wss://relay.example"}, []string{"wss://spare.example"}, 26},
		"after a move":       {[]string{"wss://other.example"}, nil, 104},
	} {
		t.Run(name, func(t *testing.T) {
			p := partedChat(t, 1, 2, lan.Planted)
			n := p.founder
			p.visit(n, func() {
				n.input(func() { _ = n.chat.At(n.clock()).Mailbox().Boxes().SetRelays(c.relays, c.spares...) })
			})
			isSlip := func(l stored) bool { return l.body == nil }
			if last := p.lastWeekWith(isSlip, c.weeks+6, n); last < c.weeks-2 || last > c.weeks+2 {
				t.Errorf("the last pointer is of week %d, want %d", last, c.weeks)
			}
		})
	}
}

// enclosesText reports whether the reader could take the awaited text from a note.
func (a *awaited) enclosesText(l stored) bool {
	var state struct{ Seed []byte }
	err := json.Unmarshal(a.reader.disk.Values[mailbox.Value], &state)
	if err != nil {
		a.t.Fatal(err)
	}
	return slices.ContainsFunc(l.annex().GetEnclosures(), func(one *wire.Enclosure) bool {
		opened := &wire.Enclosed{}
		return one.Open(wire.EnvelopeKey(state.Seed), opened) == nil && bytes.Contains(wire.Marshal(opened), []byte("with old keys"))
	})
}

func TestARenewedAnswerLacksWhatIsErased(t *testing.T) {
	longtest.Only(t)
	t.Run("deleted", func(t *testing.T) {
		a := awaitedText(t)
		before := a.lastWeekWith(a.enclosesText, 3, a.voters...)
		n := a.author
		a.visit(n, func() { n.input(func() { _ = n.chat.At(n.clock()).Outbox().Delete(a.text) }) })
		if after := a.lastWeekWith(a.enclosesText, 3, a.voters...); before == 0 || after > 0 {
			t.Errorf("the text is enclosed for %d weeks before the deletion, and %d after it", before, after)
		}
	})
	t.Run("expired", func(t *testing.T) {
		p := partedChat(t, 1, 4, lan.Planted)
		p.visit(p.founder, func() { p.founder.SetTimer(28 * day / 1000) })
		p.decides(6, p.Nodes...)
		a := awaitedTextIn(p)
		before := a.lastWeekWith(a.enclosesText, 8, a.voters...)
		if after := a.lastWeekWith(a.enclosesText, 3, a.voters...); before == 0 || after > 0 {
			t.Errorf("the text is enclosed for %d weeks before the expiry, and %d after it", before, after)
		}
	})
}

func TestAReturnerMayBeBehindUntilAMemberAnswers(t *testing.T) {
	p := partedChat(t, 1, 2, lan.Planted)
	n := p.Nodes[1]
	behind := func() (b demes.Behind) {
		p.visit(n, func() { p.Run(10_000); b = n.chat.Mailbox().Behind() })
		return b
	}
	p.visit(p.founder, func() { _ = p.founder.Say("expires unread") })
	p.skip(30 * day)
	if got := behind(); got != demes.BehindPossible {
		t.Errorf("after a month: %q", got)
	}
	p.visit(p.founder)
	if got := behind(); got != "" {
		t.Errorf("after the answer: %q", got)
	}
}
