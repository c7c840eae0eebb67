package chat

import (
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// furtherDevice lets another device of a guest's person in.
func (r *room) furtherDevice(of *guest) *guest {
	r.t.Helper()
	author := ledgertest.NewAuthor(uint64(100 + len(r.guests)))
	author.Account = of.Account
	ask, secrets := r.wishWith(author, nil, func(*wire.JoinBody) {})
	g := &guest{Author: author, room: r, disk: journaltest.NewDisk()}
	r.guests = append(r.guests, g)
	r.comesIn(g, r.guests[0], "10.0.0.9:1", ask, secrets)
	r.run(500)
	return g
}

// areOut waits until the founder has taken the guests out, and checks that they may come back.
func (r *room) areOut(all ...*guest) {
	r.t.Helper()
	state := func(g *guest) bool { return !r.guests[0].chat.facts.State().IsMember(g.ID) }
	for _, g := range all {
		if !r.until(20_000, func() bool { return state(g) }) || r.guests[0].chat.facts.State().Gone[g.ID].Revoked {
			r.t.Fatalf("%s is still a member, or can never return\n%s", g.Name, r)
		}
	}
}

// joinsAgain lets a former member in by a new invite without the history.
func (r *room) joinsAgain(g *guest) {
	r.t.Helper()
	r.loses(g)
	ask, secrets := r.wishWith(g.Author, r.invited(r.guests[0], 1), func(*wire.JoinBody) {})
	r.comesIn(g, r.guests[0], "10.0.0.9:1", ask, secrets)
}

func TestADeviceWithoutKeysLeavesWithTheOthers(t *testing.T) {
	r := newRoom(t, 2)
	bo := r.guests[1]
	laptop := r.furtherDevice(bo)
	r.loses(bo)
	bo.disk.Secrets = map[string]map[string][]byte{}
	var err error
	if bo.chat, err = Open(bo.config(), r.clock(), bo.disk.Load()); err != nil || bo.chat.keys.Group() != nil {
		t.Fatalf("the device has keys, or %v", err)
	}
	if err := bo.chat.Leave(r.clock()); err != nil {
		t.Fatal(err)
	}
	r.finds(bo)
	r.areOut(bo, laptop)
	if laptop.chat.facts.Phase() != demes.PhaseLeft {
		t.Errorf("the other device shows %s", laptop.chat.facts.Phase())
	}
}

func TestADeviceThatTheLeaverDidNotKnowLeavesToo(t *testing.T) {
	r := newRoom(t, 2)
	bo := r.guests[1]
	laptop := r.furtherDevice(bo)
	leave := r.forges(bo, demes.KindLeave, demes.Hash{}, func(demes.Hash) []byte { return wire.Marshal(&wire.Leave{Person: true}) })
	r.loses(bo)
	r.guests = r.others(bo)
	laptop.gives(leave, r.guests[0])
	r.areOut(bo, laptop)
}

func TestOnlyADeviceThatLeftWithItsPersonFollowsIt(t *testing.T) {
	longtest.Only(t)
	for _, removed := range []bool{false, true} {
		r := newRoom(t, 2)
		ann, bo := r.guests[0], r.guests[1]
		laptop := r.furtherDevice(bo)
		ask, _ := r.wishWith(laptop.Author, ed25519.NewKeyFromSeed(make([]byte, 32)), func(*wire.JoinBody) {})
		ask.Returns = true
		wantRefusal := func(when string) {
			t.Helper()
			if got := r.ask(ann, laptop.Author, ask); got != wire.JoinAnswer_REFUSED {
				t.Errorf("%s, the other device is answered %s", when, got)
			}
		}
		var err error
		if removed {
			err = ann.chat.Remove(r.clock(), bo.ID)
		} else {
			err = bo.chat.Leave(r.clock())
		}
		if err != nil {
			t.Fatal(err)
		}
		r.areOut(bo, laptop)
		wantRefusal("while the person is out")
		r.joinsAgain(bo)
		if removed {
			wantRefusal("after a removal")
			continue
		}
		r.ahead = session.FollowWindow
		wantRefusal("after 30 days")
		r.ahead = 0
		if r.ask(ann, laptop.Author, ask) != wire.JoinAnswer_WAITING {
			t.Error("the other device is refused, although the person is back")
		}
	}
}

func TestMissedDeletionsTellNothingElse(t *testing.T) {
	r := newRoom(t, 2)
	ann, bo := r.guests[0], r.guests[1]
	old, kept := r.says(ann, "old"), r.says(ann, "kept")
	held := wire.PutHead(bo.chat.facts.State().Head)
	if err := bo.chat.Leave(r.clock()); err != nil {
		t.Fatal(err)
	}
	r.areOut(bo)
	own := ann.chat.At(r.clock()).outbox
	between, _ := own.SendText("in between", nil, "")
	for _, err := range []error{own.Delete(old), own.Edit(kept, "changed"), own.Delete(between)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	r.run(500)
	told := 0
	r.tap = func(raw []byte) {
		if f := (&wire.Frame{}); wire.Unmarshal(raw, f) == nil {
			told = max(told, len(f.GetDeletions().GetDeletions()))
		}
	}
	r.joinsAgain(bo)
	r.run(1_000)
	if !bo.shows(old).Deleted || bo.shows(kept).Text != "kept" || told != 1 {
		t.Errorf("Bo was told %d deletions, and reads %+v and %+v", told, bo.shows(old), bo.shows(kept))
	}
	told, held.Hash = 0, make([]byte, 32)
	if err := bo.tells(ann, &wire.Frame{Kind: &wire.Frame_DeletionsAsk{DeletionsAsk: &wire.DeletionsAsk{Held: held, From: held.GetIndex() + 1}}}); err != nil {
		t.Fatal(err)
	}
	r.pump()
	if told != 0 {
		t.Errorf("who cannot show that they had the messages is told %d deletions", told)
	}
}

func TestMissedDeletionsAreAskedForAgainOnANewConnection(t *testing.T) {
	r := newRoom(t, 2)
	ann, bo := r.guests[0], r.guests[1]
	old := r.says(ann, "old")
	if err := bo.chat.Leave(r.clock()); err != nil {
		t.Fatal(err)
	}
	r.areOut(bo)
	if err := ann.chat.At(r.clock()).outbox.Delete(old); err != nil {
		t.Fatal(err)
	}
	r.run(500)
	r.tap = func(raw []byte) { // the answer is lost
		if f := (&wire.Frame{}); wire.Unmarshal(raw, f) == nil && f.GetDeletionsAsk() != nil {
			bo.busy = true
		}
	}
	r.joinsAgain(bo)
	if bo.shows(old).Deleted {
		t.Fatal("the answer has arrived")
	}
	r.tap, bo.busy = nil, false
	ann.chat.links.Disconnected(r.clock(), bo.ID)
	bo.chat.links.Disconnected(r.clock(), ann.ID)
	r.connect(bo)
	if !bo.shows(old).Deleted {
		t.Error("Bo still reads the deleted message")
	}
}

func TestMissedDeletionsOfTwoAbsencesArriveIfTheFirstRequestWasNotAnswered(t *testing.T) {
	r := newRoom(t, 2)
	ann, bo := r.guests[0], r.guests[1]
	missesDeletion := func() demes.EventID {
		id := r.says(ann, "oops")
		r.done(bo, bo.chat.Leave(r.clock()))
		r.areOut(bo)
		if err := ann.chat.At(r.clock()).outbox.Delete(id); err != nil {
			t.Fatal(err)
		}
		r.run(500)
		return id
	}
	first := missesDeletion()
	r.tap = func(raw []byte) { // nobody can answer
		if f := (&wire.Frame{}); wire.Unmarshal(raw, f) == nil && f.GetDeletionsAsk() != nil {
			clear(f.GetDeletionsAsk().GetHeld().GetHash())
			copy(raw, wire.Marshal(f))
		}
	}
	r.joinsAgain(bo)
	second := missesDeletion()
	if bo.shows(first).Deleted {
		t.Fatal("the first request was answered")
	}
	r.tap = nil
	r.joinsAgain(bo)
	r.run(1_000)
	if !bo.shows(first).Deleted || !bo.shows(second).Deleted {
		t.Errorf("Bo reads %q and %q", bo.shows(first).Text, bo.shows(second).Text)
	}
}

func TestAReportAheadOfTheLogIsNotKept(t *testing.T) {
	r := newRoom(t, 2)
	ann, bo := r.guests[0], r.guests[1]
	r.says(ann, "one")
	bo.chat.reads.RecordMarks(bo.ID, 0, 1_000, session.Lacks{})
	r.run(2_000)
	r.says(ann, "two")
	r.run(1_000)
	if bo.chat.outbox.ReadMarks().Read() != 1 {
		t.Errorf("after one false report, Bo has read %d messages, want only the one that was there", bo.chat.outbox.ReadMarks().Read())
	}
}
