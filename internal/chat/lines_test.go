package chat

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// treeOf are lines with small numbers: from each to the one that it continues, at the
// index of 10 times its number.
func treeOf(parents map[uint64]uint64) *lines.Lines {
	l := &lines.Lines{}
	for line, parent := range parents {
		l.Add(&lines.Continuation{
			Line: line, Parent: parent, Base: demes.Head{Line: parent, Index: 10 * line}, First: demes.DeviceID{byte(line)}, Raw: []byte{byte(line)},
		})
	}
	return l
}

func TestWhereEverybodyGoes(t *testing.T) {
	type (
		tree   = map[uint64]uint64
		people = map[uint64]int
	)
	for _, c := range []struct {
		name   string
		of     int // people in the chat
		tree   tree
		stands people
		hosts  []uint64
		enough int // 0: two
		want   uint64
		stay   bool // no line has a host
	}{
		{name: "a chat that nobody continued", of: 5, hosts: []uint64{0}},
		{name: "no host anywhere", of: 5, tree: tree{1: 0}, stands: people{1: 5}, stay: true},
		{name: "two of five went on, and the others have a host", of: 5, tree: tree{1: 0}, stands: people{1: 2}, hosts: []uint64{0, 1}},
		{name: "most went on, and the others have a host", of: 5, tree: tree{1: 0}, stands: people{1: 3}, hosts: []uint64{0, 1}, want: 1},
		{name: "half is not most", of: 4, tree: tree{1: 0}, stands: people{1: 2}, hosts: []uint64{0, 1}},
		{name: "most went on, and have no host now", of: 5, tree: tree{1: 0}, stands: people{1: 3}, hosts: []uint64{0}},
		{name: "two went on, and the others have no host", of: 5, tree: tree{1: 0}, stands: people{1: 2}, hosts: []uint64{1}, want: 1},
		{name: "one went on alone", of: 5, tree: tree{1: 0}, stands: people{1: 1}, hosts: []uint64{1}, stay: true},
		{name: "one went on alone, to the desperate", of: 5, tree: tree{1: 0}, stands: people{1: 1}, hosts: []uint64{1}, enough: 1, want: 1},
		{name: "a host in a line in which nobody stands", of: 5, tree: tree{1: 0}, hosts: []uint64{1}, enough: 1, stay: true},
		{name: "the larger of two", of: 7, tree: tree{1: 0, 2: 0}, stands: people{1: 2, 2: 3}, hosts: []uint64{1, 2}, want: 2},
		{name: "of two as large the smaller number", of: 5, tree: tree{2: 0, 1: 0}, stands: people{1: 2, 2: 2}, hosts: []uint64{1, 2}, want: 1},
		{name: "two who went on alone, to the desperate", of: 5, tree: tree{3: 0, 2: 0}, stands: people{2: 1, 3: 1}, hosts: []uint64{2, 3}, enough: 1, want: 2},
		{name: "the larger has no host", of: 5, tree: tree{1: 0, 2: 0}, stands: people{1: 3, 2: 2}, hosts: []uint64{2}, want: 2},
		{name: "who went on twice stands in both, the first has a host", of: 5, tree: tree{1: 0, 2: 1}, stands: people{1: 1, 2: 2}, hosts: []uint64{0, 1, 2}, want: 1},
		{name: "who went on twice stands in both, the first has none", of: 5, tree: tree{1: 0, 2: 1}, stands: people{1: 1, 2: 2}, hosts: []uint64{0, 2}, want: 2},
		{name: "most went on twice", of: 5, tree: tree{1: 0, 2: 1}, stands: people{2: 3}, hosts: []uint64{0, 1, 2}, want: 2},
		{name: "a line that is not known", of: 5, tree: tree{1: 0}, stands: people{9: 4}, hosts: []uint64{0, 9}},
		{name: "of two people one is enough", of: 2, tree: tree{1: 0}, stands: people{1: 1}, hosts: []uint64{0, 1}, enough: 1, want: 1},
		{name: "of two people each went on", of: 2, tree: tree{1: 0, 2: 0}, stands: people{1: 1, 2: 1}, hosts: []uint64{1, 2}, enough: 1, want: 1},
	} {
		if c.enough == 0 {
			c.enough = 2
		}
		line, ok := treeOf(c.tree).Choose(&lines.Census{
			People: c.of, Stands: c.stands, Enough: c.enough, Alive: func(line uint64) bool { return slices.Contains(c.hosts, line) },
		})
		if line != c.want || ok == c.stay {
			t.Errorf("%s: go to line %d (has a host: %v), want %d (%v)", c.name, line, ok, c.want, !c.stay)
		}
	}
}

