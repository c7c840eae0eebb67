package sim

import (
	"fmt"
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// twoOrders has the host tell one voter another order than the rest: the same
// entries at other log times, and heads that fit.
func twoOrders(w *World, host, victim *Node, signs bool) {
	w.check.lied = true
	w.tamper = func(from *Node, f session.Outgoing) bool {
		if s := f.Frame.GetStatus(); from == host && s != nil && !signs {
			s.Head = nil
			return true
		}
		if from != host || f.To != victim.ID {
			return false
		}
		if m := f.Frame.GetRaft(); m != nil {
			return shift(m)
		}
		if s := f.Frame.GetStatus(); s.GetHead() != nil {
			s.Head = wire.SealHead(host.key, w.Chat, victim.chat.Facts().State().Head)
			return true
		}
		return false
	}
}

// shift alters the log time of the entries in an append.
func shift(m *wire.Raft) bool {
	message := &pb.Message{}
	if proto.Unmarshal(m.GetMessage(), message) != nil || len(message.GetEntries()) == 0 {
		return false
	}
	for _, e := range message.GetEntries() {
		entry := &wire.Entry{}
		if wire.Unmarshal(e.GetData(), entry) == nil && entry.GetWhat() != nil {
			entry.LogMs += 7
			e.Data = wire.Marshal(entry)
		}
	}
	m.Message, _ = proto.Marshal(message)
	return true
}

// TestAHostThatTellsTwoOrdersIsLeftBehind: everybody notices within seconds, names
// the liar, and goes on in one order without it, whether it signs what it tells or not.
func TestAHostThatTellsTwoOrdersIsLeftBehind(t *testing.T) {
	for _, one := range some([]struct {
		people int
		signs  bool
	}{{3, true}, {4, true}, {5, true}, {7, true}, {3, false}, {5, false}}) {
		people := one.people
		t.Run(fmt.Sprint(people, one.signs), func(t *testing.T) {
			w := live(t, 51, people, lan)
			w.Run(10_000)
			_ = w.Nodes[0].Say("all is well")
			settle(t, w, 10_000)
			host := w.Host()
			honest := others(w, host)
			victim := honest[0]
			for _, n := range honest {
				if n.chat.View().Members[0].Council { // any voter will do
					victim = n
					break
				}
			}
			twoOrders(w, host, victim, one.signs)
			for i := range 40 {
				_ = honest[i%len(honest)].Say(fmt.Sprint("message ", i))
				w.Run(100)
			}
			together := func() bool {
				for _, n := range honest {
					f := n.chat.Facts().State()
					if f.Head != honest[0].chat.Facts().State().Head || f.Head.Line == 0 || len(n.chat.Views().Unsettled()) > 0 || f.Position != 41 {
						return false
					}
				}
				return true
			}
			if !w.Until(40_000, together) {
				t.Fatalf("the honest members are not in one order again\n%s%v", w.Describe(), w.Err())
			}
			if w.Err() != nil {
				t.Fatal(w.Err())
			}
		})
	}
}

// TestAHostThatLeavesSomebodyOutIsReplaced: what an author says reaches everybody
// within a minute, though the host behaves as if it had never come.
func TestAHostThatLeavesSomebodyOutIsReplaced(t *testing.T) {
	longtest.Only(t)
	for _, people := range some([]int{3, 5, 8}) {
		t.Run(fmt.Sprint(people), func(t *testing.T) {
			w := live(t, 52, people, lan)
			w.Run(10_000)
			host := w.Host()
			author := others(w, host)[people-2]
			w.tamper = func(_ *Node, f session.Outgoing) bool {
				events := f.Frame.GetEvents()
				if f.To != host.ID || events == nil {
					return false
				}
				events.Events = slices.DeleteFunc(events.Events, func(raw *wire.Event) bool {
					e, err := wire.ReadEvent(raw)
					return err == nil && e.ID.Device == author.ID
				})
				return true
			}
			_ = author.Say("does anybody hear me?")
			for i := range 20 {
				_ = others(w, author)[i%(people-1)].Say("nice weather")
				w.Run(1_000)
			}
			id := author.Sent[len(author.Sent)-1]
			for _, n := range w.Nodes {
				if n != host && n.chat.Facts().State().Members[author.ID].LastSeq < id.Seq {
					t.Errorf("%s has not settled it after 20 s", n.Name)
				}
			}
			if w.Host() == host || w.Err() != nil {
				t.Fatalf("%s hosts still\n%s%v", host.Name, w.Describe(), w.Err())
			}
		})
	}
}

// TestAConvictionEndsWithTheNextHost: only one member has convicted the host, who hands over at that
// moment. That member must not stay apart, because it would no longer compare its log with the others'.
func TestAConvictionEndsWithTheNextHost(t *testing.T) {
	w := live(t, 51, 4, lan)
	w.Run(30_000)
	host := w.Host()
	alone := w.Nodes[slices.IndexFunc(w.Nodes, func(n *Node) bool { return !host.chat.Facts().State().Votes(n.ID) })]
	alone.input(func() { alone.chat.Hosts().SetLie(session.Lie{Host: host.ID, Term: host.chat.Facts().State().Term}) })
	host.input(func() { _ = host.chat.At(host.clock()).Hosting().Handover(nil) })
	w.Run(10_000)
	if w.Host() == host || alone.chat.Hosts().DistrustsHost() {
		t.Fatalf("%s is still apart\n%s", alone.Name, w.Describe())
	}
	settle(t, w, 10_000)
}
