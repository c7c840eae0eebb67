package chat

import (
	"bytes"
	"crypto/ed25519"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// parted is a live chat whose council is lost: those that stay are connected with
// each other, and are no majority of it.
func parted(t *testing.T, people int) (r *room, lost []*guest) {
	t.Helper()
	r = newRoom(t, people)
	lost = r.voters()[:votersOf(people)/2+1]
	for _, g := range lost {
		r.loses(g)
	}
	r.guests = r.others(lost...)
	r.run(2_000)
	if host := r.host(); host != nil {
		t.Fatalf("%s hosts without a majority\n%s", host.Name, r)
	}
	return r, lost
}

// continues has a guest's user go on without those that are missing.
func (r *room) continues(by *guest, without ...*guest) {
	r.t.Helper()
	var gone []demes.DeviceID
	for _, g := range without {
		gone = append(gone, g.ID)
	}
	if err := by.chat.At(r.clock()).recovery.Continue(gone); err != nil {
		r.t.Fatal(err)
	}
	if !r.until(30_000, func() bool {
		return r.host() != nil && !slices.ContainsFunc(r.guests, func(g *guest) bool { return g.chat.facts.State().Head.Line != r.host().chat.facts.State().Head.Line })
	}) {
		r.t.Fatalf("the chat is not continued\n%s", r)
	}
}

// meets has guests that were lost come back, and waits until all are in one line.
func (r *room) meets(lost ...*guest) {
	r.t.Helper()
	r.guests = append(r.guests, lost...)
	for _, g := range lost {
		r.finds(g)
	}
	if !r.until(120_000, func() bool {
		return r.host() != nil && !slices.ContainsFunc(r.guests, func(g *guest) bool { return g.chat.facts.State().Head != r.host().chat.facts.State().Head })
	}) {
		r.t.Fatalf("they do not find together\n%s", r)
	}
	r.goesOn()
}

// TestAChatIsContinuedWithoutItsCouncil loses the council, has one user go on, and has
// the lost ones return. What everybody wrote meanwhile is settled once.
func TestAChatIsContinuedWithoutItsCouncil(t *testing.T) {
	for _, people := range []int{2, 3, 4, 5} {
		r, lost := parted(t, people)
		before := r.guests[0].chat.facts.State().Position
		alone, err := lost[0].chat.At(r.clock()).outbox.SendText("written alone", nil, "")
		if err != nil {
			t.Fatal(err)
		}
		by := r.guests[0]
		waiting, err := by.chat.At(r.clock()).outbox.SendText("written without a host", nil, "")
		if err != nil {
			t.Fatal(err)
		}
		r.continues(by, lost...)
		r.settles(waiting)
		r.goesOn()
		r.meets(lost...)
		r.settles(alone)
		for _, g := range r.guests {
			if want := before + 2 + uint64(people-len(lost)+people); g.chat.facts.State().Position != want {
				t.Errorf("of %d people, %s has %d messages, want %d", people, g.Name, g.chat.facts.State().Position, want)
			}
			for id, text := range map[demes.EventID]string{alone: "written alone", waiting: "written without a host"} {
				if v := g.shows(id); v.Text != text {
					r.until(60_000, func() bool { return g.chat.contents.Fetcher().NoKeys().Empty() && g.waitsFrom() == 0 })
					v = g.shows(id)
					if v.Text != text {
						t.Errorf("of %d people, %s reads %q, want %q; %v", people, g.Name, v.Text, text, v.Problem)
					}
				}
			}
		}
		r.agree("in the end")
	}
}

// TestAMuteVoterDoesNotHideTheWayOut: two of three voters are online, but one of them votes for
// nobody. Waiting for the third is not the only way out.
func TestAMuteVoterDoesNotHideTheWayOut(t *testing.T) {
	r := newRoom(t, 3)
	lost, by := r.host(), r.backup()
	r.loses(lost)
	r.guests = r.others(lost)
	mute := r.others(by)[0]
	mute.busy = true
	r.run(recovery.AttemptTimeout - 1_000)
	if by.chat.facts.State().Head.Line != 0 {
		t.Fatalf("the council was given no time to elect a host\n%s", r)
	}
	r.run(2_000)
	if !by.chat.IsHost() {
		t.Fatalf("the chat does not go on\n%s", r)
	}
	mute.busy = false
	r.meets(lost)
}

// TestWhatIsOfferedIsAccepted has another member say that it has left, while its device stays
// connected. It counts as missing, so the chat can be continued without it.
func TestWhatIsOfferedIsAccepted(t *testing.T) {
	r := newRoom(t, 3)
	lost, by := r.host(), r.backup()
	r.loses(lost)
	r.guests = r.others(lost)
	left := r.others(by)[0]
	left.restarts()
	left.chat.links.Connected(r.clock(), by.ID)
	left.busy = true // nobody confirms its memory, so it does nothing more
	if err := by.chat.Step(r.clock(), left.ID, &wire.Frame{Kind: &wire.Frame_Goodbye{Goodbye: &wire.Goodbye{}}}); err != nil {
		t.Fatal(err)
	}
	r.run(recovery.AttemptTimeout + 1_000)
	if offered := by.chat.View().CanContinue; len(offered) != 2 {
		t.Fatalf("the chat can be continued without %v, want both others", offered)
	}
	if err := by.chat.At(r.clock()).recovery.Continue([]demes.DeviceID{lost.ID, left.ID}); err != nil {
		t.Error(err)
	}
}

func TestWhoCanBeLeftBehind(t *testing.T) {
	longtest.Only(t)
	r, lost := parted(t, 4)
	by, other := r.guests[0], r.guests[1]
	for name, d := range map[string]demes.DeviceID{"a stranger": ledgertest.NewAuthor(99).ID, "this device": by.ID, "who is online": other.ID} {
		if err := by.chat.At(r.clock()).recovery.Continue([]demes.DeviceID{d}); err == nil {
			t.Errorf("the chat is continued without %s", name)
		}
	}
	r.run(30_000)
	if line := by.chat.facts.State().Head.Line; line != 0 {
		t.Errorf("after words that were refused the chat is in line %d", line)
	}
	r.meets(lost...)
	if err := r.backup().chat.At(r.clock()).recovery.Continue(nil); err != nil {
		t.Errorf("where there is a host: %v", err)
	}
	r.run(30_000)
	r.goesOn()
	if line := by.chat.facts.State().Head.Line; line != 0 {
		t.Errorf("a chat with a host was continued in line %d", line)
	}
}

// leaves has a guest leave the chat, and waits until the others have a host without it.
func (r *room) leaves(g *guest) {
	r.t.Helper()
	if err := g.chat.Leave(r.clock()); err != nil {
		r.t.Fatal(err)
	}
	by := r.others(g)[0]
	if !r.until(60_000, func() bool { return by.chat.facts.State().Members[g.ID] == nil && r.host() != nil && r.host() != g }) {
		r.t.Fatalf("%s cannot leave\n%s", g.Name, r)
	}
	r.loses(g)
	r.guests = r.others(g)
}

// TestWhoWentOnAloneLeaves has the host of two that went on without three leave: the
// other one votes alone then, and waits for nobody.
func TestWhoWentOnAloneLeaves(t *testing.T) {
	r, lost := parted(t, 5)
	r.continues(r.guests[0], lost...)
	r.leaves(r.host())
	r.goesOn()
}

// TestANewcomerKnowsHowTheChatWentOn lets somebody in after the one who continued the
// chat has left it: the newcomer finds back to the others as every member does.
func TestANewcomerKnowsHowTheChatWentOn(t *testing.T) {
	longtest.Only(t)
	r, lost := parted(t, 6)
	r.continues(r.guests[0], lost...)
	line := r.guests[0].chat.facts.State().Head.Line
	r.leaves(r.guest(r.guests[0].chat.facts.Lines().Known[line].First))
	by, key := r.guests[0], ledgertest.KeyOf(7_000)
	if _, err := by.chat.At(r.clock()).outbox.Invite(key.Public().(ed25519.PublicKey), 1, hour); err != nil {
		t.Fatal(err)
	}
	g := &guest{Author: ledgertest.NewAuthor(30), room: r, disk: journaltest.NewDisk()}
	ask, secrets := r.wishWith(g.Author, key, func(b *wire.JoinBody) { b.NotAfterMs = r.clock().Wall + hour })
	r.guests = append(r.guests, g)
	r.comesIn(g, by, "10.0.0.9:1", ask, secrets)
	r.run(2_000)
	if _, ok := g.chat.facts.Lines().Path(line); !ok || !bytes.Equal(g.chat.facts.Lines().Digest(), by.chat.facts.Lines().Digest()) {
		t.Errorf("the newcomer does not know the line in which it is: %v", ok)
	}
	r.goesOn()
}

// TestWhoLetSomebodyInFindsBack parts a chat of four. Two have a host; the other two go
// on, and let two newcomers in: they are most where they are, and not in the chat that
// they all come from.
func TestWhoLetSomebodyInFindsBack(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 4)
	away := r.voters()[2]
	apart := []*guest{away, r.others(r.voters()...)[0]}
	stay := r.others(apart...)
	for _, g := range apart {
		r.loses(g)
	}
	r.guests = apart
	r.finds(away)
	r.run(2_000)
	r.continues(away, stay...)
	for i := range uint64(2) {
		g := &guest{Author: ledgertest.NewAuthor(30 + i), room: r, disk: journaltest.NewDisk()}
		key := r.invited(away, 1+uint32(i))
		ask, secrets := r.wishWith(g.Author, key, func(b *wire.JoinBody) {})
		r.guests = append(r.guests, g)
		r.comesIn(g, away, "10.0.0.9:1", ask, secrets)
		r.run(5_000)
	}
	r.guests = append(r.guests, stay...)
	for _, g := range stay {
		r.finds(g)
	}
	r.guests = append(apart, stay...) // the newcomers were let in where the chat is not, and ask again
	if !r.until(120_000, func() bool {
		return !slices.ContainsFunc(r.guests, func(g *guest) bool { return g.chat.facts.State().Head != r.guests[0].chat.facts.State().Head })
	}) {
		t.Fatalf("they do not find together\n%s", r)
	}
}