func TestHowFarTwoLinesAreTheSame(t *testing.T) {
	l := treeOf(map[uint64]uint64{1: 0, 2: 0, 3: 1, 4: 3, 7: 6})
	const all = ^uint64(0)
	for _, c := range []struct{ a, b, want uint64 }{
		{0, 0, all}, {4, 4, all}, {0, 1, 10}, {1, 2, 10}, {0, 3, 10}, {1, 3, 30}, {2, 4, 10}, {3, 4, 40}, {1, 4, 30},
		{0, 7, 0}, {0, 9, 0}, {9, 9, all},
	} {
		if got, back := l.SharedUpTo(c.a, c.b), l.SharedUpTo(c.b, c.a); got != c.want || back != got {
			t.Errorf("lines %d and %d are the same up to %d, the other way round %d; want %d", c.a, c.b, got, back, c.want)
		}
	}
}

func TestTheWayToALine(t *testing.T) {
	l := treeOf(map[uint64]uint64{1: 0, 2: 0, 3: 1, 4: 3, 7: 6, 8: 9, 9: 8}) // no hash leads to 8 and 9
	for _, c := range []struct {
		to   uint64
		want []uint64
		ok   bool
	}{
		{0, nil, true}, {2, []uint64{2}, true}, {4, []uint64{1, 3, 4}, true}, {7, nil, false}, {5, nil, false}, {8, nil, false},
	} {
		path, ok := l.Path(c.to)
		var got []uint64
		for _, one := range path {
			got = append(got, one.Line)
		}
		if ok != c.ok || !slices.Equal(got, c.want) {
			t.Errorf("to line %d: %v, %v; want %v, %v", c.to, got, ok, c.want, c.ok)
		}
	}
	if l.Continues(8, 0) || l.Continues(7, 0) || !l.Continues(4, 1) || l.Continues(4, 2) {
		t.Error("a line is within another that it does not continue, or not within one that it does")
	}
}

// begun is a continuation of a chat by an author.
func begun(chat demes.ChatID, by *ledgertest.Author, parent, index uint64) []byte {
	head := demes.Head{Line: parent, Index: index, Hash: demes.Hash{1}}
	return wire.Marshal(&wire.Continuation{Chat: chat[:], Parent: parent, Base: wire.PutHead(head), First: by.ID[:]})
}

