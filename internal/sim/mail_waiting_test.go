package sim

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/longtest"
)

// missedByTheHost suspends the host of three voters. The others renew their keys, write a text and go offline. It
// returns the host, which is still suspended and has yet to read their letters, and their head.
func missedByTheHost(t *testing.T) (p *parted, host *Node, head demes.Head) {
	longtest.Only(t)
	w, r := withMailbox(t, 1, 3, lan.Planted)
	host = w.Host()
	rest := others(w, host)
	host.Pause()
	w.Partition(host.index)
	w.Run(60_000)
	renews(w, rest[0])
	_ = rest[0].Say("decided without the host")
	w.Run(60_000)
	head = rest[0].chat.Facts().State().Head
	for _, n := range rest {
		n.Crash()
	}
	w.Run(1_000)
	host.inbox = nil // no timer fires, and no link is known to be dead
	return &parted{World: w, t: t, relay: r}, host, head
}

// wake resumes a suspended host, and has it read the box and post a letter before its timers fire.
func (p *parted) wake(host *Node) {
	m, rd := host.chat.Mailbox(), p.relay.readers[host]
	var letters [][]byte
	for _, l := range p.relay.letters {
		if l.from != host {
			letters = append(letters, l.raw)
		}
	}
	positions := map[uint64]mailbox.Position{}
	for id := range rd.cursors {
		rd.cursors[id] = map[string]int64{"relay": int64(len(p.relay.letters))}
		positions[id] = mailbox.Position{Cursor: rd.cursors[id]}
	}
	host.Resume()
	host.input(func() { m.Step(letters); m.Boxes().SetPositions(m.Boxes().Version(), positions); m.Writer().Flush() })
	var l *mailbox.Letter
	for l == nil && host.chat.IsHost() {
		p.Run(1)
		host.input(func() { l = m.Writer().Compose() })
	}
	if l == nil {
		p.t.Fatal("the scene needs a device that posts while it takes itself for the host")
	}
	host.input(func() { m.Writer().Posted(l) })
}

func TestAHostThatWakesKeepsTheOrdersThatItReads(t *testing.T) {
	p, host, head := missedByTheHost(t)
	p.wake(host)
	host.input(func() { host.chat.Tick(host.clock()) })
	if !p.Until(60_000, func() bool { return host.chat.Facts().State().Head == head }) {
		t.Fatalf("the former host is at %s, want %s: %v", host.chat.Facts().State().Head, head, p.Err())
	}
}

func TestAHostThatWakesAndQuitsReadsTheOrdersAgain(t *testing.T) {
	p, host, head := missedByTheHost(t)
	p.wake(host)
	p.Run(50)
	host.Crash()
	if got := p.settledState(host).Head; got != head || p.Err() != nil {
		t.Fatalf("the former host is at %s, want %s: %v", got, head, p.Err())
	}
}

func TestALetterOutlastsTheResendThatItCauses(t *testing.T) {
	longtest.Only(t)
	b := withBacklog(t)
	b.post(b.ann, 1)
	b.post(b.ann, 2)
	b.visit(b.reader, func() {
		b.Run(10_000)
		if b.lastLetter(b.reader).body.GetResend() == 0 {
			t.Fatal("the reader has not requested a resend")
		}
		b.post(b.ann, 0) // a relay has delayed it
		b.Run(1_000)
		b.checkRead()
	})
}

func TestADispatchWaitsForTheCommitThatItNeeds(t *testing.T) {
	longtest.Only(t)
	w, r := withMailbox(t, 1, 4, lan.Planted)
	p, host := &parted{World: w, t: t, relay: r}, w.Host()
	state := host.chat.Facts().State()
	bo := w.Nodes[slices.IndexFunc(w.Nodes, func(n *Node) bool { return !state.Votes(n.ID) })]
	epoch := state.Epoch
	bo.input(func() { bo.chat.Membership().RequestRefresh() })
	for host.chat.Facts().State().Epoch == epoch && w.Err() == nil {
		w.Run(1)
	}
	w.Partition(bo.index)
	bo.Crash() // before it learns that its new key is in use
	w.Run(60_000)
	orders := len(r.letters)
	host.dispatch(bo)
	w.Run(5_000)
	for _, n := range w.Nodes {
		n.Crash()
	}
	var late []stored
	for i, l := range r.letters[:orders] {
		if l.body.GetOrder() != nil {
			late = append(late, l)
			r.letters[i].raw = nil
		}
	}
	r.letters = append(r.letters, late...)
	if frames := p.received(bo); frames != 1 {
		t.Errorf("Bo has %d frames, want 1", frames)
	}
}
