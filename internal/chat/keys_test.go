package chat

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// agree checks that all guests are in one epoch of one group, which is the log's
// (B5).
func (r *room) agree(when string) {
	r.t.Helper()
	first := r.guests[0].chat
	for _, g := range r.guests {
		c := g.chat
		if !c.keys.Current() || !bytes.Equal(authenticator(c), authenticator(first)) || !c.facts.State().LeavesAreMembers(c.facts.State().Group) {
			r.t.Fatalf("%s: the keys of %s are not everybody's: epoch %d of %d, current %v", when, g.Name, c.keys.Group().Epoch(), c.facts.State().Epoch, c.keys.Current())
		}
	}
}

func authenticator(c *Chat) []byte {
	_, secret := c.keys.Authenticator()
	return secret
}

// refreshes has a guest renew its keys, and waits until everybody has taken that.
func (r *room) refreshes(by *guest) {
	r.t.Helper()
	epoch := by.chat.facts.State().Epoch
	for _, g := range r.guests {
		g.chat.facts.State().Refreshed = ledger.Instant{} // the rule would have them wait
	}
	by.chat.membership.RequestRefresh()
	r.pump()
	if !r.until(5_000, func() bool {
		return !slices.ContainsFunc(r.guests, func(g *guest) bool { return g.chat.facts.State().Epoch == epoch || !g.chat.keys.Current() })
	}) {
		r.t.Fatalf("the keys of %s are not renewed\n%s", by.Name, r)
	}
}

func TestEverybodyHasTheKeysOfTheEpoch(t *testing.T) {
	for _, suite := range []mls.Suite{mls.X25519, mls.XWing} {
		t.Run(fmt.Sprintf("suite %04x", uint16(suite)), func(t *testing.T) {
			r := newRoomIn(t, suite, 3)
			r.agree("at first")
			before := authenticator(r.guests[0].chat)
			for _, g := range r.guests {
				r.refreshes(g)
				r.agree("after new keys of " + g.Name)
				r.goesOn()
			}
			if bytes.Equal(before, authenticator(r.guests[0].chat)) {
				t.Error("new keys are the old ones")
			}
			again := r.reopened(t)
			again.agree("after a restart")
			again.refreshes(again.guests[1])
			again.goesOn()
			again.agree("in the end")
		})
	}
}

// TestWhatIsSaidIsNowhereInTheClear looks for the text in every frame, event and
// named value, and for its length in the payload.
func TestWhatIsSaidIsNowhereInTheClear(t *testing.T) {
	r := newRoom(t, 3)
	const secret = "nobody else should know this"
	var frames int
	r.tap = func(raw []byte) {
		frames++
		if bytes.Contains(raw, []byte(secret)) {
			t.Errorf("a frame of %d bytes has the text in the clear", len(raw))
		}
	}
	id := r.says(r.backup(), secret)
	short := r.says(r.backup(), "?")
	if frames == 0 {
		t.Fatal("no frame was seen")
	}
	for _, g := range r.guests {
		if e := g.entry(id).Event; bytes.Contains(e.Payload, []byte(secret)) || bytes.Contains(e.Body, []byte(secret)) {
			t.Error("the event has the text in the clear")
		}
		if a, b := len(g.entry(id).Event.Payload), len(g.entry(short).Event.Payload); a != b {
			t.Errorf("a text of %d bytes takes %d, one of 1 takes %d: short messages should look alike", len(secret), a, b)
		}
		for name, value := range g.disk.Values {
			if bytes.Contains(value, []byte(secret)) {
				t.Errorf("the value %s of %s has the text", name, g.Name)
			}
		}
		for _, e := range g.disk.Raft {
			if bytes.Contains(e.Data, []byte(secret)) {
				t.Errorf("the council's log of %s has the text", g.Name)
			}
		}
	}
}

// group is a device's group as its disk has it.
func (g *guest) group() *mls.Group {
	g.room.t.Helper()
	group, err := mls.Load(keys.MlsRecords(g.disk.Load().Secrets[keys.SpaceNow]), g.chat.facts.Policy())
	if err != nil {
		g.room.t.Fatal(err)
	}
	return group
}

