package chat

import (
	"crypto/ed25519"
	"errors"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// keeper brings a keeper into a room.
func (r *room) keeper() *guest {
	r.t.Helper()
	g := &guest{Author: ledgertest.NewAuthor(70), room: r, disk: journaltest.NewDisk()}
	r.guests = append(r.guests, g)
	r.keeps(g, r.guests[0], r.invited(r.guests[0], 1))
	return g
}

// keeps has a guest ask a member until it is a keeper.
func (r *room) keeps(g, by *guest, invite ed25519.PrivateKey) {
	r.t.Helper()
	ask, _ := r.wishWith(g.Author, invite, func(b *wire.JoinBody) { b.Keeper, b.KeyPackageHash = true, nil })
	ask.KeyPackage = nil
	for range 100 {
		answer := by.chat.HandleJoinRequest(r.clock(), g.ID, "10.0.0.9:1", ask)
		r.run(50)
		if answer.GetState() != wire.JoinAnswer_WELCOME {
			continue
		}
		base := &wire.Base{}
		_ = wire.Unmarshal(wire.Marshal(answer.GetBase()), base)
		if _, err := checkKeeperBase(base, by.chat.facts.ChatID(), g.ID, nil); err != nil {
			r.t.Fatalf("%s refuses its base: %v", g.Name, err)
		}
		c, err := Enter(g.config(), r.clock(), base, nil)
		if err != nil {
			r.t.Fatal(err)
		}
		g.chat = c
		r.connect(g)
		return
	}
	r.t.Fatalf("%s does not become a keeper\n%s", g.Name, r)
}

// TestWhatAKeeperMaySend has a keeper send everything that members send each other.
func TestWhatAKeeperMaySend(t *testing.T) {
	r := newRoom(t, 2)
	keeper, member := r.keeper(), r.guests[1]
	for _, c := range []struct {
		name  string
		frame *wire.Frame
		may   bool
	}{
		{"what it has", &wire.Frame{Kind: &wire.Frame_Have{Have: &wire.Have{}}}, true},
		{"that it goes offline", &wire.Frame{Kind: &wire.Frame_Goodbye{Goodbye: &wire.Goodbye{}}}, true},
		{"a wish for keys", &wire.Frame{Kind: &wire.Frame_KeysAsk{KeysAsk: &wire.KeysAsk{}}}, false},
		{"keys", &wire.Frame{Kind: &wire.Frame_KeysInfo{KeysInfo: &wire.KeysInfo{}}}, false},
		{"a wish to read", &wire.Frame{Kind: &wire.Frame_RevealAsk{RevealAsk: &wire.RevealAsk{From: 1, To: 9}}}, false},
		{"contents", &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: &wire.Revealed{}}}, false},
		{"an external commit", &wire.Frame{Kind: &wire.Frame_Rejoin{Rejoin: &wire.Rejoin{}}}, false},
		{"a judgement", &wire.Frame{Kind: &wire.Frame_Judge{Judge: &wire.Judge{}}}, false},
		{"a wish for another host", &wire.Frame{Kind: &wire.Frame_HandoverAsk{HandoverAsk: &wire.HandoverAsk{}}}, false},
		{"a suspicion", &wire.Frame{Kind: &wire.Frame_Suspicion{Suspicion: &wire.Suspicion{}}}, false},
		{"a wish to continue the chat", &wire.Frame{Kind: &wire.Frame_ContinueAsk{ContinueAsk: &wire.ContinueAsk{}}}, false},
		{"a status", &wire.Frame{Kind: &wire.Frame_Status{Status: &wire.Status{}}}, false},
		{"delays", &wire.Frame{Kind: &wire.Frame_Latency{Latency: &wire.Latency{}}}, false},
		{"a knock", &wire.Frame{Kind: &wire.Frame_Knock{Knock: &wire.Knock{}}}, false},
		{"that it is typing", &wire.Frame{Kind: &wire.Frame_Typing{Typing: &wire.Typing{}}}, false},
	} {
		c.frame.Chat = keeper.chat.facts.RawChatID()
		if err := member.chat.Step(r.clock(), keeper.ID, c.frame); errors.Is(err, ErrStranger) == c.may {
			t.Errorf("a keeper sends %s: %v; it may: %v", c.name, err, c.may)
		}
	}
	if _, err := keeper.chat.At(r.clock()).outbox.SendText("let me in", nil, ""); err == nil {
		t.Error("a keeper can write")
	}
	r.tap = func(raw []byte) {
		if f := (&wire.Frame{}); wire.Unmarshal(raw, f) == nil && f.GetLatency() != nil {
			t.Errorf("a keeper sends measurements, which members refuse")
		}
	}
	r.run(1_000) // it learns who is host
	keeper.chat.At(r.clock()).hosting.RecordLatency(member.ID, 1000, 2000, 0, false)
	r.run(1_000)
}

