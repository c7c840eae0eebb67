package chat

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// TestWhatAUserEntersAtItsLimits enters the largest value that there may be, and the
// next one.
func TestWhatAUserEntersAtItsLimits(t *testing.T) {
	r := newRoom(t, 2)
	c := r.guests[0].chat
	invite := func(uses uint32, ms int64) error {
		_, err := c.At(r.clock()).outbox.Invite(ledgertest.KeyOf(7_000).Public().(ed25519.PublicKey), uses, ms)
		return err
	}
	asks := func(question string, options ...string) error {
		_, err := c.At(r.clock()).Features().Polls.Send(question, &wire.Poll{Options: options}, "")
		return err
	}
	letters := func(n int64) string { return strings.Repeat("é", int(n)) }
	for _, c := range []struct {
		name  string
		most  int64
		enter func(n int64) error
	}{
		{"bytes of text", demes.MaxText, func(n int64) error {
			_, err := c.At(r.clock()).outbox.SendText(strings.Repeat("a", int(n)), nil, "")
			return err
		}},
		{"characters of a question", wire.MaxQuestion, func(n int64) error { return asks(letters(n), "yes") }},
		{"characters of an option", wire.MaxOption, func(n int64) error { return asks("?", letters(n)) }},
		{"options of a poll", wire.MaxOptions, func(n int64) error {
			var options []string
			for i := range n {
				options = append(options, fmt.Sprint(i))
			}
			return asks("?", options...)
		}},
		{"characters of a title", demes.MaxTitle, func(n int64) error { return c.At(r.clock()).metadata.Retitle(letters(n)) }},
		{"characters of a name", demes.MaxName, func(n int64) error { return c.At(r.clock()).outbox.Rename(letters(n), nil) }},
		{"uses of an invite", ledger.MaxInviteUses, func(n int64) error { return invite(uint32(n), 1_000) }},
		{"time that an invite is good", outbox.InviteMaxTTL, func(n int64) error { return invite(1, n) }},
		{"seconds until messages disappear", ledger.MaxDisappear / 1_000, func(n int64) error {
			return c.At(r.clock()).outbox.SetSettings(demes.SettingsView{DisappearAfterS: n})
		}},
		{"copies of a large file", ledger.BaseMembers, func(n int64) error {
			return c.At(r.clock()).outbox.SetSettings(demes.SettingsView{Copies: int(n)})
		}},
	} {
		if err := c.enter(c.most); err != nil {
			t.Errorf("%s: %d are refused: %v", c.name, c.most, err)
		}
		if err := c.enter(c.most + 1); err == nil {
			t.Errorf("%s: %d are taken, at most %d may be", c.name, c.most+1, c.most)
		}
	}
	r.goesOn()
}

func TestAFullOutboxTakesNothingMore(t *testing.T) {
	r := newRoom(t, 2)
	c := r.guests[0].chat
	c.outbox.Requeue(make([]journal.OutboxItem, outbox.MaxOutbox-1)...)
	if _, err := c.At(r.clock()).outbox.SendText("the last that fits", nil, ""); err != nil {
		t.Errorf("message %d that waits: %v", outbox.MaxOutbox, err)
	}
	problem := &demes.Error{}
	if _, err := c.At(r.clock()).outbox.SendText("one too many", nil, ""); !errors.As(err, &problem) || problem.Code != demes.CodeTooMany {
		t.Errorf("message %d that waits: %v, want %s", outbox.MaxOutbox+1, err, demes.CodeTooMany)
	}
}

// TestNobodyWritesFasterThanTheGroupFollows lets a member write much more than the host has
// settled. All of it arrives, but never more than a window at a time.
func TestNobodyWritesFasterThanTheGroupFollows(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 3)
	host := r.host()
	for _, g := range r.guests {
		c := g.chat
		for i := range 3 * outbox.Window {
			if _, err := c.At(r.clock()).outbox.SendText(fmt.Sprint(i), nil, ""); err != nil {
				t.Fatal(err)
			}
		}
		c.signer.seal()
		if held := len(c.facts.Pending().Logs[c.facts.Self()]); held != outbox.Window || !c.outbox.IsBacklogged() {
			t.Errorf("%s has signed %d events at a time, and %d may be", g.Name, held, outbox.Window)
		}
	}
	r.run(5_000)
	if n := host.chat.facts.State().Position; n != uint64(3*len(r.guests)*outbox.Window) {
		t.Errorf("only %d messages have settled", n)
	}
	for _, g := range r.guests {
		if g.chat.outbox.IsBacklogged() {
			t.Errorf("%s still waits", g.Name)
		}
	}
}