// TestAKeyOpensOneMessageOnce takes a disk after messages were read: what stands on
// it opens none of them again.
func TestAKeyOpensOneMessageOnce(t *testing.T) {
	r := newRoom(t, 3)
	g := r.others(r.backup())[0]
	before := g.group()
	id := r.says(r.backup(), "read once")
	payload := g.entry(id).Event.Payload
	if _, err := before.Receive(payload, time.Time{}); err != nil {
		t.Fatalf("the disk of before does not open it: %v", err)
	}
	if got, err := g.group().Receive(payload, time.Time{}); err == nil {
		t.Errorf("the disk of after opens it again: %q", got.Data)
	}
}

// opens returns which keys on a guest's disk open a message; empty if none do.
func (g *guest) opens(message []byte) string {
	for space, records := range g.disk.Load().Secrets {
		if group, err := mls.Load(keys.MlsRecords(records), g.chat.facts.Policy()); err == nil {
			if _, err := group.Receive(message, time.Time{}); err == nil {
				return space
			}
		}
	}
	return ""
}

// knowsLines tells everybody that the chat was continued once.
func (r *room) knowsLines() {
	r.t.Helper()
	for _, g := range r.guests {
		m := &wire.Lines{Continuations: [][]byte{begun(g.chat.facts.ChatID(), r.guests[0].Author, 0, 5)}}
		if _, err := g.chat.facts.Lines().Merge(g.chat.facts.ChatID(), m, lines.Anyone); err != nil {
			r.t.Fatal(err)
		}
	}
}

// sealsAhead has one guest make a commit, and another write a message in the epoch that begins with it.
// Both events are given to nobody yet, as if the two had been in another line of the chat.
func (r *room) sealsAhead(by, committer *guest, text string) (commit, said *demes.Event, plain []byte) {
	r.t.Helper()
	at := time.UnixMilli(by.chat.facts.State().LogMs)
	var staged *mls.Staged
	commit = r.commits(committer, func(context demes.Hash) *wire.Commit {
		var err error
		if staged, err = committer.chat.keys.Group().Commit(mls.Commit{Envelope: mls.Envelope{AuthenticatedData: context[:]}}, at); err != nil {
			r.t.Fatal(err)
		}
		return &wire.Commit{Epoch: committer.chat.facts.State().Epoch, Mls: staged.Message}
	})
	committer.chat.keys.SaveOwn(commit.Hash, staged)
	next := by.group()
	if received, err := next.Receive(staged.Message, at); err != nil || next.Merge(received.Commit) != nil {
		r.t.Fatalf("%s cannot follow the commit: %v", by.Name, err)
	}
	plain, content := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: text})
	said = r.forges(by, demes.KindMessage, content, func(context demes.Hash) []byte {
		sealed, err := next.Send(plain, mls.Envelope{AuthenticatedData: context[:], PadTo: keys.PadTo})
		if err != nil {
			r.t.Fatal(err)
		}
		return sealed
	})
	return commit, said, plain
}

// TestMessagesWhoseKeysComeLate has a message settle before the commit that begins its epoch. Whoever
// was shown what it says cannot open it again when the keys come (C2). The others can read it then.
func TestMessagesWhoseKeysComeLate(t *testing.T) {
	longtest.Only(t)
	for _, c := range []struct {
		name            string
		shown, restarts bool
	}{{name: "shown by its author", shown: true}, {name: "shown by its author, and after a restart", shown: true, restarts: true}, {name: "shown by nobody"}} {
		t.Run(c.name, func(t *testing.T) {
			r := newRoom(t, 3)
			r.knowsLines()
			reader := r.host()
			author, committer := r.others(reader)[0], r.others(reader)[1]
			commit, early, plain := r.sealsAhead(author, committer, "from another line")
			if c.shown {
				author.disk.Contents[early.ID] = journal.Content{Event: early.ID, Plain: plain}
			}
			author.gives(early, committer, reader)
			r.settles(early.ID)
			r.run(5_000)
			if got := reader.shows(early.ID).Text != ""; got != c.shown {
				t.Fatalf("before the keys come, it can be read: %v, want %v", got, c.shown)
			}
			if c.restarts {
				r = r.reopened(t)
				author, committer, reader = r.guest(author.ID), r.guest(committer.ID), r.guest(reader.ID)
			}
			epoch := reader.chat.facts.State().Epoch
			committer.gives(commit, author, reader)
			r.settles(commit.ID)
			r.run(1_000)
			if now := reader.chat.facts.State().Epoch; now == epoch || !reader.chat.keys.Current() {
				t.Fatalf("the reader did not get the keys: epoch %d after %d", now, epoch)
			}
			if v := reader.shows(early.ID); v.Text != "from another line" {
				t.Errorf("with the keys, the reader sees %q, problem %v", v.Text, v.Problem)
			}
			if space := reader.opens(early.Payload); space != "" {
				t.Errorf("the keys in %q open again what the reader has read", space)
			}
		})
	}
}