// TestAKeeperCannotMakeUpAnOrder has a keeper tell a member without a host that somebody
// became host. That counts only if a majority of the voters has signed it.
func TestAKeeperCannotMakeUpAnOrder(t *testing.T) {
	longtest.Only(t)
	for _, c := range []struct {
		name  string
		signs func(r *room, keeper *guest) *guest
		takes bool
	}{
		{"a keeper", func(_ *room, keeper *guest) *guest { return keeper }, false},
		{"a member without a vote", func(r *room, _ *guest) *guest { return r.voter(false) }, false},
		{"a voter", func(r *room, _ *guest) *guest { return r.voter(true) }, false},
		{"two voters", func(r *room, _ *guest) *guest { return r.voter(true) }, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRoom(t, 4)
			keeper := r.keeper()
			r.run(1_000)
			victim, signer := r.guests[0], c.signs(r, keeper)
			r.loses(victim)
			r.run(3_000) // it may take a host a little over two seconds to see that it is alone
			victim.chat.links.Connected(r.clock(), keeper.ID)
			before := victim.chat.facts.State().Head
			frame := madeUp(victim.chat.facts.State(), signer)
			if order := frame.GetSettled(); c.takes {
				order.Signed.Acks = append(order.Signed.Acks, wire.SealHead(victim.Key, victim.chat.facts.ChatID(), wire.GetHead(order.Head)))
			}
			_ = victim.chat.Step(r.clock(), keeper.ID, frame)
			if took := victim.chat.facts.State().Head != before; took != c.takes {
				t.Errorf("an order signed by %s is taken: %v", c.name, took)
			}
		})
	}
}

// voter returns a guest that has a vote, or the one that has none, and is not the first.
func (r *room) voter(votes bool) *guest {
	for _, g := range r.guests[1:] {
		if f := r.guests[0].chat.facts.State(); f.IsMember(g.ID) && f.Votes(g.ID) == votes {
			return g
		}
	}
	r.t.Fatal("the founder is the one without a vote")
	return nil
}

// madeUp is the answer of a keeper that tells that the signer became host.
func madeUp(f *ledger.State, signer *guest) *wire.Frame {
	record := wire.SealRecord(signer.Key, &wire.RecordBody{Chat: f.Chat[:], Line: f.Head.Line, Term: f.Term + 1, Kind: &wire.RecordBody_Host{
		Host: &wire.HostRecord{Council: [][]byte{signer.ID[:]}},
	}})
	head := demes.Head{Line: f.Head.Line, Index: f.Head.Index + 1, Hash: ledger.NextHash(f.Head.Hash, f.LogMs, wire.RecordHash(record))}
	return &wire.Frame{Chat: f.Chat[:], Line: head.Line, Kind: &wire.Frame_Settled{Settled: &wire.Settled{
		From: head.Index, Head: wire.PutHead(head), Answer: true, Last: true, Signed: wire.SealHead(signer.Key, f.Chat, head),
		Entries: []*wire.SettledEntry{{
			Term: f.Term + 1, LogMs: f.LogMs, Line: head.Line, Slot: f.Slot + 1, What: &wire.SettledEntry_Record{Record: record},
		}},
	}}}
}

