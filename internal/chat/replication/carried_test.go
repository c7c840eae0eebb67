package replication

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
)

// carrier returns the carried events of a member who holds an answer to the given events.
func carrier(t *testing.T, after ...demes.Mark) *carried {
	r, _, script := secondOfThree(t)
	draft := script.Draft(script.A[0], demes.KindMessage, []byte("answer"))
	draft.After = after
	if got := r.facts.Pending().Accept(r.facts.State(), script.Write(script.A[0], draft)); got != ledger.Accepted {
		t.Fatalf("the answer is %v, want accepted", got)
	}
	return r.carried
}

// offer passes an event to Carry as one of the carrier's chat.
func (c *carried) offer(e *demes.Event) *demes.Event {
	e.Chat = c.facts.ChatID()
	c.Carry(e)
	return e
}

func TestOnlyDependenciesAreCarriedOn(t *testing.T) {
	guest, otherGuest, bystander := ledgertest.NewAuthor(20), ledgertest.NewAuthor(21), ledgertest.NewAuthor(22)
	c := carrier(t, demes.Mark{Device: guest.ID, Seq: 2})
	question := c.offer(ledgertest.Event(guest, 2, 3, 10, demes.Mark{Device: otherGuest.ID, Seq: 1}))
	predecessor := c.offer(ledgertest.Event(guest, 1, 1, 10))
	indirect := c.offer(ledgertest.Event(otherGuest, 1, 2, 10))
	c.offer(ledgertest.Event(guest, 3, 4, 10))
	c.offer(ledgertest.Event(bystander, 1, 1, 10))
	c.ReviewCarried()
	if want := []*demes.Event{predecessor, indirect, question}; !slices.Equal(c.needed, want) {
		t.Errorf("carried on: %v, want %v", c.needed, want)
	}
}

func TestAFloodOfStrangersEventsEvictsNoDependency(t *testing.T) {
	guest, flooder := ledgertest.NewAuthor(20), ledgertest.NewAuthor(21)
	c := carrier(t, demes.Mark{Device: guest.ID, Seq: 1})
	question := c.offer(ledgertest.Event(guest, 1, 1, 10))
	c.ReviewCarried()
	for seq := range uint64(100) {
		c.offer(ledgertest.Event(flooder, seq+1, seq+1, maxCarriedBytes/16))
		if c.size > maxCarriedBytes {
			t.Fatalf("%d bytes are carried, want at most %d", c.size, maxCarriedBytes)
		}
	}
	c.ReviewCarried()
	if !slices.Equal(c.needed, []*demes.Event{question}) {
		t.Errorf("carried on: %v, want only the question", c.needed)
	}
}