// TestAMessageThatWasShownInAnotherLine has the keys of a message come before it settles, but after
// another line in which somebody has shown it (C2).
func TestAMessageThatWasShownInAnotherLine(t *testing.T) {
	r := newRoom(t, 4)
	r.knowsLines()
	host := r.host()
	author, committer, reader := r.others(host)[0], r.others(host)[1], r.others(host)[2]
	commit, early, plain := r.sealsAhead(author, committer, "from another line")
	r.loses(reader)
	author.gives(early, reader)
	reader.chat.facts.Pending().Get(early.ID).Plain = plain // as it is when the log is taken back
	committer.gives(commit, author, host)
	all := r.guests
	r.guests = r.others(reader)
	r.settles(commit.ID)
	r.guests = all
	r.finds(reader)
	r.settles(commit.ID)
	author.gives(early, committer, host)
	r.settles(early.ID)
	if space := reader.opens(early.Payload); space != "" {
		t.Errorf("the keys in %q open again what the reader has read", space)
	}
}

// TestWhoWasRemovedOpensNothingLater takes all that a removed member has (C2).
func TestWhoWasRemovedOpensNothingLater(t *testing.T) {
	r := newRoom(t, 4)
	founder, out := r.guests[0], r.guests[3]
	stolen := out.disk.Clone()
	if err := founder.chat.Remove(r.clock(), out.ID); err != nil {
		t.Fatal(err)
	}
	r.pump()
	if !r.until(10_000, func() bool {
		return founder.chat.facts.State().Members[out.ID] == nil && founder.chat.keys.Current()
	}) {
		t.Fatalf("not removed\n%s", r)
	}
	r.guests = r.guests[:3]
	id := r.says(founder, "now that they are gone")
	payload := founder.entry(id).Event.Payload
	for name, disk := range map[string]*journaltest.Disk{"before": stolen, "after": out.disk} {
		for space, records := range disk.Load().Secrets {
			group, err := mls.Load(keys.MlsRecords(records), founder.chat.facts.Policy())
			if err != nil {
				continue
			}
			if got, err := group.Receive(payload, time.Time{}); err == nil {
				t.Errorf("%s of the disk %s opens it: %q", space, name, got.Data)
			}
		}
	}
	r.agree("in the end")
}

// TestWhoJoinsOpensNothingEarlier gives a newcomer what was said before it came (C3).
func TestWhoJoinsOpensNothingEarlier(t *testing.T) {
	r := newRoom(t, 3)
	id := r.says(r.guests[1], "before you came")
	payload := r.guests[0].entry(id).Event.Payload
	key := r.invited(r.guests[0], 5)
	g := &guest{Author: ledgertest.NewAuthor(30), room: r, disk: journaltest.NewDisk()}
	ask, secrets := r.wishWith(g.Author, key, func(*wire.JoinBody) {})
	r.guests = append(r.guests, g)
	r.comesIn(g, r.guests[1], "10.0.0.9:1", ask, secrets)
	r.run(3_000)
	r.agree("with the newcomer")
	if got, err := g.group().Receive(payload, time.Time{}); err == nil {
		t.Errorf("the newcomer opens it: %q", got.Data)
	}
	r.goesOn()
	if err := g.tells(r.guests[0], &wire.Frame{Kind: &wire.Frame_RevealAsk{RevealAsk: &wire.RevealAsk{From: 1, To: 1 << 20}}}); err != nil {
		t.Fatal(err)
	}
	out, _ := r.guests[0].chat.Output()
	shown := 0
	for _, f := range out.Frames {
		for _, content := range f.Frame.GetRevealed().GetContents() {
			shown++
			if bytes.Contains(content.GetPlain(), []byte("before you came")) {
				t.Error("a member shows the newcomer what was said before")
			}
		}
	}
	if shown == 0 {
		t.Error("nothing at all is shown: the test asks wrongly")
	}
}

