package chat

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// These tests are about work that a chat puts off or leaves out, and what must hold all the same.

// brings hands events of one guest to another, and lets that one finish its turn.
func (g *guest) brings(to *guest, events ...*wire.Event) error {
	err := g.tells(to, &wire.Frame{Kind: &wire.Frame_Events{Events: &wire.Events{Events: events}}})
	for to.turn() {
	}
	return err
}

// writes has a guest send a message, and finish its turn.
func (g *guest) writes() demes.EventID {
	g.room.t.Helper()
	id, err := g.chat.At(g.room.clock()).outbox.SendText("hello", nil, "")
	if err != nil {
		g.room.t.Fatal(err)
	}
	for g.turn() {
	}
	return id
}

// followers returns all guests but the host, those without a vote first.
func (r *room) followers() (out []*guest) {
	for _, votes := range []bool{false, true} {
		for _, g := range r.guests {
			if g != r.host() && g.chat.facts.HasVote() == votes {
				out = append(out, g)
			}
		}
	}
	return out
}

// skipsTo sets the clock to the end of a wait, which has to come before anything is sent again.
func (r *room) skipsTo(at int64) {
	r.t.Helper()
	if wait, most := at-r.now, r.guests[0].chat.facts.Config().Timing.Resend; wait <= 0 || wait >= most {
		r.t.Fatalf("the wait ends in %d ms, want less than %d and more than none", wait, most)
	}
	r.now = at
}

func TestAPostponedMessageIsStoredInTime(t *testing.T) {
	longtest.Only(t)
	for name, then := range map[string]func(from, to *guest){
		"when its receipt is due, even if nobody gets that": func(from, to *guest) {
			to.chat.links.Disconnected(to.room.clock(), from.ID)
			to.room.skipsTo(to.chat.replication.ReceiptsAt())
			to.chat.Tick(to.room.clock())
		},
		"before the store is read":           func(_, to *guest) { to.chat.StoreNow() },
		"before the device says what it has": func(from, to *guest) { to.chat.peers.SendHave(from.ID, true) },
		"before the device answers it":       func(_, to *guest) { to.writes() },
		"when too many wait": func(_, to *guest) {
			third := to.room.host()
			_ = third.brings(to, signed(to.room, third, maxDeferredMessages)...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t, 3)
			from, to := r.followers()[0], r.followers()[1]
			id := from.writes()
			for to.turn() {
			}
			if v, _ := to.chat.contents.Views().Find(id); v.Text != "hello" || len(to.disk.Load().Tail) != 0 {
				t.Fatalf("a new message shows %q, and %d events are stored; want its text, and none", v.Text, len(to.disk.Load().Tail))
			}
			then(from, to)
			to.turn()
			if entry, stored, _ := to.disk.Event(to.chat.facts.ChatID(), id); !stored || wire.TextIn(entry.Event.Plain) != "hello" {
				t.Error("the next output does not store the message with its text")
			}
		})
	}
}

func TestAPostponedMessageCanBeReadAfterACrash(t *testing.T) {
	r := newRoom(t, 3)
	id := r.followers()[0].writes()
	r.followers()[1].turn()
	r = r.reopened(t)
	r.goesOn()
	for _, g := range r.guests {
		if entry, _, _ := g.disk.Event(g.chat.facts.ChatID(), id); entry.Position == 0 || wire.TextIn(entry.Event.Plain) != "hello" {
			t.Errorf("%s has not settled the message with its text", g.Name)
		}
	}
}

func TestAPostponedMessageThatIsDroppedIsNotStored(t *testing.T) {
	r := newRoom(t, 3)
	from, to := r.followers()[0], r.followers()[1]
	from.writes()
	to.turn()
	to.chat.dropEvents(to.chat.facts.Pending().Logs[from.ID], nil)
	to.chat.facts.Pending().Drop(from.ID)
	to.turn()
	if n := len(to.disk.Load().Tail); n != 0 {
		t.Errorf("%d dropped events are on the disk", n)
	}
}