// TestALineThatNobodyCanEnter has a member tell of a line that begins before its parent
// does. Who goes there stays where it is.
func TestALineThatNobodyCanEnter(t *testing.T) {
	r, lost := parted(t, 4)
	by := r.guests[0]
	r.continues(by, lost...)
	line, liar := by.chat.facts.State().Head.Line, r.guests[1]
	entry := by.disk.Entries[1]
	base := demes.Head{Line: line, Index: entry.Index, Hash: entry.Hash}
	raw := wire.Marshal(&wire.Continuation{Chat: by.chat.facts.RawChatID(), Parent: line, Base: wire.PutHead(base), First: liar.ID[:]})
	if err := liar.tells(by, &wire.Frame{Kind: &wire.Frame_Lines{Lines: &wire.Lines{Continuations: [][]byte{raw}}}}); err != nil {
		t.Fatal(err)
	}
	by.chat.recovery.StartSwitch(lines.LineNumber(raw), rollback.Permit{})
	r.run(1_000)
	if by.chat.facts.FatalError() != nil || by.chat.facts.State().Head.Line != line {
		t.Errorf("it is in line %d, want %d; trouble: %v", by.chat.facts.State().Head.Line, line, by.chat.facts.FatalError())
	}
	r.goesOn()
}

// TestAMoveInVainEnds has a device go to a line that begins behind entries which nobody has.
func TestAMoveInVainEnds(t *testing.T) {
	r, _ := parted(t, 4)
	by := r.guests[0]
	base := demes.Head{Index: by.chat.facts.State().Head.Index + 9, Hash: demes.Hash{1}}
	raw := wire.Marshal(&wire.Continuation{Chat: by.chat.facts.RawChatID(), Base: wire.PutHead(base), First: r.guests[1].ID[:]})
	if err := r.guests[1].tells(by, &wire.Frame{Kind: &wire.Frame_Lines{Lines: &wire.Lines{Continuations: [][]byte{raw}}}}); err != nil {
		t.Fatal(err)
	}
	by.chat.recovery.StartSwitch(lines.LineNumber(raw), rollback.Permit{})
	r.run(1_000)
	if !by.chat.facts.IsSwitchingLine() {
		t.Fatal("it does not wait for the log")
	}
	if !r.until(recovery.AttemptTimeout, func() bool { return !by.chat.facts.IsSwitchingLine() }) {
		t.Error("it waits for ever")
	}
}

