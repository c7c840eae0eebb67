package sim

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// backlogTexts is how many of the longest texts fill three letters.
const backlogTexts = 40

// backlog is a chat at rest in which the reader lacks an order of three parts. The relay is empty.
type backlog struct {
	*parted
	ann, bo, liar, reader *Node
	parts                 []*wire.LetterBody
}

func withBacklog(t *testing.T) *backlog {
	w, r := withMailbox(t, 1, 4, lan.Planted)
	b := &backlog{parted: &parted{World: w, t: t, relay: r}, ann: w.Host()}
	for _, n := range others(w, b.ann) {
		if !b.ann.chat.Facts().State().Votes(n.ID) {
			b.reader = n
		}
	}
	rest := except(w.Nodes, b.ann, b.reader)
	b.bo, b.liar = rest[0], rest[1]
	b.reader.Crash()
	r.setDown(true)
	for range backlogTexts {
		_ = b.ann.Say(strings.Repeat("x", demes.MaxText))
	}
	w.Run(60_000)
	r.forget()
	r.unused[b.bo], r.unused[b.liar] = true, true
	for _, n := range rest {
		n.input(func() { n.chat.Mailbox().SetEnabled(false, "") })
	}
	r.setDown(false)
	w.Run(60_000)
	for _, l := range r.letters {
		if l.raw != nil && l.body.GetOrder() != nil && l.from == b.ann {
			b.parts = append(b.parts, l.body)
		}
	}
	if len(b.parts) != 3 {
		t.Fatalf("the scene needs an order of 3 parts, and has %d", len(b.parts))
	}
	for _, n := range w.Nodes {
		n.Crash()
	}
	r.forget()
	return b
}

// post stores a copy of a part as a member's letter. alter may change its order.
func (b *backlog) post(n *Node, part int, alter ...func(*wire.Settled)) {
	b.skip(1_000)
	from := b.parts[part]
	l := &wire.LetterBody{Chat: from.Chat, Number: uint64(n.clock().Wall), Have: from.Have, Events: from.Events, Order: proto.CloneOf(from.Order), More: part < 2}
	for _, one := range alter {
		one(l.Order)
	}
	b.relay.postAs(n, l)
}

// falsify changes the hash to which an order leads.
func falsify(order *wire.Settled) { order.Entries[1].LogMs += hour }

// checkRead fails unless the reader, who must be running, has settled the whole backlog.
func (b *backlog) checkRead() {
	b.t.Helper()
	settled := slices.DeleteFunc(b.reader.listed(), func(m demes.MessageView) bool { return m.State != demes.StateSettled || m.Text == "" })
	if len(settled) != backlogTexts || b.Err() != nil {
		b.t.Errorf("the reader has settled %d of %d texts: %v", len(settled), backlogTexts, b.Err())
	}
}

func TestThePartsOfAnOrderAreJoined(t *testing.T) {
	longtest.Only(t)
	for name, post := range map[string]func(b *backlog){
		"of one member":    func(b *backlog) { b.post(b.ann, 0); b.post(b.ann, 1); b.post(b.ann, 2) },
		"of two members":   func(b *backlog) { b.post(b.ann, 0); b.post(b.bo, 1); b.post(b.ann, 2) },
		"in reverse order": func(b *backlog) { b.post(b.ann, 2); b.post(b.ann, 1); b.post(b.ann, 0) },
		"after a false first part": func(b *backlog) {
			b.post(b.liar, 0, falsify)
			b.post(b.ann, 0)
			b.post(b.bo, 1)
			b.post(b.ann, 2)
		},
		"between false parts": func(b *backlog) {
			for part := range b.parts {
				b.post(b.liar, part, falsify)
				b.post(b.ann, part)
				b.post(b.liar, part, falsify)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := withBacklog(t)
			post(b)
			b.visit(b.reader, b.checkRead)
		})
	}
}

// A member may have posted a part of an order that it has left since.
func TestAnOutdatedPartDoesNotBlockTheAnswerToAResend(t *testing.T) {
	longtest.Only(t)
	b := withBacklog(t)
	b.post(b.ann, 0, falsify)
	b.visit(b.reader, func() {
		b.Run(10_000)
		if b.lastLetter(b.reader).body.GetResend() == 0 {
			t.Fatal("the reader has not requested a resend")
		}
		for part := range b.parts {
			b.post(b.ann, part)
		}
		b.Run(1_000)
		b.checkRead()
	})
}
