package chat

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// TestNothingLeavesBeforeItIsDurable takes an output whose batch cannot be made
// durable. By the contract its frames are dropped with it: the chat is opened
// again from what the disk has, and nobody was told anything that is lost (D1).
func TestNothingLeavesBeforeItIsDurable(t *testing.T) {
	r := newRoom(t, 3)
	g := r.backup()
	if _, err := g.chat.At(r.clock()).outbox.SendText("acknowledged", nil, ""); err != nil {
		t.Fatal(err)
	}
	r.pump()
	if _, err := g.chat.At(r.clock()).outbox.SendText("never durable", nil, ""); err != nil {
		t.Fatal(err)
	}
	out, more := g.chat.Output()
	if !more || out.Batch == nil || len(out.Frames) == 0 {
		t.Fatalf("a message asks for a batch and frames, got %+v", out)
	}
	c, err := Open(g.config(), r.clock(), g.disk.Load()) // the batch is lost
	if err != nil {
		t.Fatal(err)
	}
	for _, other := range r.guests {
		if other != g {
			other.chat.links.Disconnected(r.clock(), g.ID)
		}
	}
	g.chat = c
	r.connect(g)
	r.goesOn()
	texts := map[string]int{}
	for _, s := range r.host().disk.Entries {
		if s.Position != 0 {
			said, err := wire.OpenContent(s.Event, r.host().disk.Contents[s.Event.ID].Plain)
			if err != nil {
				t.Errorf("the host cannot read %s: %v", s.Event.ID, err)
			}
			texts[said.GetText()]++
		}
	}
	if texts["acknowledged"] != 1 || texts["never durable"] != 0 {
		t.Errorf("settled are %v, want what was acknowledged once, and not what was lost", texts)
	}
}

// TestARemovedVoterComesToRest removes a voter in the same turn in which its user writes.
// The message can't be sent any more, and the chat must not try again and again.
func TestARemovedVoterComesToRest(t *testing.T) {
	r := newRoom(t, 3)
	g := r.backup()
	if _, err := g.chat.At(r.clock()).outbox.SendText("too late", nil, ""); err != nil {
		t.Fatal(err)
	}
	g.chat.facts.State().Members[g.ID].Leaving = true // as a removal does that came too late for its epoch
	for turns := 0; g.turn(); turns++ {
		if turns == 100 {
			t.Fatal("the chat does not come to rest")
		}
	}
}

// TestAChatThatIsNotAdvancedVouchesForNothing never advances a chat: it does not
// say that it holds, has voted for or has settled what may not be durable.
func TestAChatThatIsNotAdvancedVouchesForNothing(t *testing.T) {
	r := newRoom(t, 3)
	g, host := r.backup(), r.host()
	if _, err := host.chat.At(r.clock()).outbox.SendText("to be settled", nil, ""); err != nil {
		t.Fatal(err)
	}
	durable := g.chat.facts.Log().Durable()
	first := true
	for range 40 { // the others go on; this one's disk hangs in its first output
		for _, other := range r.guests {
			if other != g {
				other.turn()
			}
		}
		if !first {
			continue
		}
		if out, more := g.chat.Output(); more && out.Batch != nil {
			first = false
		}
	}
	if first {
		t.Fatal("the chat asked for no batch")
	}
	if g.chat.facts.Log().Durable() != durable {
		t.Errorf("the log is durable up to %d, want %d", g.chat.facts.Log().Durable(), durable)
	}
	if err := host.tells(g, &wire.Frame{Kind: &wire.Frame_Fetch{Fetch: &wire.Fetch{From: durable}}}); err != nil {
		t.Fatal(err)
	}
	for range 5 {
		out, _ := g.chat.Output()
		for _, f := range out.Frames {
			if raft := f.Frame.GetRaft(); raft != nil {
				t.Errorf("a Raft message leaves while the one before is not durable")
			}
			for _, entry := range f.Frame.GetSettled().GetEntries() {
				if entry.GetEvent() != nil && f.Frame.GetSettled().GetFrom() > durable {
					t.Errorf("an entry is handed on that is not durable")
				}
			}
		}
	}
}