// TestAWelcomeIsForOneDevice has somebody else enter with the base of a joiner.
func TestAWelcomeIsForOneDevice(t *testing.T) {
	r := newRoom(t, 2)
	key := r.invited(r.guests[0], 5)
	joiner, thief := ledgertest.NewAuthor(30), ledgertest.NewAuthor(31)
	ask, secrets := r.wishWith(joiner, key, func(*wire.JoinBody) {})
	_, others := r.wishWith(joiner, key, func(*wire.JoinBody) {})
	var base *wire.Base
	r.until(5_000, func() bool {
		base = r.guests[1].chat.HandleJoinRequest(r.clock(), joiner.ID, "10.0.0.9:1", ask).GetBase()
		return base != nil
	})
	if base == nil || len(base.GetWelcome()) == 0 {
		t.Fatal("no welcome")
	}
	enter := func(secrets *mls.KeyPackageSecrets) *Chat {
		g := &guest{Author: joiner, room: r, disk: journaltest.NewDisk()}
		c, err := Enter(g.config(), r.clock(), base, secrets)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	if c := enter(secrets); c.keys.Group() == nil || !c.keys.Current() {
		t.Error("the joiner has no keys")
	}
	if c := enter(others); c.keys.Group() != nil {
		t.Error("another key package opens the welcome")
	}
	if c := enter(nil); c.keys.Group() != nil {
		t.Error("nobody's key package opens the welcome")
	}
	if _, err := checkMemberBase(base, r.guests[0].chat.facts.ChatID(), thief.ID, nil); err == nil {
		t.Error("the base is good for who is no member")
	}
}

// TestADeviceThatLostItsKeysComesBack takes the secrets from a disk. The device
// takes its place again and is shown what it could not open meanwhile.
func TestADeviceThatLostItsKeysComesBack(t *testing.T) {
	for _, suite := range []mls.Suite{mls.X25519, mls.XWing} {
		t.Run(fmt.Sprintf("suite %04x", uint16(suite)), func(t *testing.T) {
			r := newRoomIn(t, suite, 4)
			g := r.others(r.host())[0]
			r.says(g, "from before")
			r.loses(g)
			var missed []demes.EventID
			for i, by := range r.others(g) {
				id, err := by.chat.At(r.clock()).outbox.SendText(fmt.Sprint("missed ", i), nil, "")
				if err != nil {
					t.Fatal(err)
				}
				missed = append(missed, id)
			}
			r.run(1_000)
			g.disk.Secrets = map[string]map[string][]byte{}
			c, err := Open(g.config(), r.clock(), g.disk.Load())
			if err != nil {
				t.Fatal(err)
			}
			g.chat = c
			if c.keys.Group() != nil || authenticator(c) != nil {
				t.Fatal("the keys are not lost")
			}
			pending, err := c.At(r.clock()).outbox.SendText("written without keys", nil, "")
			if err != nil {
				t.Fatal(err)
			}
			r.finds(g)
			if !r.until(20_000, func() bool {
				return g.chat.keys.Group() != nil && g.chat.keys.Current() && g.chat.contents.Fetcher().NoKeys().Empty()
			}) {
				t.Fatalf("it does not come back; lacks %v\n%s", g.chat.contents.Fetcher().NoKeys(), r)
			}
			r.settles(pending)
			r.agree("once it is back")
			for i, id := range missed {
				if v := g.shows(id); v.Text != fmt.Sprint("missed ", i) {
					t.Errorf("it shows %q, problem %v", v.Text, v.Problem)
				}
			}
			for _, other := range r.guests {
				if v := other.shows(pending); v.Text != "written without keys" {
					t.Errorf("%s shows %q, problem %v", other.Name, v.Text, v.Problem)
				}
				if other.chat.facts.State().Members[g.ID].Rejoined.Index == 0 {
					t.Errorf("%s does not know that it came back", other.Name)
				}
			}
			r.goesOn()
			if got := g.chat.facts.State().Members[g.ID].SinceIndex; got == 0 || len(g.disk.Secrets[keys.SpaceBack]) != 0 {
				t.Errorf("it is a member since %d, and keeps %d records of its way back", got, len(g.disk.Secrets[keys.SpaceBack]))
			}
		})
	}
}

// asks has a guest lack some contents, and ask a certain member for them.
func (g *guest) asks(of *guest, lacks contents.Span) {
	g.room.t.Helper()
	c, others := g.chat.At(g.room.clock()), g.room.others(g)
	for _, other := range others {
		c.peers.Peer(other.ID).RecordHead(demes.Head{})
	}
	c.peers.Peer(of.ID).RecordHead(of.chat.facts.State().Head) // nobody else seems to have them
	c.contents.Fetcher().AddNoKeysRange(lacks.From, lacks.To)
	if !slices.ContainsFunc(g.sent(), func(f session.Outgoing) bool { return f.To == of.ID && f.Frame.GetRevealAsk() != nil }) {
		g.room.t.Fatalf("%s does not ask %s for contents", g.Name, of.Name)
	}
	for _, other := range others {
		c.peers.Peer(other.ID).RecordHead(other.chat.facts.State().Head)
	}
}

// TestWhatIsShownIsWhatWasSaid has members show contents that are others than those
// that authors committed to, or nothing.
func TestWhatIsShownIsWhatWasSaid(t *testing.T) {
	r := newRoom(t, 3)
	author, liar := r.guests[0], r.guests[1]
	g := r.guests[2]
	id := r.says(author, "the truth")
	index := g.entry(id).Index
	delete(g.disk.Contents, id) // as if it had never had the keys
	forged, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: "a lie"})
	other, _ := wire.PutContent([16]byte{2}, &wire.MessageContent{Text: "the truth"})
	answer := func(from *guest, plain []byte) error {
		g.asks(from, contents.Span{From: index, To: index})
		m := &wire.Revealed{From: index, To: index}
		if plain != nil {
			m.Contents = []*wire.Content{{Device: id.Device[:], Seq: id.Seq, Plain: plain}}
		}
		err := from.tells(g, &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: m}})
		out, _ := g.chat.Output()
		g.commit(out.Batch)
		g.chat.Advance()
		return err
	}
	for name, plain := range map[string][]byte{"another text": forged, "another salt": other, "garbage": {0xff, 1}, "nothing": {}, "what was deleted": contents.Gone} {
		if err := answer(liar, plain); err == nil && len(plain) > 1 {
			t.Errorf("%s is taken without a word", name)
		}
		if v := g.shows(id); v.Text != "" || g.chat.contents.Fetcher().NoKeys().Empty() {
			t.Errorf("%s is shown: %+v", name, v)
		}
	}
	if err := answer(liar, nil); err != nil || g.chat.contents.Fetcher().NoKeys().Empty() {
		t.Errorf("who has nothing to show: %v", err)
	}
	_ = answer(liar, contents.Gone)
	member := g.chat.facts.State().Members[liar.ID]
	delete(g.chat.facts.State().Members, liar.ID)
	r.now += contents.RevealTimeout
	g.chat.At(r.clock()).contents.Fetcher().RequestContents()
	if g.chat.contents.Fetcher().NoKeys().Empty() {
		t.Error("the word of a former member counts for the author, who was never asked")
	}
	g.chat.facts.State().Members[liar.ID] = member
	if err := answer(author, author.disk.Contents[id].Plain); err != nil {
		t.Fatal(err)
	}
	if v := g.shows(id); v.Text != "the truth" || !g.chat.contents.Fetcher().NoKeys().Empty() {
		t.Errorf("it shows %+v in the end", v)
	}
	before := len(g.disk.Contents)
	g.asks(author, contents.Span{From: index, To: index})
	_ = liar.tells(g, &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: &wire.Revealed{From: index, To: index}}})
	if len(g.disk.Contents) != before || g.chat.contents.Fetcher().NoKeys().Empty() {
		t.Error("an answer of who was not asked counts")
	}
}

