package sim

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// The ends of enclosures are in mail_answers_test.go, of pointers in mail_ends_test.go, and of welcomes in mail_join_test.go.

// wantNoneOwed fails if a device has stored an obligation of a kind.
func (p *parted) wantNoneOwed(n *Node, kind inventory.Kind) {
	p.t.Helper()
	owed := p.storedMailOf(n).Owed
	for _, o := range owed.Of(kind) {
		p.t.Errorf("%s still owes %+v", n.Name, *o)
	}
}

func TestTheAnswerToAResendEnds(t *testing.T) {
	longtest.Only(t)
	const serviceWeeks = session.ServiceTimeout / wire.WeekMs
	isAnswer := func(l stored) bool { return len(l.body.GetResent()) > 0 }
	for name, c := range map[string]struct {
		end      func(p *parted, reader *Node)
		min, max int // weeks for which it goes on
	}{
		"when the reader confirms": {func(p *parted, reader *Node) { p.rounds(2, reader, p.founder) }, 0, 0},
		"at a removal":             {func(p *parted, reader *Node) { p.visit(p.founder, func() { removes(p.t, p.founder, reader) }) }, 0, 0},
		"with the service":         {func(*parted, *Node) {}, serviceWeeks - 5, serviceWeeks - 3},
	} {
		t.Run(name, func(t *testing.T) {
			p := partedChat(t, 1, 2, lan.Planted)
			reader := p.Nodes[1]
			p.skip(30 * day)
			p.visit(reader)
			if last := p.lastWeekWith(isAnswer, 3, p.founder); last != 3 {
				t.Fatalf("the last answer is of week %d, while the reader still waits", last)
			}
			c.end(p, reader)
			if last := p.lastWeekWith(isAnswer, c.max+3, p.founder); last < c.min || last > c.max {
				t.Errorf("it goes on for %d weeks, want %d to %d", last, c.min, c.max)
			}
			p.wantNoneOwed(p.founder, inventory.Resent)
		})
	}
}

func TestADispatchIsRepeatedWhileItIsUseful(t *testing.T) {
	p := partedChat(t, 1, 2, lan.Planted)
	ann, bo := p.Nodes[0], p.Nodes[1]
	d := dispatch.Dispatch{To: bo.ID, Topic: "test", Version: demes.Hash{1}, Frame: &wire.Frame{Kind: &wire.Frame_AccountSync{AccountSync: &wire.AccountSync{}}}, TTL: 30 * day}
	send := func() { ann.input(func() { ann.chat.At(ann.clock()).Mailbox().Dispatches().Send(d) }) }
	hasDispatch := func(l stored) bool { return len(l.annex().GetDispatches()) > 0 }
	for week := range 8 {
		before := len(p.relay.letters)
		p.visit(ann, send)
		want := 0
		if week <= 3 { // that copy outlasts it
			want = 1
		}
		if copies := p.countSince(before, hasDispatch); copies != want {
			t.Errorf("%d copies in week %d, want %d", copies, week, want)
		}
		p.skip(wire.WeekMs)
	}
	d.Version = demes.Hash{2}
	p.visit(ann, send)
	p.visit(ann, func() { removes(t, ann, bo) })
	p.rounds(1, ann)
	p.wantNoneOwed(ann, inventory.Dispatch)
}