func TestARestartReplaysWhatTheStateLacks(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 3)
	for range snapshots.SaveInterval / 3 {
		r.goesOn()
	}
	again := r.reopened(t)
	for _, g := range again.guests {
		if g.chat.facts.State().Position != r.host().chat.facts.State().Position {
			t.Errorf("%s is at position %d after a restart, was %d", g.Name, g.chat.facts.State().Position, r.host().chat.facts.State().Position)
		}
	}
	again.goesOn()
}

func TestADamagedLogIsNotFolded(t *testing.T) {
	r := newRoom(t, 2)
	r.goesOn()
	g := r.guests[0]
	for _, c := range []struct {
		name   string
		damage func(s []journal.Entry)
	}{
		{"another hash", func(s []journal.Entry) { s[len(s)-1].Hash[0] ^= 1 }},
		{"another stamp", func(s []journal.Entry) { s[len(s)-1].LogMs += 1_000_000 }},
		{"a record that does not decode", func(s []journal.Entry) { s[len(s)-1].Event, s[len(s)-1].Record = nil, []byte{0xff} }},
		{"another line", func(s []journal.Entry) { s[len(s)-1].Line++ }},
	} {
		disk := g.disk.Clone()
		c.damage(disk.Entries)
		cfg := g.config()
		cfg.Log = disk
		if _, err := Open(cfg, r.clock(), disk.Load()); err == nil {
			t.Errorf("a log with %s is opened", c.name)
		}
	}
	for name := range g.disk.Values {
		disk := g.disk.Clone()
		disk.Values[name] = []byte{0xff, 0xff, 0xff}
		cfg := g.config()
		cfg.Log = disk
		_, _ = Open(cfg, r.clock(), disk.Load()) // an error or a chat, never the end of the program
	}
}

// TestALongWayIsProvenBeforeItIsTaken fetches more than may be kept unproven: it
// is walked once for its heads, and then taken part by part.
func TestALongWayIsProvenBeforeItIsTaken(t *testing.T) {
	longtest.Only(t)
	from, to, entries, end := longLog(t, replication.MaxChainBytes/demes.MaxText+200)
	c := to
	begun, err := lines.ReadContinuation(wire.Marshal(&wire.Continuation{Chat: c.facts.RawChatID(), Base: wire.PutHead(end), First: from[:]}), c.facts.ChatID())
	if err != nil {
		t.Fatal(err)
	}
	c.facts.Lines().Add(begun) // this device goes to a line that begins at the end
	c.recovery.StartSwitch(begun.Line, rollback.Permit{})
	c.owner.Connect(from)
	at := c.facts.State().Head.Index + 1
	serve := func(lie bool) (taken int, most int) {
		for range 2_000 {
			if asked := fetches(c); len(asked) > 0 {
				at = asked[len(asked)-1]
			}
			if c.facts.State().Head.Index >= end.Index {
				return taken, most
			}
			part := entries[at-1 : min(int(at)+15, len(entries))]
			m := &wire.Settled{From: at, Answer: true, Head: wire.PutHead(end)}
			for _, s := range part {
				entry := session.PutEntry(s, false)
				if lie && s.Index == end.Index-3 {
					entry.LogMs++
				}
				m.Entries = append(m.Entries, entry)
			}
			before := c.facts.State().Head.Index
			err := c.replication.StepSettled(from, m)
			if lie && err != nil {
				return taken, most
			}
			if err != nil {
				t.Fatal(err)
			}
			taken += int(c.facts.State().Head.Index - before)
			most = max(most, int(c.facts.State().Head.Index-before)*demes.MaxText) // what is taken at once was kept until then
		}
		t.Fatal("never arrives")
		return
	}
	start := c.facts.State().Head
	if taken, _ := serve(true); taken != 0 || c.facts.State().Head != start || !c.replication.IsDistrusted(from) {
		t.Fatalf("%d entries of a lie were taken; the liar is known: %v", taken, c.replication.IsDistrusted(from))
	}
	c.replication.TrustAgain()
	taken, most := serve(false)
	if c.facts.State().Head.Index != end.Index || c.facts.State().Head.Hash != end.Hash {
		t.Fatalf("the way ends at %s after %d entries, want %s", c.facts.State().Head, taken, end)
	}
	if most > replication.MaxChainBytes {
		t.Errorf("%d bytes were kept unproven, want at most %d", most, replication.MaxChainBytes)
	}
}