// TestOneLostContentHidesNoOther has a member ask for two contents, of which nobody has the first
// one. Only one member is asked: the other one is in another line.
func TestOneLostContentHidesNoOther(t *testing.T) {
	r := newRoom(t, 3)
	author, g, elsewhere := r.guests[0], r.guests[1], r.guests[2]
	lost, kept := r.says(author, "lost"), r.says(author, "kept")
	delete(g.disk.Contents, lost)
	delete(g.disk.Contents, kept)
	span := contents.Span{From: g.entry(lost).Index, To: g.entry(kept).Index}
	g.asks(author, span)
	if err := author.tells(g, &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: &wire.Revealed{From: span.From, To: span.To}}}); err != nil {
		t.Fatal(err)
	}
	p := g.chat.peers.Peer(elsewhere.ID)
	p.RecordLine(9)
	p.RecordHead(demes.Head{Line: 9, Index: 1})
	g.chat.contents.Fetcher().RequestContents()
	if g.chat.contents.Fetcher().NoKeys().From != span.To {
		t.Errorf("it lacks %v, and waits for the first of them; want to go on at %d", g.chat.contents.Fetcher().NoKeys(), span.To)
	}
	// The author may have got it since from somebody else.
	for wait := int64(5_000); wait < 100_000; wait *= 2 {
		r.now += wait - 1
		g.chat.At(r.clock()).contents.Fetcher().RequestContents()
		if g.chat.contents.Fetcher().NoKeys().From == span.From {
			t.Fatalf("it asks again before %d ms are over", wait)
		}
		r.now++
		g.chat.At(r.clock()).contents.Fetcher().RequestContents()
		if g.chat.contents.Fetcher().NoKeys().From != span.From {
			t.Fatalf("after %d ms it asks for %v", wait, g.chat.contents.Fetcher().NoKeys())
		}
		if err := author.tells(g, &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: &wire.Revealed{From: span.From, To: span.To}}}); err != nil {
			t.Fatal(err)
		}
		g.chat.contents.Fetcher().RequestContents()
	}
}