// TestAKeeperDeletesWhatEverybodyHas has a keeper hold what a member lacks, for as long as it
// may, across a restart.
func TestAKeeperDeletesWhatEverybodyHas(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 2)
	ann, bo, keeper := r.guests[0], r.guests[1], r.keeper()
	says := func(text string) {
		if _, err := ann.chat.At(r.clock()).outbox.SendText(text, nil, ""); err != nil {
			t.Fatal(err)
		}
		r.run(1_000)
	}
	has := func(when string, want int) {
		t.Helper()
		messages := 0
		for _, e := range keeper.disk.Entries {
			if e.Position != 0 {
				messages++
			}
		}
		if messages != want {
			t.Fatalf("%s the keeper has %d messages, want %d\n%s", when, messages, want, r)
		}
	}
	says("for both")
	has("at first", 1)
	r.run(2*PruneInterval + 1_000)
	has("when both have it,", 0)

	r.loses(bo)
	r.guests = r.others(bo)
	says("for who sleeps")
	r.run(2*PruneInterval + 1_000)
	has("while one sleeps,", 1)
	r.loses(keeper)
	c, err := Open(keeper.config(), r.clock(), keeper.disk.Load())
	if err != nil {
		t.Fatal(err)
	}
	keeper.chat = c
	r.connect(keeper)
	r.run(2*PruneInterval + 1_000)
	has("after a restart", 1)

	keeper.chat.retention.size = MaxShelf + 1
	says("one too many")
	r.run(2_000)
	has("with a full disk", 0)
	says("for who never wakes")
	has("of a new message", 1)
	r.ahead += RetentionPeriod + hour
	r.run(PruneInterval + 1_000)
	has("after half a year", 0)

	r.guests = append(r.guests, bo)
	r.connect(bo)
	r.run(5_000)
	if bo.chat.facts.State().Head != ann.chat.facts.State().Head {
		t.Errorf("who was away for too long does not get the rest from the member\n%s", r)
	}
}

// TestMembersLearnWhereAKeeperIs has a keeper move again and again. The host tells the members,
// but not each time.
func TestMembersLearnWhereAKeeperIs(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 3)
	keeper, member := r.keeper(), r.others(r.host())[0]
	r.run(1_000)
	moves := func(address string) {
		for _, g := range r.guests {
			if g != keeper { // each is connected with it, and only one writes
				g.chat.At(r.clock()).membership.JoinServer().RecordKeeperAddresses(keeper.ID, []string{address, "/ip4/192.168.1.2/tcp/4001"})
			}
		}
	}
	known := func() string { return member.chat.facts.State().Keepers[keeper.ID].Addresses[0] }
	told := func() (times int) {
		for _, e := range member.disk.Entries {
			if e.Event != nil && e.Event.Kind == demes.KindKeeper {
				times++
			}
		}
		return times - 1 // one let it in
	}
	moves("/ip4/5.0.0.1/tcp/4001")
	r.run(membership.KeeperAddressDelay / 2)
	moves("/ip4/5.0.0.2/tcp/4001")
	r.run(membership.KeeperAddressDelay * 3 / 4)
	if told() != 0 {
		t.Errorf("members are told where the keeper is before that is steady: %s", known())
	}
	r.run(membership.KeeperAddressDelay)
	if known() != "/ip4/5.0.0.2/tcp/4001" || told() != 1 {
		t.Fatalf("told %d times, members look for the keeper at %s", told(), known())
	}
	for _, address := range []string{"/ip4/5.0.0.3/tcp/4001", "/ip4/5.0.0.4/tcp/4001", "/ip4/5.0.0.5/tcp/4001"} {
		moves(address)
		r.run(2 * membership.KeeperAddressDelay)
	}
	if known() != "/ip4/5.0.0.2/tcp/4001" {
		t.Errorf("a keeper that moves all the time has its place told again after a minute")
	}
	r.run(3 * membership.MinKeeperAddressInterval)
	if known() != "/ip4/5.0.0.5/tcp/4001" || told() != 2 {
		t.Errorf("told %d times, members look for the keeper at %s", told(), known())
	}
}