// TestWhoWritesWithoutEndCanRemoveSomebody: a commit comes after all that was written before it,
// so that must not wait for the host.
func TestWhoWritesWithoutEndCanRemoveSomebody(t *testing.T) {
	r := newRoom(t, 4)
	c := r.guests[0].chat
	gone := r.guests[slices.IndexFunc(r.guests, func(g *guest) bool { return !c.facts.State().Votes(g.ID) })]
	for range 3 * outbox.Window {
		if _, err := c.At(r.clock()).outbox.SendText("and another thing", nil, ""); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.Remove(r.clock(), gone.ID); err != nil {
		t.Fatal(err)
	}
	if _, more := c.Output(); !more || c.outbox.Commit() == 0 {
		t.Errorf("%s is not removed while %d messages wait", gone.Name, len(c.outbox.Unsigned()))
	}
}

// TestWhoComesInAgainRemembersWhatItWrote removes a member who has just written something that
// nobody has settled. Others may have it, so the number must not be given to another event.
func TestWhoComesInAgainRemembersWhatItWrote(t *testing.T) {
	r := newRoom(t, 4)
	founder, g := r.guests[0], r.guests[3]
	for _, other := range r.guests[:3] {
		g.chat.links.Disconnected(r.clock(), other.ID)
		other.chat.links.Disconnected(r.clock(), g.ID)
	}
	if _, err := g.chat.At(r.clock()).outbox.SendText("does anybody hear me?", nil, ""); err != nil {
		t.Fatal(err)
	}
	g.chat.links.Connected(r.clock(), founder.ID) // somebody to send it to, who does not get it
	r.run(200)
	g.chat.links.Disconnected(r.clock(), founder.ID)
	wrote, _ := g.chat.facts.Pending().End(g.chat.facts.State(), g.ID)
	if err := founder.chat.Remove(r.clock(), g.ID); err != nil {
		t.Fatal(err)
	}
	if !r.until(60_000, func() bool { return founder.chat.facts.State().Members[g.ID] == nil }) {
		t.Fatalf("nobody is removed\n%s", r)
	}
	r.connect(g)
	if !r.until(10_000, g.chat.facts.Gone) {
		t.Fatalf("%s does not hear of it\n%s", g.Name, r)
	}
	g.chat = nil
	ask, secrets := r.wishWith(g.Author, r.invited(founder, 1), func(b *wire.JoinBody) { b.NotAfterMs = r.clock().Wall + hour })
	r.comesIn(g, founder, "10.0.0.9:1", ask, secrets)
	if has, _ := g.chat.facts.Pending().End(g.chat.facts.State(), g.ID); wrote == 0 || has < wrote {
		t.Errorf("%s wrote event %d, and is at %d now", g.Name, wrote, has)
	}
	r.goesOn()
}

// TestWithoutAHostNothingIsHeldBack: nobody can settle it, and those who are there shall see it.
func TestWithoutAHostNothingIsHeldBack(t *testing.T) {
	r := newRoom(t, 3)
	host, other := r.host(), r.backup()
	for _, g := range r.guests {
		if g != host {
			g.chat.links.Disconnected(r.clock(), host.ID)
			host.chat.links.Disconnected(r.clock(), g.ID)
		}
	}
	c := host.chat
	if !r.until(20_000, func() bool { _, known := c.hosts.CurrentHost(); return !known }) {
		t.Fatalf("the old host still thinks that it is one\n%s", r)
	}
	c.links.Connected(r.clock(), other.ID)
	for i := range 2 * outbox.Window {
		if _, err := c.At(r.clock()).outbox.SendText(fmt.Sprint(i), nil, ""); err != nil {
			t.Fatal(err)
		}
	}
	c.signer.seal()
	if held := len(c.facts.Pending().Logs[c.facts.Self()]); held != 2*outbox.Window {
		t.Errorf("%d of %d messages are signed", held, 2*outbox.Window)
	}
}

// TestTheLongestTextFitsWhatIsKeptFree seals the longest text: the tail takes an event
// only when it has room for its text and MaxSealing more.
func TestTheLongestTextFitsWhatIsKeptFree(t *testing.T) {
	s := ledgertest.NewScript(t, 1)
	content := &wire.MessageContent{Text: strings.Repeat("a", demes.MaxText), ReplyTo: wire.PutRef(demes.EventID{Device: s.A[0].ID, Seq: 1 << 63})}
	plain, _ := wire.PutContent([16]byte{1}, content)
	e := s.ContentEvent(s.A[0], demes.KindMessage, content)
	if most := e.Size() - len(e.Body) + demes.MaxEventBody; most > len(plain)+wire.MaxSealing || len(e.Payload) > demes.MaxMessagePayload {
		t.Errorf("a text of %d bytes takes up to %d, with a payload of %d", demes.MaxText, most, len(e.Payload))
	}
}

// TestLogTimeKeepsToTheMembersClocks has the host's clock go wrong by as much as log
// time follows, and by one more.
func TestLogTimeKeepsToTheMembersClocks(t *testing.T) {
	r := newRoom(t, 3)
	c := r.host().chat
	real := r.clock().Wall
	for _, d := range c.At(r.clock()).peers.ConnectedMembers() {
		c.hosting.Marks().StepMarks(d, &wire.Marks{WallMs: real})
	}
	for _, off := range []int64{0, hosting.MaxAheadMs - 1, hosting.MaxAheadMs, hosting.MaxAheadMs + 1, 1 << 40} {
		for _, sign := range []int64{1, -1} {
			c.At(demes.Now{Mono: r.now, Wall: real + sign*off}).facts.State().LogMs = 0
			if got, want := c.hosting.Sequencer().Stamp()-real, sign*min(off, hosting.MaxAheadMs); got != want {
				t.Errorf("a clock that is %d ms off stamps with %d ms, want %d", sign*off, got, want)
			}
		}
	}
}

// marksOf is a version vector of so many devices.
func marksOf(n int) (out []*wire.Mark) {
	for i := range uint64(n) {
		out = append(out, wire.PutMark(demes.Mark{Device: demes.DeviceID(demes.Sum(journal.Number(i))), Seq: 1}))
	}
	return out
}

func TestVersionVectorsAtTheEdgeOfTheirLimit(t *testing.T) {
	r := newRoom(t, 2)
	from, to := r.guests[0], r.guests[1]
	have := func(n int) error {
		return from.tells(to, &wire.Frame{Kind: &wire.Frame_Have{Have: &wire.Have{Head: wire.PutHead(from.chat.facts.State().Head), Marks: marksOf(n)}}})
	}
	if err := have(session.MaxMarks); err != nil {
		t.Errorf("a version vector of %d marks: %v", session.MaxMarks, err)
	}
	if err := have(session.MaxMarks + 1); !errors.Is(err, wire.ErrTooLarge) {
		t.Errorf("a version vector of %d marks: %v, want too large", session.MaxMarks+1, err)
	}
	for n, want := range map[int]int{session.MaxMarks: session.MaxMarks, session.MaxMarks + 1: 0} {
		clear(to.chat.peers.Peer(from.ID).Holds())
		if err := from.tells(to, &wire.Frame{Kind: &wire.Frame_Appended{Appended: &wire.Appended{Marks: marksOf(n)}}}); err != nil {
			t.Fatal(err)
		}
		if got := len(to.chat.peers.Peer(from.ID).Holds()); got != want {
			t.Errorf("of %d marks that are acknowledged %d count, want %d", n, got, want)
		}
	}
	r.goesOn()
}

func TestAStatusAtTheEdgeOfItsLimit(t *testing.T) {
	r := newRoom(t, 3)
	host, to := r.host(), r.backup()
	third := r.others(host, to)[0]
	to.chat.links.Disconnected(r.clock(), third.ID) // only the host can say that it is online
	for n, taken := range map[int]bool{hosting.MaxReports: true, hosting.MaxReports + 1: false} {
		to.chat.hosts.RecordOnline(nil)
		status := &wire.Status{Online: [][]byte{third.ID[:]}, Reports: slices.Repeat([]*wire.Report{{}}, n)}
		if err := host.tells(to, &wire.Frame{Kind: &wire.Frame_Status{Status: status}}); err != nil {
			t.Fatal(err)
		}
		if got := to.chat.hosts.Online(third.ID); got != taken {
			t.Errorf("a status with %d reports is taken: %v, want %v", n, got, taken)
		}
	}
	to.chat.links.Connected(r.clock(), third.ID)
	r.goesOn()
}

// TestAChatGoesOnAfterTooManyJudgements has a voter judge commits that nobody made.
func TestAChatGoesOnAfterTooManyJudgements(t *testing.T) {
	r := newRoom(t, 3)
	host, from := r.host(), r.backup()
	for i := range uint64(hosting.MaxVerdicts + 1) {
		event := demes.Sum(journal.Number(i))
		if err := from.tells(host, &wire.Frame{Kind: &wire.Frame_Judge{Judge: &wire.Judge{Event: event[:], Good: true}}}); err != nil {
			t.Fatal(err)
		}
	}
	r.goesOn()
}

// TestWhatAnAuthorMaySettle uses up what the host settles of one author at once, and
// then what comes back in a second.
func TestWhatAnAuthorMaySettle(t *testing.T) {
	a := ledgertest.NewAuthor(1)
	s, _ := session.New(session.Config{Key: a.Key}, demes.Now{}, ledger.New(demes.ChatID{}))
	h := hosting.New(s.Facts, s.Roster, s.Peers, s.Hosts, s.Reads, s.Turn, nil, nil, nil, nil)
	part := ledgertest.Event(a, 1, 1, 1<<20)
	for i := range hosting.AuthorBurst / part.Size() {
		if !h.Sequencer().Allow(part, 1) {
			t.Fatalf("only %d MiB are settled at once, want %d", i, hosting.AuthorBurst>>20)
		}
	}
	for _, c := range []struct {
		at   int64
		size int
		want bool
	}{
		{1, 1, false}, {1_001, hosting.AuthorRate + 1, false}, {1_001, hosting.AuthorRate, true}, {1_001, 1, false},
	} {
		if got := h.Sequencer().Allow(ledgertest.Event(a, 2, 1, c.size), c.at); got != c.want {
			t.Errorf("after %d ms %d bytes more are settled: %v, want %v", c.at-1, c.size, got, c.want)
		}
	}
	if !h.Sequencer().Allow(ledgertest.Event(ledgertest.NewAuthor(2), 1, 1, hosting.AuthorBurst), 1) {
		t.Error("another author has less for it")
	}
}

// TestMembersAtTheEdgeOfTheirLimits asks for the last place in a chat, and for the last
// device that a person may bring.
func TestMembersAtTheEdgeOfTheirLimits(t *testing.T) {
	s := ledgertest.NewScript(t, 1)
	body, device, err := wire.OpenJoin(s.Request(s.A[1], nil))
	if err != nil {
		t.Fatal(err)
	}
	_, account, _ := wire.OpenCert(body.GetCert())
	for _, c := range []struct {
		name  string
		rules uint32
		most  int
		of    demes.AccountID
	}{
		{"members", wire.BaseRules, ledger.BaseMembers, demes.AccountID{1}},
		{"members of a large chat", wire.LargeRules, ledger.MaxMembers, demes.AccountID{1}},
		{"devices of a person", wire.BaseRules, ledger.MaxDevices, account},
	} {
		f := s.State.Trial()
		f.Switched = c.rules
		if c.of == account {
			delete(f.Members, s.A[0].ID)
		}
		for i := len(f.Members); i < c.most; i++ {
			if got := f.CheckJoin(s.A[0].ID, body, device); got != "" {
				t.Fatalf("with %d %s one more is refused: %s", i, c.name, got)
			}
			d := demes.DeviceID{byte(i), byte(i >> 8), 2}
			f.Members[d] = &ledger.Member{Device: d, Account: c.of}
		}
		if got := f.CheckJoin(s.A[0].ID, body, device); got != ledger.VoidFull {
			t.Errorf("with %d %s one more: %q, want %q", c.most, c.name, got, ledger.VoidFull)
		}
	}
}

// TestAsManyWaitToBeAdmittedAsMay has one more ask than may wait; the commits that
// follow add no more than fit into one.
func TestAsManyWaitToBeAdmittedAsMay(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 2)
	key, g := r.invited(r.guests[0], membership.MaxWanted+1), r.guests[1]
	g.chat.outbox.RecordCommit(1 << 40) // one is under way: all others wait for the next
	for i := range uint64(membership.MaxWanted + 1) {
		a, want := ledgertest.NewAuthor(100+i), wire.JoinAnswer_WAITING
		if i == membership.MaxWanted {
			want = wire.JoinAnswer_REFUSED
		}
		if got := r.ask(g, a, r.wish(a, key, ledgertest.Start+3_600_000)); got != want {
			t.Fatalf("request %d: %s, want %s", i+1, got, want)
		}
	}
	g.chat.outbox.RecordCommit(0)
	r.run(3_000)
	var adds []int
	for _, entry := range r.guests[0].disk.Entries {
		commit := &wire.Commit{}
		if e := entry.Event; e != nil && e.Kind == demes.KindCommit && e.ID.Device == g.ID && wire.Unmarshal(e.Payload, commit) == nil && len(commit.GetChanges()) > 0 {
			adds = append(adds, len(commit.GetChanges()))
		}
	}
	if want := slices.Repeat([]int{ledger.MaxCommitAdds}, membership.MaxWanted/ledger.MaxCommitAdds); !slices.Equal(adds, want) {
		t.Errorf("the commits add %v devices, want %v", adds, want)
	}
}