func TestABurstNamesEachDependencyOnce(t *testing.T) {
	r := newRoom(t, 3)
	ann, bo, host := r.followers()[0], r.followers()[1], r.host()
	host.busy = true
	order := []demes.EventID{ann.writes(), bo.writes(), bo.writes(), ann.writes(), bo.writes()}
	events := make([]*wire.Event, len(order))
	for i, want := range []int{0, 1, 0, 1, 1} {
		e := bo.chat.facts.Pending().Get(order[i])
		events[i] = wire.PutEvent(e)
		if len(e.After) != want {
			t.Errorf("message %d has %d dependencies, want %d", i+1, len(e.After), want)
		}
	}
	host.busy = false
	for _, e := range slices.Backward(events) {
		_ = bo.brings(host, e)
	}
	r.pump()
	for i, id := range order {
		if entry, _, _ := host.disk.Event(host.chat.facts.ChatID(), id); entry.Position != uint64(i+1) {
			t.Errorf("message %d has settled at position %d", i+1, entry.Position)
		}
	}
}

func TestAChangedCopyOfAPendingEventIsRefused(t *testing.T) {
	r := newRoom(t, 3)
	from, to := r.followers()[0], r.followers()[1]
	good := wire.PutEvent(from.chat.facts.Pending().Get(from.writes()))
	if to.chat.verifier.Known(good) == nil {
		t.Fatal("a pending event is not recognized")
	}
	bad := proto.CloneOf(good)
	for name, part := range map[string][]byte{"body": bad.Body, "signature": bad.Signature, "payload": bad.Payload} {
		for i := range part {
			part[i] ^= 0x81
			if from.brings(to, bad) == nil {
				t.Fatalf("a copy is accepted although byte %d of its %s differs", i, name)
			}
			part[i] ^= 0x81
		}
	}
}

func TestALargeChatShowsWhatDoesNotSettle(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, hosting.FullMatrixThreshold+1)
	host, reader := r.host(), r.followers()[0]
	r.run(10_000)       // no other timer is due soon
	id := host.writes() // no voter gets a turn to answer
	if reader.chat.facts.Pending().Get(id) != nil {
		t.Fatal("the host did not wait for the message to settle")
	}
	r.skipsTo(host.chat.replication.RelayAt())
	if host.chat.Deadline() > r.now {
		t.Fatalf("the host sleeps %d ms too long", host.chat.Deadline()-r.now)
	}
	host.chat.Tick(r.clock())
	host.turn()
	if reader.chat.facts.Pending().Get(id) == nil {
		t.Error("a member without a vote does not get the message")
	}
}

func TestReadingIsReportedNowAndThen(t *testing.T) {
	r := newRoom(t, 3)
	for range 5 {
		r.goesOn()
	}
	for _, reader := range []*guest{r.backup(), r.host()} {
		r.run(3_000)
		reports := 0
		r.tap = func(raw []byte) {
			if f := (&wire.Frame{}); wire.Unmarshal(raw, f) == nil && f.GetMarks() != nil {
				reports++
			}
		}
		last := reader.chat.facts.State().Position
		for position := range last {
			reader.chat.At(r.clock()).outbox.ReadMarks().MarkRead(position + 1)
			r.pump()
		}
		r.run(2_000)
		if reports > 2 {
			t.Errorf("%s reads %d messages and sends %d reports, want the first and the last", reader.Name, last, reports)
		}
		for _, g := range r.guests {
			if g != reader && g.chat.reads.ReadBy(reader.ID) != last {
				t.Errorf("%s thinks that %s has read %d of %d messages", g.Name, reader.Name, g.chat.reads.ReadBy(reader.ID), last)
			}
		}
	}
}

func TestRememberedHashesAreThoseOfTheLog(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 3)
	for range 30 {
		r.goesOn()
	}
	g := r.host()
	for _, entry := range g.disk.Entries {
		if hash, here := g.chat.facts.HashAt(entry.Index); !here || hash != entry.Hash {
			t.Fatalf("the hash at index %d is not that of the log", entry.Index)
		}
	}
}

func TestAHostCanHandOverRightAfterAFlood(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 3)
	host := r.host()
	for range session.CheckpointInterval + 50 { // no time passes, so no report is due by the clock
		host.writes()
		r.pump()
	}
	if err := host.chat.At(r.clock()).hosting.Handover(nil); err != nil {
		t.Errorf("everybody has all messages, but the host says: %v", err)
	}
}
