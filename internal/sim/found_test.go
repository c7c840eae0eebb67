package sim

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
)

// What follows are defects that seeds found, played as short scripts.

// TestWhoIsLeftAloneGoesOnAfterARestart has the last one restart: nobody is there to
// compare memories with.
func TestWhoIsLeftAloneGoesOnAfterARestart(t *testing.T) {
	longtest.Only(t)
	for _, people := range []int{2, 3} {
		for last := range people {
			w := live(t, uint64(500+last), people, lan)
			w.Run(10_000)
			n := w.Nodes[last]
			for _, other := range others(w, n) {
				other.Crash()
				w.lost[other] = true
			}
			for range 2 {
				w.Run(5_000)
				n.continueWithoutLost()
				_ = n.Say("alone")
				settle(t, w, 30_000)
				n.Crash()
				if err := n.Start(); err != nil {
					t.Fatal(err)
				}
			}
			goOn(t, w, n)
		}
	}
}

// TestAVoterThatLeftServesAfterARestart has one of three voters leave and restart
// while another is away: the third needs it to settle that it left.
func TestAVoterThatLeftServesAfterARestart(t *testing.T) {
	for seed := uint64(510); seed < 510+worlds(5); seed++ {
		w := live(t, seed, 3, lan)
		settleQuiet(t, w)
		w.Run(10_000)
		rest := others(w, w.Host())
		leaver := rest[0]
		if leaver.index == 0 {
			leaver = rest[1]
		}
		left := func(n *Node, b *journal.Batch) {
			for _, s := range b.Settled {
				if n == leaver && s.Event != nil && s.Event.ID.Device == n.ID {
					w.At(0, n.Crash) // at once when it knows
				}
			}
		}
		w.onDurable = left
		leaver.input(func() { _ = leaver.chat.Leave(leaver.clock()) })
		w.Until(5_000, func() bool { return !leaver.up })
		w.onDurable = nil
		for _, n := range w.Nodes {
			n.Crash()
		}
		for _, n := range w.Nodes {
			if n == leaver || n.index == 0 {
				if err := n.Start(); err != nil {
					t.Fatal(err)
				}
			}
		}
		_ = w.Nodes[0].Say("who is there?")
		settle(t, w, 30_000)
	}
}

func TestAMessageThatIsAcknowledgedAtOnceStaysSentAfterARestart(t *testing.T) {
	w := live(t, 520, 3, lan)
	w.Run(10_000)
	host := w.Host()
	author, holder := others(w, host)[0], others(w, host)[1]
	host.Pause()
	_ = author.Say("bye")
	w.Run(30)
	holder.input(func() { holder.chat.Peers().SendHaveNow(author.ID) })
	w.Run(30)
	id := author.Sent[0]
	if !author.chat.Outbox().IsSent(id.Seq) {
		t.Fatal("the scene needs an acknowledgement")
	}
	restarted, err := chat.Open(author.config(), author.clock(), author.disk.Load())
	if err != nil {
		t.Fatal(err)
	}
	if !restarted.Outbox().IsSent(id.Seq) {
		t.Error("after a restart, the message waits again")
	}
}

// admitGuest has a new device join by a link of the founder.
func admitGuest(t *testing.T, w *World) *Node {
	t.Helper()
	if err := w.Invite(0, oldLink); err != nil {
		t.Fatal(err)
	}
	guest := w.addLate(1)[0]
	w.JoinBy(guest.index, 0, oldLink)
	w.Run(10_000)
	if !w.Live(guest.index) {
		t.Fatalf("the guest is not in\n%s", w.Describe())
	}
	return guest
}

// The one who returns knows only one member on the host's side, and that one had no vote.
func TestSettledMessagesReachWhoDoesNotKnowTheHost(t *testing.T) {
	longtest.Only(t)
	w := live(t, 521, 2, lan)
	w.Run(10_000)
	founder := w.Nodes[0]
	admitGuest(t, w)
	admitGuest(t, w)
	var witness *Node
	var voters []*Node
	for _, n := range w.Nodes {
		if founder.chat.Facts().State().Votes(n.ID) {
			voters = append(voters, n)
		} else {
			witness = n
		}
	}
	if len(voters) != 3 {
		t.Fatalf("the scene needs three voters\n%s", w.Describe())
	}
	author, absent := voters[0], voters[2]
	absent.Crash()
	host := admitGuest(t, w)
	admitGuest(t, w)
	_ = author.Say("while you were away")
	w.Run(60_000)
	old := w.Host()
	old.input(func() { _ = old.chat.At(old.clock()).Hosting().Handover(&host.ID) })
	if !w.Until(20_000, func() bool { return w.Host() == host }) {
		t.Fatalf("the scene needs a newcomer as host\n%s", w.Describe())
	}
	w.Run(1_000)
	w.Partition(absent.index)
	w.cut(absent, witness, false)
	startAll(t, []*Node{absent})
	if !w.Until(noticeTimeout, func() bool { return w.check.hasHad(absent, author.Sent[0]) }) {
		t.Fatalf("%s does not get the message from %s\n%s", absent.Name, witness.Name, w.Describe())
	}
}

// The carriers do not know the guest, so they take the answer without showing the guest's question. The reader knows
// the guest, and takes the answer only after the question.
func TestAnAnswerToAGuestTravelsThroughCarriersWhoDoNotKnowTheGuest(t *testing.T) {
	longtest.Only(t)
	w := live(t, 522, 7, lan)
	w.Run(20_000)
	author, reader := w.Nodes[0], w.Nodes[1]
	carriers := w.Nodes[5:7]
	for _, n := range carriers {
		n.Crash()
	}
	w.Run(5_000)
	guest := admitGuest(t, w)
	meet := func(pair ...*Node) {
		for _, n := range w.Nodes {
			n.Crash()
		}
		w.Run(5_000)
		startAll(t, pair)
		w.Run(5_000)
	}
	meet(author, guest)
	for _, n := range []*Node{guest, author} {
		_ = n.Say("hello")
		w.Run(1_000)
	}
	question, answer := guest.Sent[0], author.Sent[0]
	meet(author, carriers[0])
	meet(carriers...)
	for _, n := range carriers {
		if n.knows(guest) || !w.check.hasHad(n, answer) {
			t.Fatalf("the scene needs %s to have the answer, and not to know the guest\n%s", n.Name, w.Describe())
		}
	}
	meet(carriers[1], reader)
	for name, id := range map[string]demes.EventID{"question": question, "answer": answer} {
		if !w.check.hasHad(reader, id) {
			t.Errorf("the reader lacks the %s\n%s", name, w.Describe())
		}
	}

	// The others settle both, although neither author comes back.
	meet(w.Nodes[1:5]...)
	startAll(t, carriers)
	if !w.Until(60_000, w.Settled) {
		t.Fatalf("the messages do not settle\n%s", w.Describe())
	}
	for _, n := range carriers {
		if stored := n.disk.Values[replication.ValueCarried]; len(stored) > 0 {
			t.Errorf("%s still carries %d bytes", n.Name, len(stored))
		}
	}
}

func TestARenewedDeviceJoinsAfterTheOldOneHasLeft(t *testing.T) {
	w := live(t, 523, 3, lan)
	w.relinks = true
	old := w.Nodes[2]
	old.input(func() { _ = old.chat.Leave(old.clock()) })
	w.Run(20_000)
	old.deleteChat()
	old.renew(w.Nodes[0])
	if !w.Until(20_000, w.entered) {
		t.Fatalf("the new device is not let in\n%s", w.Describe())
	}
}