// TestAVoteComesBackByANewerRecordOnly has a voter leave its line and return. What it
// acknowledged there it has forgotten: only a record behind all of that makes it a
// voter again, and none does when nobody knows how it voted.
func TestAVoteComesBackByANewerRecordOnly(t *testing.T) {
	r := newRoom(t, 3)
	g := r.backup()
	c := g.chat
	was := voting.Record{Term: c.hosts.Raft().Group().Term(), Last: c.hosts.Raft().Group().LastIndex()}
	c.voting.LeaveLine(0)
	if was.Term == 0 || was.Last == 0 {
		t.Fatalf("it has not voted: %+v", was)
	}
	g.turn()
	if kept := voting.ReadRecords(g.disk.Values[storekey.StoredChat("left")])[0]; kept != was {
		t.Errorf("after a restart it remembers %+v, want %+v", kept, was)
	}
	named := func(slot uint64) bool {
		c.hosts.Raft().Join(nil)
		c.voting.CouncilNamed(nil, was.Term+1, slot)
		return !c.facts.LostVote()
	}
	if named(was.Last) {
		t.Error("a record that it may have acknowledged makes it a voter again")
	}
	if !named(was.Last + 1) {
		t.Error("a newer record does not make it a voter again")
	}
	c.voting.GiveUpVote()
	if named(1 << 60) {
		t.Error("it votes where it may have voted for what it lost")
	}
}