// TestWhoComesBackTakesNoTextAway: an author left and joined again, which settles in one batch with
// a message that was read before.
func TestWhoComesBackTakesNoTextAway(t *testing.T) {
	r := newRoom(t, 3)
	author, g := r.guests[0], r.guests[1]
	id := r.says(author, "still here")
	read := g.entry(id)
	if len(read.Event.Plain) == 0 {
		t.Fatal("it was not read: this shows nothing")
	}
	b := g.chat.out.Batch()
	b.Forget = append(b.Forget, id) // as when the author leaves
	g.chat.contents.OpenSettled(&read)
	if slices.Contains(b.Forget, id) {
		t.Error("the text is deleted")
	}
}

// A voter that catches up drops the pending events of an author who left. If the author has returned, the same events
// settle later from its Raft log.
func TestADroppedMessageThatSettlesLaterIsRequestedAgain(t *testing.T) {
	r := newRoom(t, 3)
	author, g := r.guests[0], r.guests[1]
	logged := g.entry(r.says(author, "back again"))
	g.chat.dropEvents([]*demes.Event{logged.Event}, nil)
	*g.chat.out.Batch() = journal.Batch{} // that turn ends, and the store deletes the text
	g.chat.contents.OpenSettled(&logged)
	if missing := g.chat.contents.Fetcher().NoKeys(); missing.To != logged.Index {
		t.Errorf("it requests the texts %v, want that of entry %d", missing, logged.Index)
	}
}

// TestWhoIsBehindDoesNotDenyContents asks a device for contents that it has not settled yet.
func TestWhoIsBehindDoesNotDenyContents(t *testing.T) {
	r := newRoom(t, 3)
	g, asker := r.guests[1], r.guests[2]
	for _, c := range []struct {
		from    uint64
		answers int
	}{{g.chat.facts.State().Head.Index, 1}, {g.chat.facts.State().Head.Index + 1, 0}} {
		if err := asker.tells(g, &wire.Frame{Kind: &wire.Frame_RevealAsk{RevealAsk: &wire.RevealAsk{From: c.from, To: c.from}}}); err != nil {
			t.Fatal(err)
		}
		out, _ := g.chat.Output()
		answers := 0
		for _, f := range out.Frames {
			if f.Frame.GetRevealed() != nil {
				answers++
			}
		}
		if answers != c.answers {
			t.Errorf("asked for %d of %d, it answers %d times, want %d", c.from, g.chat.facts.State().Head.Index, answers, c.answers)
		}
		g.commit(out.Batch)
		g.chat.Advance()
	}
}

