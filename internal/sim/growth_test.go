package sim

import (
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// hubs is how many members of a large chat are linked to everybody. The council forms among them.
const hubs = 6

// largeChat returns a chat at rest in which all but the first few are linked only to those.
func largeChat(t testing.TB, members int, net Net) *World {
	w := New(1, hubs, net)
	secret := []byte("sixteen bytes !!")
	if err := w.GoLive(); err != nil {
		t.Fatal(err)
	}
	if err := w.Invite(0, secret); err != nil {
		t.Fatal(err)
	}
	w.Run(8_000)
	for len(w.Nodes) < members {
		for _, guest := range w.addLate(min(32, members-len(w.Nodes))) {
			for _, other := range w.Nodes[hubs:guest.index] {
				guest.links[other.ID].cut = true
			}
			guest.rules = wire.Rules
			w.JoinBy(guest.index, w.Host().index, secret)
		}
		if !w.Until(120_000, w.entered) {
			t.Fatalf("of %d, not all are let in: %v", len(w.Nodes), w.Err())
		}
		w.Run(600)
		keepKeys(w)
		for _, n := range w.Nodes { // the old keys of a thousand devices do not fit into one machine
			n.losePastKeys()
		}
	}
	w.Run(70_000) // a member who has just fetched the log is served by the host itself
	return w
}

// upload is what something costs, in bytes of frames.
type upload struct{ host, most int } // most: of any other member

// uploadOf does something, and waits until everybody has heard all about it.
func (w *World) uploadOf(do func()) (out upload) {
	sent, host := map[*Node]int{}, w.Host()
	w.watch = func(from *Node, f session.Outgoing) { sent[from] += len(wire.Marshal(f.Frame)) }
	do()
	w.Run(3 * host.chat.Facts().ScaledInterval(1_000))
	w.watch, out.host = nil, sent[host]
	delete(sent, host)
	for _, n := range sent {
		out.most = max(out.most, n)
	}
	return out
}

// uploads returns what a message of 200 bytes costs, and that one member reads it.
func (w *World) uploads(t testing.TB) (message, mark upload) {
	author, reader := w.Nodes[hubs], w.Nodes[hubs+1]
	message = w.uploadOf(func() { _ = author.Say(strings.Repeat("twenty characters.  ", 10)) })
	position := w.Host().chat.Facts().State().Position
	mark = w.uploadOf(func() {
		reader.input(func() { reader.chat.At(reader.clock()).Outbox().ReadMarks().MarkRead(position) })
	})
	w.allKnow(t, reader)
	return message, mark
}

// allKnow checks that everybody who is up knows who is online, that these have the last message, and that one has read it.
func (w *World) allKnow(t testing.TB, reader *Node) {
	t.Helper()
	if err := w.Err(); err != nil {
		t.Fatal(err)
	}
	position, byName := w.Host().chat.Facts().State().Position, map[string]*Node{}
	for _, n := range w.Nodes {
		byName[n.ID.String()] = n
	}
	for _, n := range w.Up() {
		for _, m := range n.chat.View().Members {
			if of := byName[m.Device]; m.Online != of.up || of.up && m.Held != position || of == reader && m.Read != position {
				t.Fatalf("at message %d, %s sees %s as %+v", position, n.Name, of.Name, m)
			}
		}
	}
}

// BenchmarkUploads counts uploads. Run it with -benchtime 1x. The cipher suite changes none of them.
func BenchmarkUploads(b *testing.B) {
	for _, members := range []int{20, 50, 250, 1_000} {
		b.Run(fmt.Sprint(members), func(b *testing.B) {
			w := largeChat(b, members, Net{DelayMin: 1, DelayMax: 3, Beat: 2_000})
			for b.Loop() {
				message, mark := w.uploads(b)
				b.ReportMetric(float64(message.host), "host-B/message")
				b.ReportMetric(float64(message.most), "voter-B/message")
				b.ReportMetric(float64(mark.host), "host-B/mark")
				b.ReportMetric(float64(mark.most), "voter-B/mark")
			}
		})
	}
}