// TestWhoWentAnotherWayIsNotAskedAllTheTime: the other device left this line before the place where
// this one has to go. So its answers do not help. If each led to the next question, the two would
// send each other the same for ever.
func TestWhoWentAnotherWayIsNotAskedAllTheTime(t *testing.T) {
	from, c, entries, end := longLog(t, 20)
	begun, err := lines.ReadContinuation(wire.Marshal(&wire.Continuation{Chat: c.facts.RawChatID(), Base: wire.PutHead(end), First: from[:]}), c.facts.ChatID())
	if err != nil {
		t.Fatal(err)
	}
	c.facts.Lines().Add(begun)
	c.recovery.StartSwitch(begun.Line, rollback.Permit{})
	c.owner.Connect(from)
	const elsewhere = 77
	asked, at := 0, c.facts.State().Head.Index+1
	for range 20 {
		m := &wire.Settled{From: at, Answer: true, Last: true, Head: &wire.Head{Line: elsewhere, Index: end.Index, Hash: end.Hash[:]}}
		for _, s := range entries[at-1:] {
			entry := session.PutEntry(s, false)
			if s.Index > end.Index-5 {
				entry.Line = elsewhere
			}
			m.Entries = append(m.Entries, entry)
		}
		if err := c.replication.StepSettled(from, m); err != nil {
			t.Fatal(err)
		}
		for _, at = range fetches(c) {
			asked++
		}
	}
	if asked > 2 {
		t.Errorf("asked %d times in the same moment", asked)
	}
	if c.replication.IsDistrusted(from) {
		t.Error("it counts as a liar, and has told the truth")
	}
}

// fetches does all outputs of a chat without a disk, and returns from which indices it asks for the log.
func fetches(c *Chat) (from []uint64) {
	for out, more := c.Output(); more; out, more = c.Output() {
		for _, f := range out.Frames {
			if m := f.Frame.GetFetch(); m != nil {
				from = append(from, m.GetFrom())
			}
		}
		c.Advance()
	}
	return from
}

// longLog is a log of n large messages, and a chat that has only its beginning.
func longLog(t *testing.T, n int) (from demes.DeviceID, c *Chat, entries []journal.Entry, end demes.Head) {
	s := ledgertest.NewScript(t, 1)
	s.Joins(s.A[1])
	s.Starts()
	state, first := &wire.State{}, s.State.Head.Index
	_ = wire.Unmarshal(s.State.Encode(), state)
	text := make([]byte, demes.MaxText)
	for i := range text {
		text[i] = 'x'
	}
	disk := journaltest.NewDisk()
	for range first {
		entries = append(entries, journal.Entry{})
	}
	for range n {
		e := s.ContentEvent(s.A[0], demes.KindMessage, &wire.MessageContent{Text: string(text)})
		committed := s.Entry(e)
		committed.Slot = 0
		s.ApplyEntry(committed, ledger.Consumed, "")
		entries = append(entries, journal.Entry{Index: s.State.Head.Index, LogMs: s.State.LogMs, Hash: s.State.Head.Hash, Event: e})
	}
	fold, err := ledger.Decode(state, s.State.Group.Tree(), false)
	if err != nil {
		t.Fatal(err)
	}
	c = newChat(session.Config{Key: s.A[1].Key, Cert: s.A[1].Cert(), Log: disk, Rand: func() uint64 { return 1 }}, demes.Now{Mono: 1, Wall: ledgertest.Start}, fold)
	c.owner.BeginAfter(demes.Head{})
	c.owner.MarkLoaded()
	c.owner.SetPhase(demes.PhaseLive)
	c.status.MarkChecked()
	return s.A[0].ID, c, entries, s.State.Head
}