// pastEpochs counts the earlier epochs of which a guest's running chat has keys.
func (g *guest) pastEpochs() (n int) {
	for epoch := range g.chat.facts.State().Epoch + 1 {
		current := g.chat.keys.Group() != nil && g.chat.keys.Group().Epoch() == epoch
		if _, known, _ := g.chat.keys.OpenContent(nil, epoch); known && !current {
			n++
		}
	}
	return n
}

// TestPastKeysAreBounded keeps the keys of past epochs for what comes late, and no
// longer.
func TestPastKeysAreBounded(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 3)
	g, author := r.guests[1], r.backup()
	if author == g {
		author = r.guests[2]
	}
	r.loses(author)
	if _, err := author.chat.At(r.clock()).outbox.SendText("sealed before, come after", nil, ""); err != nil {
		t.Fatal(err)
	}
	author.chat.status.MarkChecked()
	late := r.forges(author, demes.KindMessage, commitOf("late"), func(context demes.Hash) []byte {
		plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: "late"})
		return author.seal(plain, context[:])
	})
	author.chat.outbox.Drain() // the forged one stands in its place
	all := r.guests
	r.guests = r.others(author)
	r.refreshes(r.guests[0])
	epoch := g.chat.keys.Group().Epoch()
	past := func() (n int) {
		for space := range g.disk.Secrets {
			if strings.HasPrefix(space, keys.SpacePast) {
				n++
			}
		}
		return n
	}
	if g.pastEpochs() == 0 || past() != g.pastEpochs() {
		t.Fatalf("%d past epochs are kept, %d on the disk", g.pastEpochs(), past())
	}
	if r2, known, err := g.chat.keys.OpenContent(late.Payload, epoch-1); !known || err != nil || ledger.LeafDevice(r2.Leaf) != author.ID {
		t.Errorf("what comes late does not open: known %v, %v", known, err)
	}
	for range keys.MaxPastEpochs + 5 {
		r.refreshes(r.guests[0])
	}
	if got := past(); got != keys.MaxPastEpochs || g.pastEpochs() != got {
		t.Errorf("%d past epochs are kept, %d on the disk, want %d", g.pastEpochs(), got, keys.MaxPastEpochs)
	}
	if _, known, _ := g.chat.keys.OpenContent(late.Payload, epoch-1); !known {
		t.Error("the epoch of a member who is away has made room for those that nobody is in")
	}
	if d := g.chat.Deadline(); d == 0 {
		t.Error("nothing is due when keys are to go")
	}
	r.now += keys.MaxPastAge
	g.chat.Tick(r.clock())
	g.turn()
	if got := past(); got != 0 || g.pastEpochs() != 0 {
		t.Errorf("%d past epochs are kept when their time is over", got)
	}
	r.guests = all
}

func commitOf(text string) demes.Hash {
	_, commit := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: text})
	return commit
}

// TestKeysChangeWithTheirCommit looks at every device after each of its turns: where
// a removal is settled, nothing more is sealed under keys that the removed one has.
func TestKeysChangeWithTheirCommit(t *testing.T) {
	r := newRoom(t, 4)
	founder, out := r.guests[0], r.guests[3]
	if err := founder.chat.Remove(r.clock(), out.ID); err != nil {
		t.Fatal(err)
	}
	stay := r.others(out)
	changed := map[*guest]bool{}
	for range 400 {
		r.now += 10
		for _, g := range r.guests {
			g.turn()
			if at := g.chat.Deadline(); at != 0 && at <= r.now {
				g.chat.Tick(r.clock())
			}
			changed[g] = g.chat.facts.State().Members[out.ID] == nil
			if changed[g] && g != out && !g.chat.keys.Current() {
				t.Fatalf("%s has settled the removal, and seals under the keys of before", g.Name)
			}
		}
	}
	for _, g := range stay {
		if !changed[g] {
			t.Errorf("the removal is not settled at %s\n%s", g.Name, r)
		}
	}
	r.guests = stay
	r.agree("after the removal")
}