// TestWhoHasLeftIsNobodyToWaitFor: a device that may not write yet is connected to one that has left
// the chat, and to no other. It may write once its user continues without all others, so it offers that.
func TestWhoHasLeftIsNobodyToWaitFor(t *testing.T) {
	r := newRoom(t, 3)
	g := r.guests[1]
	gone := r.others(g)
	g.restarts()
	g.chat.links.Connected(r.clock(), gone[1].ID)
	g.chat.peers.Peer(gone[1].ID).MarkAnswered()
	g.chat.facts.State().Council = []demes.DeviceID{g.ID, gone[1].ID}
	r.now += recovery.AttemptTimeout
	for _, left := range []bool{false, true} {
		if left {
			g.chat.peers.Peer(gone[1].ID).RecordGoodbye()
		}
		if offered := g.chat.At(r.clock()).recovery.CouldContinue(); (len(offered) == len(gone)) != left {
			t.Errorf("left %v: offered to continue without %v", left, offered)
		}
	}
}

// TestAConvictedHostCannotForgiveItself: who is alone follows a host that has lied only if somebody
// else says that it was elected again.
func TestAConvictedHostCannotForgiveItself(t *testing.T) {
	r := newRoom(t, 3)
	judge := r.guests[0]
	liar, other := r.others(judge)[0], r.others(judge)[1]
	const line, term = 7, 3
	judge.chat.facts.State().Head.Line = line // it was there when it heard the lie
	judge.chat.hosts.SetLie(session.Lie{Host: liar.ID, Term: term})
	judge.chat.facts.State().Head.Line = 0
	says := func(g *guest, term uint64) {
		judge.chat.hosts.RecordHosting(g.ID, &wire.Hosting{Line: line, Term: term, Host: liar.ID[:]})
	}
	for _, c := range []struct {
		liar, other uint64 // the terms in which they say that the liar hosts; 0: they do not say so
		follows     bool
	}{{term + 1, 0, false}, {term, term, false}, {term + 1, term + 1, true}} {
		judge.chat.hosts.RecordHosting(other.ID, nil)
		says(liar, c.liar)
		if c.other != 0 {
			says(other, c.other)
		}
		if (judge.chat.recovery.RankOf(line).Followers > 0) != c.follows {
			t.Errorf("%+v: it follows the liar, or does not", c)
		}
	}
}
