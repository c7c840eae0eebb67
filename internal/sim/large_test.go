package sim

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/fanout"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// arrives has a member write, and checks that the message settles everywhere in time.
func (w *World) arrives(t *testing.T, within int64) {
	t.Helper()
	position := w.Host().chat.Facts().State().Position + 1
	_ = w.Nodes[hubs].Say(fmt.Sprint("number ", position))
	lacks := func(n *Node) bool { return n.chat.Facts().State().Position < position }
	if !w.Until(within, func() bool { return !slices.ContainsFunc(w.Up(), lacks) }) {
		t.Fatalf("message %d has not reached everybody within %d ms: %v", position, within, w.Err())
	}
}

// aVoter returns one that does not host.
func (w *World) aVoter() *Node {
	council := w.Host().chat.Facts().State().Council
	return w.node(council[slices.IndexFunc(council, func(d demes.DeviceID) bool { return d != w.Host().ID && w.node(d).up })])
}

// TestVotersShareTheUploadOfAVeryLargeChat plays one chat through all that can go wrong, since it is slow to build.
func TestVotersShareTheUploadOfAVeryLargeChat(t *testing.T) {
	longtest.Only(t)
	w := largeChat(t, fanout.Threshold+2, Net{DelayMin: 1, DelayMax: 3, Beat: 2_000})
	reader, last := w.Nodes[hubs+1], w.Nodes[len(w.Nodes)-1]
	step := func(name string, do func(t *testing.T)) {
		if !t.Run(name, do) {
			t.FailNow()
		}
		w.tamper = nil
		w.Run(70_000) // the host has forgotten who has failed it
	}
	step("budget", func(t *testing.T) {
		message, mark := w.uploads(t)
		t.Logf("a message: %+v; a read mark: %+v", message, mark)
		if message.host > 14_000 || message.most > 40_000 || mark.host > 1_600 || mark.most > 4_500 {
			t.Error("that is over the budget")
		}
	})
	step("the host's heartbeat overtakes what a voter passes on", func(t *testing.T) {
		voter, fetches := w.aVoter(), 0
		for _, n := range w.Nodes[hubs:] {
			l := voter.links[n.ID]
			defer func(was int64) { l.delay = was }(l.delay)
			l.delay = 900
		}
		w.tamper = func(_ *Node, f session.Outgoing) bool {
			if f.Frame.GetFetch() != nil {
				fetches++
			}
			return false
		}
		w.arrives(t, 2_000)
		if fetches > 0 {
			t.Errorf("%d members fetch, and are served by the host from then on", fetches)
		}
	})
	step("a voter forges", func(t *testing.T) {
		voter, state := w.aVoter(), last.chat.Facts().State()
		status := &wire.Frame{Chat: w.Chat[:], Kind: &wire.Frame_Status{Status: &wire.Status{Term: state.Term}}}
		goodbye := &wire.Frame{Chat: w.Chat[:], Kind: &wire.Frame_Goodbye{Goodbye: &wire.Goodbye{}}}
		otherChat := &wire.Frame{Chat: make([]byte, len(w.Chat)), Kind: status.GetKind()}
		for _, m := range []*wire.Forward{wire.SealForward(voter.key, status), wire.SealForward(w.Host().key, goodbye), wire.SealForward(w.Host().key, otherChat)} {
			if last.chat.Step(last.clock(), voter.ID, &wire.Frame{Chat: w.Chat[:], Kind: &wire.Frame_Forward{Forward: m}}) == nil {
				t.Errorf("a member takes %v", wire.Unwrap(&wire.Frame{Kind: &wire.Frame_Forward{Forward: m}}))
			}
		}
	})
	step("a voter confirms, and passes nothing on", func(t *testing.T) {
		voter := w.aVoter()
		w.tamper = func(from *Node, f session.Outgoing) bool {
			withholds := from == voter && f.Frame.GetForward() != nil
			if withholds {
				f.Frame.Kind = &wire.Frame_Typing{Typing: &wire.Typing{}}
			}
			return withholds
		}
		w.arrives(t, 10_000)
		w.arrives(t, 100)
	})
	step("a member is linked only to the host", func(t *testing.T) {
		for _, cut := range []bool{true, false} {
			for _, n := range others(w, w.Host())[:hubs-1] {
				w.cut(n, last, cut)
			}
			w.Run(5_000)
			w.arrives(t, 100)
		}
	})
	step("a voter dies", func(t *testing.T) {
		w.aVoter().Crash()
		w.arrives(t, 700)
		w.arrives(t, 100)
	})
	step("frames are lost, and the host dies", func(t *testing.T) {
		w.Net.Loss = 0.05
		for range 5 {
			w.arrives(t, 15_000)
		}
		w.Net.Loss = 0
		w.Host().Crash()
		if !w.Until(20_000, func() bool { return w.Host() != nil }) {
			t.Fatal("nobody takes over")
		}
		w.arrives(t, 15_000)
		position := w.Host().chat.Facts().State().Position
		reader.input(func() { reader.chat.At(reader.clock()).Outbox().ReadMarks().MarkRead(position) })
		w.Run(30_000)
		w.allKnow(t, reader)
	})
}

func TestAChatGrowsToItsLimit(t *testing.T) {
	longtest.Only(t)
	w, secret := live(t, 1, 1, Net{DelayMin: 1, DelayMax: 3, Suite: mls.XWing}), []byte("sixteen bytes !!")
	host := w.Host()
	if err := w.Invite(0, secret); err != nil {
		t.Fatal(err)
	}
	w.Run(1_000)
	w.ghosts(t, ledger.BaseMembers-1, secret)
	key, _ := wire.InviteKey(w.Chat, secret)
	guest := newNode(w, 2_000)
	guest.rules = wire.Rules
	ask := func() *wire.JoinAnswer {
		return host.chat.HandleJoinRequest(host.clock(), guest.ID, "127.0.0.1:1", guest.request(key))
	}

	// Nobody has renewed its keys, so the last commit and the last welcome are as large as they get.
	secret = []byte("the second link!")
	if err := w.Invite(0, secret); err != nil {
		t.Fatal(err)
	}
	w.Run(1_000)
	w.ghosts(t, ledger.MaxMembers-ledger.BaseMembers-1, secret)
	late := w.addLate(1)[0]
	late.rules = wire.Rules
	w.JoinBy(late.index, host.index, secret)
	if !w.Until(20_000, w.entered) || w.welcome > wire.MaxJoinAnswer {
		t.Fatalf("the last one is not let in, or its welcome has %d bytes: %v", w.welcome, w.Err())
	}
	t.Logf("the last welcome has %d bytes", w.welcome)
	if answer := ask(); answer.GetCode() != string(demes.CodeChatFull) {
		t.Fatalf("one more than may be: %v", answer)
	}
}
