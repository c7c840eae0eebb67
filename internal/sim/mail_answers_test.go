package sim

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// awaited is a chat whose reader has asked for a text that a returner wrote with keys that it has deleted.
// The reader has gone since.
type awaited struct {
	*parted
	author, reader *Node
	text           demes.EventID
	key            []byte // of the request
}

func awaitedText(t *testing.T) *awaited { return awaitedTextIn(partedChat(t, 1, 4, lan.Planted)) }

func awaitedTextIn(p *parted) *awaited {
	a := &awaited{parted: p, author: p.voters[1]}
	a.reader = p.Nodes[slices.IndexFunc(p.Nodes, func(n *Node) bool { return !slices.Contains(p.voters, n) })]
	p.visit(p.founder, func() { p.founder.input(func() { p.founder.chat.Membership().RequestRefresh() }) })
	a.passWeeks(11, p.founder, p.voters[2], p.founder, a.reader)
	p.visit(a.author, func() {
		_ = a.author.Say("with old keys")
		a.text = demes.EventID{Device: a.author.ID, Seq: a.author.chat.Outbox().LastOwn()}
	})
	before := len(p.relay.letters)
	startAll(p.t, []*Node{a.reader})
	a.reader.losePastKeys()
	p.Run(10_000)
	a.reader.Crash()
	p.skip(hour)
	a.key = a.requestSince(before)
	if a.key == nil {
		p.t.Fatalf("the reader has not asked: %v\n%s", p.Err(), p.Describe())
	}
	return a
}

// losePastKeys deletes the keys of all ended epochs, as their limits of age and number do.
func (n *Node) losePastKeys() {
	n.input(func() {
		for keys := n.chat.At(n.clock()).Keys(); keys.PruneAt() != 0; keys.SchedulePrune() {
			keys.DeleteOldestPast()
		}
	})
}

func (a *awaited) requestSince(letter int) (key []byte) {
	for _, l := range a.relay.letters[letter:] {
		if l.from == a.reader && l.body.GetAsk() != nil {
			key = l.body.GetAsk().GetKey()
		}
	}
	return key
}

// passWeeks has some devices visit weekly. It returns how many answers they post, and how many events they repeat.
func (a *awaited) passWeeks(weeks int, nodes ...*Node) (answers, repeated int) {
	before, posted := len(a.relay.letters), map[demes.EventID]bool{}
	for range weeks {
		a.skip(wire.WeekMs)
		for _, n := range nodes {
			a.visit(n)
		}
	}
	for i, l := range a.relay.letters {
		for _, raw := range l.body.GetEvents() {
			id := wire.GuessID(raw.GetBody())
			if i < before {
				posted[id] = true
			} else if posted[id] {
				repeated++
			}
		}
		if i >= before && slices.ContainsFunc(l.body.GetEnclosures(), func(one *wire.Enclosure) bool { return one.IsFor(a.key) }) {
			answers++
		}
	}
	if err := a.Err(); err != nil {
		a.t.Fatal(err)
	}
	return answers, repeated
}

func TestAnEnclosureWaitsUntilItsReaderConfirms(t *testing.T) {
	longtest.Only(t)
	a := awaitedText(t)
	if answers, _ := a.passWeeks(8, a.voters...); answers < 4 || answers > 9 {
		t.Errorf("%d answers in eight weeks, want at most one a week and no gap", answers)
	}
	before := len(a.relay.letters)
	a.visit(a.reader)
	if a.requestSince(before) != nil {
		t.Error("the reader has to ask again")
	}
	if answers, _ := a.passWeeks(2, a.voters...); answers > 0 {
		t.Errorf("%d answers after the reader has confirmed", answers)
	}
}

func TestAnswersEndAtARemoval(t *testing.T) {
	longtest.Only(t)
	a := awaitedText(t)
	before, _ := a.passWeeks(3, a.voters...)
	a.visit(a.founder, func() { _ = a.founder.Remove(a.reader) })
	if after, _ := a.passWeeks(3, a.voters...); before == 0 || after > 0 {
		t.Errorf("%d answers before the removal, and %d after it", before, after)
	}
}

func TestAnswersAndTheBacklogEndAfterHalfAYear(t *testing.T) {
	longtest.Only(t)
	a := awaitedText(t)
	a.visit(a.founder, func() { _ = a.founder.Say("for the backlog") })
	a.passWeeks(22, a.voters...)
	if answers, repeated := a.passWeeks(2, a.voters...); answers == 0 || repeated == 0 {
		t.Errorf("%d answers and %d repeated events in the sixth month", answers, repeated)
	}
	a.passWeeks(3, a.voters...)
	if answers, repeated := a.passWeeks(3, a.voters...); answers > 0 || repeated > 0 {
		t.Errorf("%d answers and %d repeated events in the seventh month", answers, repeated)
	}
}