func TestAKeeperGetsNoReadMarks(t *testing.T) {
	r := newRoom(t, 2)
	keeper, host := r.keeper(), r.host()
	_, err := host.chat.At(r.clock()).outbox.SendText("hello", nil, "")
	r.done(host, err)
	for _, g := range r.others(keeper) {
		g.chat.At(r.clock()).outbox.ReadMarks().MarkRead(1)
	}
	r.run(5_000)
	host.chat.At(r.clock()).hosting.BroadcastFinalHead()
	told := map[demes.DeviceID]uint64{}
	for _, f := range host.sent() {
		for _, one := range f.Frame.GetStatus().GetHeld() {
			told[f.To] += one.GetRead()
		}
	}
	for _, g := range r.others(host) {
		if marks, got := told[g.ID]; !got || (marks == 0) != (g == keeper) {
			t.Errorf("%s gets a status: %v, with %d read marks", g.Name, got, marks)
		}
	}
}

func TestAKeeperDeletesWhatNeverSettles(t *testing.T) {
	r := newRoom(t, 2)
	keeper, host := r.keeper(), r.host()
	r.loses(host)
	r.guests = r.others(host)
	author := r.guests[0]
	says := func() {
		if _, err := author.chat.At(r.clock()).outbox.SendText("anybody?", nil, ""); err != nil {
			t.Fatal(err)
		}
		r.run(5_000)
	}
	holdsAfter := func(ms int64, want int) {
		t.Helper()
		r.loses(keeper)
		r.guests, r.ahead = []*guest{keeper}, r.ahead+ms
		c, err := Open(keeper.config(), r.clock(), keeper.disk.Load())
		if err != nil {
			t.Fatal(err)
		}
		keeper.chat = c
		c.retention.prune()
		keeper.sent()
		if len(keeper.disk.Held) != want {
			t.Fatalf("the keeper holds %d events, want %d", len(keeper.disk.Held), want)
		}
		r.guests = append(r.guests, author)
		r.connect(keeper)
	}
	says()
	holdsAfter(RetentionPeriod-hour, 1)
	says()
	holdsAfter(RetentionPeriod-hour, 2)
	holdsAfter(2*hour, 0)
	says()
	holdsAfter(hour, 3) // the author has brought them again
}

func TestAKeeperKeepsAMonthOfWhatMayHaveATimer(t *testing.T) {
	longtest.Only(t)
	for name, timers := range map[string][]int64{"none": nil, "on": {3600}, "turned off": {3600, 0}} {
		r := newRoom(t, 2)
		keeper, host := r.keeper(), r.host()
		away := r.others(host)[0]
		r.loses(away)
		r.guests = r.others(away)
		for _, seconds := range timers {
			if err := host.chat.At(r.clock()).outbox.SetSettings(demes.SettingsView{DisappearAfterS: seconds}); err != nil {
				t.Fatal(err)
			}
			r.run(2_000)
		}
		if _, err := host.chat.At(r.clock()).outbox.SendText("for later", nil, ""); err != nil {
			t.Fatal(err)
		}
		r.run(2_000)
		for days, isKept := range map[int64]bool{29: true, 31: timers == nil} {
			now := r.clock()
			now.Wall += days * 24 * hour
			c, err := Open(keeper.config(), now, keeper.disk.Load())
			if err != nil {
				t.Fatal(err)
			}
			if upTo, _ := c.retention.pruneBound(); (upTo < c.facts.State().Head.Index) != isKept {
				t.Errorf("timer %s, after %d days: the log is pruned to %d of %d", name, days, upTo, c.facts.State().Head.Index)
			}
		}
	}
}