// TestACommitSurvivesItsAuthorsRestart stops the author of a commit between its
// sending and its being settled.
func TestACommitSurvivesItsAuthorsRestart(t *testing.T) {
	r := newRoom(t, 3)
	by := r.others(r.host())[0]
	joiner := ledgertest.NewAuthor(40)
	key := r.invited(r.guests[0], 1)
	r.ask(by, joiner, r.wish(joiner, key, ledgertest.Start+3_600_000))
	by.turn() // durable and sent; nothing else has happened
	if by.chat.outbox.Commit() == 0 || len(by.disk.Secrets[keys.SpaceOwn]) == 0 {
		t.Fatal("no commit is under way")
	}
	r.loses(by)
	c, err := Open(by.config(), r.clock(), by.disk.Load())
	if err != nil {
		t.Fatal(err)
	}
	by.chat = c
	r.finds(by)
	if !r.until(10_000, func() bool { return by.chat.facts.State().Members[joiner.ID] != nil && by.chat.keys.Current() }) {
		t.Fatalf("the commit did not settle, or its author lost its keys: %v\n%s", by.chat.keys.Group() == nil, r)
	}
	r.agree("after the restart")
	if by.chat.facts.State().Members[by.ID].Rejoined.Index != 0 {
		t.Error("the author of the commit had to come back by an external one")
	}
	r.goesOn()
}

// TestAWayBackThatLeadsNowhereIsGivenUp has a device without keys hold an external
// commit that nobody can follow, as it gets from who lies about the group: it asks
// others in turn.
func TestAWayBackThatLeadsNowhereIsGivenUp(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 4)
	g := r.others(r.host())[0]
	c := g.chat
	misled := func() {
		c.keys.Abandon()
		back := append(r.host().disk.Load().Secrets[keys.SpaceNow],
			journal.Value{Name: "commit", Data: []byte("nobody can follow this")}, journal.Value{Name: "ends", Data: journal.Number(c.facts.State().Epoch)})
		c.keys.Load(&journal.Saved{Secrets: map[string][]journal.Value{keys.SpaceBack: back}})
	}
	helpers := func() (asked []*guest) { // lets time go by for this device alone until it asks for help
		for range 10 {
			r.now = max(r.now, c.keys.RejoinDue())
			c.At(r.clock())
			for _, f := range g.sent() {
				if f.Frame.GetKeysAsk() != nil {
					asked = append(asked, r.guest(f.To))
				}
			}
			if len(asked) > 0 {
				break
			}
		}
		return asked
	}
	misled()
	if !slices.ContainsFunc(g.sent(), func(f session.Outgoing) bool { return f.Frame.GetRejoin() != nil }) {
		t.Fatal("it does not send the external commit")
	}
	if !r.until(60_000, func() bool { return c.keys.Group() != nil && c.keys.Current() }) {
		t.Fatalf("it waits for ever for what never settles\n%s", r)
	}
	r.agree("once it is back")
	misled()
	asked := helpers()
	if len(asked) == 0 || len(asked) > 2 {
		t.Fatalf("after a lie it asks %d members, want one besides the host at most", len(asked))
	}
	liar := r.others(append(asked, g)...)[0]
	info, err := liar.chat.keys.Group().GroupInfo(false)
	if err != nil {
		t.Fatal(err)
	}
	_ = liar.tells(g, &wire.Frame{Kind: &wire.Frame_KeysInfo{KeysInfo: &wire.KeysInfo{Epoch: c.facts.State().Epoch, GroupInfo: info}}})
	g.sent()
	if len(g.disk.Secrets[keys.SpaceBack]) > 0 {
		t.Error("after a lie, one is believed who was not asked")
	}
	if !r.until(ledger.RejoinGap+60_000, func() bool { return c.keys.Group() != nil && c.keys.Current() }) {
		t.Fatalf("it does not come back a second time\n%s", r)
	}
	c.keys.Abandon()
	if len(helpers()) != len(r.others(g)) {
		t.Error("it doubts for ever")
	}
}