func TestWhatOthersSayOfLines(t *testing.T) {
	chat, other := demes.ChatID{1}, demes.ChatID{2}
	ada, bo, stranger := ledgertest.NewAuthor(0), ledgertest.NewAuthor(1), ledgertest.NewAuthor(2)
	member := func(d demes.DeviceID) bool { return d == ada.ID || d == bo.ID }
	changed := func(raw []byte, change func(m *wire.Continuation)) []byte {
		m := &wire.Continuation{}
		if err := wire.Unmarshal(raw, m); err != nil {
			t.Fatal(err)
		}
		change(m)
		return wire.Marshal(m)
	}
	stands := func(by *ledgertest.Author, line, n uint64) *wire.Stand { return wire.SealStand(by.Key, chat, line, n) }
	forged := func(change func(s *wire.Stand)) *wire.Lines {
		s := stands(ada, 7, 9)
		change(s)
		return &wire.Lines{Stands: []*wire.Stand{s}}
	}
	line := func(raw []byte) *wire.Lines { return &wire.Lines{Continuations: [][]byte{raw}} }
	good := begun(chat, ada, 0, 9)
	for _, c := range []struct {
		name string
		m    *wire.Lines
		news bool
		bad  bool
	}{
		{"nothing", &wire.Lines{}, false, false},
		{"a continuation", line(good), true, false},
		{"a continuation of one that is not known", line(begun(chat, ada, 77, 9)), true, false},
		{"a continuation by a stranger", line(begun(chat, stranger, 0, 9)), false, false},
		{"a continuation of another chat", line(begun(other, ada, 0, 9)), false, true},
		{"a continuation of garbage", line([]byte{0xff}), false, true},
		{"an empty continuation", line(nil), false, true},
		{"a continuation from before the chat", line(begun(chat, ada, 0, 0)), false, true},
		{"a continuation by nobody", line(changed(good, func(m *wire.Continuation) { m.First = nil })), false, true},
		{"a continuation whose base is of another line", line(changed(good, func(m *wire.Continuation) { m.Parent = 5 })), false, true},
		{"a stand", &wire.Lines{Stands: []*wire.Stand{stands(ada, 7, 2)}}, true, false},
		{"the stand that is known", &wire.Lines{Stands: []*wire.Stand{stands(ada, 5, 1)}}, false, false},
		{"an older stand", &wire.Lines{Stands: []*wire.Stand{stands(ada, 3, 0)}}, false, false},
		{"as new a stand in a larger line", &wire.Lines{Stands: []*wire.Stand{stands(ada, 6, 1)}}, false, false},
		{"as new a stand in a smaller line", &wire.Lines{Stands: []*wire.Stand{stands(ada, 4, 1)}}, true, false},
		{"a stranger's stand", &wire.Lines{Stands: []*wire.Stand{stands(stranger, 7, 9)}}, false, false},
		{"another's stand", forged(func(s *wire.Stand) { s.Device = bo.ID[:] }), false, true},
		{"an altered stand", forged(func(s *wire.Stand) { s.Body = stands(ada, 7, 10).Body }), false, true},
		{"an unsigned stand", forged(func(s *wire.Stand) { s.Signature = nil }), false, true},
		{"a stand signed as something else", forged(func(s *wire.Stand) { s.Signature = wire.Sign(ada.Key, wire.LabelEvent, s.Body) }), false, true},
		{"a stand in another chat", &wire.Lines{Stands: []*wire.Stand{wire.SealStand(ada.Key, other, 7, 9)}}, false, true},
		{"too many continuations", &wire.Lines{Continuations: slices.Repeat([][]byte{good}, lines.MaxLines+1)}, false, true},
		{"too many stands", &wire.Lines{Stands: slices.Repeat([]*wire.Stand{stands(ada, 7, 9)}, 2*ledger.MaxMembers+1)}, false, true},
	} {
		l := &lines.Lines{}
		if _, err := l.Merge(chat, &wire.Lines{Stands: []*wire.Stand{stands(ada, 5, 1)}}, member); err != nil {
			t.Fatal(err)
		}
		before := wire.Marshal(l.Wire())
		news, err := l.Merge(chat, c.m, member)
		if news != c.news || (err != nil) != c.bad {
			t.Errorf("%s: news %v, %v; want %v, an error: %v", c.name, news, err, c.news, c.bad)
		}
		if same := bytes.Equal(before, wire.Marshal(l.Wire())); same == c.news {
			t.Errorf("%s: it changed what is known: %v, want %v", c.name, !same, c.news)
		}
	}
}

// TestTwoWhoKnowTheSameAgree has two devices hear the same in another order.
func TestTwoWhoKnowTheSameAgree(t *testing.T) {
	chat, ada, bo := demes.ChatID{1}, ledgertest.NewAuthor(0), ledgertest.NewAuthor(1)
	everybody := func(demes.DeviceID) bool { return true }
	said := []*wire.Lines{
		{Continuations: [][]byte{begun(chat, ada, 0, 9)}}, {Continuations: [][]byte{begun(chat, bo, 0, 9)}},
		{Stands: []*wire.Stand{wire.SealStand(ada.Key, chat, 1, 1)}}, {Stands: []*wire.Stand{wire.SealStand(ada.Key, chat, 2, 2)}},
		{Stands: []*wire.Stand{wire.SealStand(bo.Key, chat, 1, 1)}},
	}
	one, other := &lines.Lines{}, &lines.Lines{}
	if one.Digest() != nil {
		t.Error("who knows of no lines has something to compare")
	}
	for i := range said {
		for l, m := range map[*lines.Lines]*wire.Lines{one: said[i], other: said[len(said)-1-i]} {
			if _, err := l.Merge(chat, m, everybody); err != nil {
				t.Fatal(err)
			}
		}
		if same := bytes.Equal(one.Digest(), other.Digest()); same != (i == len(said)-1) {
			t.Errorf("after %d of %d they have the same digest: %v", i+1, len(said), same)
		}
	}
}

// TestLinesAreBounded has one member, and then all, make up as many lines as they can.
func TestLinesAreBounded(t *testing.T) {
	chat, l := demes.ChatID{1}, &lines.Lines{}
	everybody := func(demes.DeviceID) bool { return true }
	for i := range uint64(lines.MaxLines/lines.MaxLinesBy + 3) {
		by := ledgertest.NewAuthor(i)
		for at := range uint64(lines.MaxLinesBy + 5) {
			if _, err := l.Merge(chat, &wire.Lines{Continuations: [][]byte{begun(chat, by, 0, at+1)}}, everybody); err != nil {
				t.Fatal(err)
			}
		}
		if want := min(lines.MaxLines, int(i+1)*lines.MaxLinesBy); len(l.Known) != want {
			t.Fatalf("%d lines are known of %d devices, want %d", len(l.Known), i+1, want)
		}
	}
	again := &lines.Lines{}
	if _, err := again.Merge(chat, l.Wire(), everybody); err != nil || !bytes.Equal(again.Digest(), l.Digest()) {
		t.Errorf("what one device may know another does not take: %v", err)
	}
	if _, err := again.Merge(chat, &wire.Lines{Continuations: make([][]byte, lines.MaxLines+1)}, everybody); !errors.Is(err, wire.ErrTooLarge) {
		t.Errorf("too many lines at once: %v", err)
	}
}

// TestALineOfAStranger has a device hear of a line that somebody began who is no
// member here yet: it counts when a member stands in it, or in one that continues it.
func TestALineOfAStranger(t *testing.T) {
	chat, ada, eve := demes.ChatID{1}, ledgertest.NewAuthor(1), ledgertest.NewAuthor(2)
	member := func(d demes.DeviceID) bool { return d == ada.ID }
	first := begun(chat, eve, 0, 5)
	second := begun(chat, eve, lines.LineNumber(first), 9)
	for _, stands := range []bool{false, true} {
		m, want := &wire.Lines{Continuations: [][]byte{first, second, begun(chat, eve, 0, 6)}}, 0
		if stands {
			m.Stands, want = []*wire.Stand{wire.SealStand(ada.Key, chat, lines.LineNumber(second), 1)}, 2
		}
		l := &lines.Lines{}
		if _, err := l.Merge(chat, m, member); err != nil || len(l.Known) != want {
			t.Errorf("a member stands in it: %v; %d lines are known, want %d (%v)", stands, len(l.Known), want, err)
		}
	}
}

// TestWhoStandsWhere looks at the people of a chat of five: each counts once, where
// its newest word says, and a line has a host where that and enough others follow it.
func TestWhoStandsWhere(t *testing.T) {
	r := newRoom(t, 5)
	phone := &guest{Author: r.guests[1].Author.Device(50), room: r, disk: journaltest.NewDisk()}
	ask, secrets := r.wishWith(phone.Author, nil, func(*wire.JoinBody) {})
	r.guests = append(r.guests, phone)
	r.comesIn(phone, r.guests[1], "10.0.0.9:1", ask, secrets)
	r.run(1_000)
	c := r.guests[0].chat
	for i, s := range []struct{ line, n uint64 }{{7, 3}, {7, 1}, {8, 1}, {8, 1}, {8, 1}, {9, 2}} { // the phone's word is newer than its laptop's
		c.Lines.Stand(r.guests[i].ID, lines.Stand{Line: s.line, N: s.n, Raw: &wire.Stand{}})
	}
	follow := func(line uint64, host demes.DeviceID, by ...int) {
		for _, i := range by {
			c.NoteHosting(r.guests[i].ID, &wire.Hosting{Line: line, Host: host[:]})
		}
	}
	check := func(when string, desperate bool, people int, stands map[uint64]int, alive ...uint64) {
		t.Helper()
		got := c.Recovery.Census(desperate)
		if got.People != people {
			t.Errorf("%s: %d people, want %d", when, got.People, people)
		}
		for line := range uint64(12) {
			if got.Stands[line] != stands[line] {
				t.Errorf("%s: %d people stand in line %d, want %d", when, got.Stands[line], line, stands[line])
			}
			if has := slices.Contains(alive, line); got.Alive(line) != has {
				t.Errorf("%s: line %d has a host: %v, want %v", when, line, !has, has)
			}
		}
	}
	c.Raft.Group = nil // from here on it hears only what follows
	for d := range c.Peers {
		c.NoteHosting(d, nil)
	}
	all := map[uint64]int{7: 1, 8: 3, 9: 1}
	check("without a host", false, 5, all)
	follow(8, r.guests[2].ID, 2)
	check("with a host alone", false, 5, all)
	check("with a host alone, to the desperate", true, 5, all, 8)
	follow(8, r.guests[2].ID, 3)
	check("with a host and another", false, 5, all, 8)
	follow(9, r.guests[1].ID, 1, 5)
	check("with a host and its own phone", false, 5, all, 8)
	follow(9, r.guests[1].ID, 4)
	follow(8, r.guests[4].ID, 2, 3)
	check("with a host that does not follow itself", false, 5, all, 9)
	follow(8, ledgertest.NewAuthor(99).ID, 2, 3)
	check("with a host that came while this device was away", false, 5, all, 8, 9)
	c.State.Members[r.guests[3].ID].Leaving = true
	check("when one has left", false, 4, map[uint64]int{7: 1, 8: 2, 9: 1}, 8, 9)
}
