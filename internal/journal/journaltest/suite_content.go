package journaltest

import (
	"bytes"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
)

// putSecrets is a change of one space: names and data in turn.
func putSecrets(space string, pairs ...string) []journal.SecretChange {
	change := journal.SecretChange{Space: space}
	for i := 0; i < len(pairs); i += 2 {
		change.Put = append(change.Put, journal.Value{Name: pairs[i], Data: []byte(pairs[i+1])})
	}
	return []journal.SecretChange{change}
}

// withPlain returns an event with its plaintext, as a store returns it once that is stored.
func withPlain(e *demes.Event, text string) *demes.Event { return withExpiringPlain(e, text, 0) }

// withExpiringPlain returns an event with a plaintext that expires at expiresMs, as a store returns it.
func withExpiringPlain(e *demes.Event, text string, expiresMs int64) *demes.Event {
	out := *e
	out.Plain, out.ExpiresMs = []byte(text), expiresMs
	return &out
}

func (s *storeTest) expiring(id demes.ChatID, untilMs int64, limit int, next int64, want ...demes.EventID) {
	s.Helper()
	got, nextMs, err := s.Expiring(id, untilMs, limit)
	if err != nil {
		s.Fatalf("expiring: %v", err)
	}
	s.equal(fmt.Sprintf("what expires until %d, at most %d", untilMs, limit), got, want)
	if nextMs != next {
		s.Errorf("expiring until %d, at most %d: got %d as next, want %d", untilMs, limit, nextMs, next)
	}
}

func testSecrets(s *storeTest) {
	id := chatID(1)
	for _, step := range []struct {
		name    string
		changes []journal.SecretChange
		want    map[string][]journal.Value
	}{
		{
			"first", append(putSecrets("b", "2", "two", "1", "one", "", "no name"), putSecrets("", "a\x00b\xff", "", "a", "x")...),
			map[string][]journal.Value{
				"b": {{Data: []byte("no name")}, {Name: "1", Data: []byte("one")}, {Name: "2", Data: []byte("two")}},
				"":  {{Name: "a", Data: []byte("x")}, {Name: "a\x00b\xff"}},
			},
		},
		{
			"replaced and deleted",
			[]journal.SecretChange{
				{Space: "b", Delete: []string{"", "none"}, Put: []journal.Value{{Name: "2", Data: []byte("new")}}},
				{Space: "", Delete: []string{"a", "a\x00b\xff"}},
			},
			map[string][]journal.Value{"b": {{Name: "1", Data: []byte("one")}, {Name: "2", Data: []byte("new")}}},
		},
		{
			"deleted and put at once",
			[]journal.SecretChange{{Space: "b", Delete: []string{"1", "2"}, Put: []journal.Value{{Name: "1", Data: bytes.Repeat([]byte("long"), 9000)}}}},
			map[string][]journal.Value{"b": {{Name: "1", Data: bytes.Repeat([]byte("long"), 9000)}}},
		},
		{
			"reset and put at once, in two changes",
			[]journal.SecretChange{
				{Space: "b", Reset: true, Delete: []string{"3"}, Put: []journal.Value{{Name: "3", Data: []byte("c")}}},
				{Space: "b", Put: []journal.Value{{Name: "4", Data: []byte("d")}, {Name: "4", Data: []byte("e")}}},
			},
			map[string][]journal.Value{"b": {{Name: "3", Data: []byte("c")}, {Name: "4", Data: []byte("e")}}},
		},
		{"another space reset", []journal.SecretChange{{Space: "a", Reset: true}, {Space: "c", Reset: true, Put: []journal.Value{{Name: "x", Data: []byte("y")}}}},
			map[string][]journal.Value{"b": {{Name: "3", Data: []byte("c")}, {Name: "4", Data: []byte("e")}}, "c": {{Name: "x", Data: []byte("y")}}}},
		{"all reset", []journal.SecretChange{{Space: "b", Reset: true}, {Space: "c", Reset: true}}, nil},
	} {
		s.commit(&journal.Batch{Chat: id, Secrets: step.changes})
		s.commit(&journal.Batch{Chat: id, Secrets: step.changes}) // twice is the same as once
		s.restarted(func() {
			s.equal(step.name, s.load(id), &journal.Saved{Chat: id, Values: journal.Values{}, Secrets: step.want})
		})
	}
}

// testSecretsWiped overwrites what was committed, and what was loaded, as the owner of
// keys does.
func testSecretsWiped(s *storeTest) {
	id := chatID(1)
	changes := putSecrets("mls", "a", "one")
	s.commit(&journal.Batch{Chat: id, Secrets: changes})
	clear(changes[0].Put[0].Data)
	for range 2 {
		got := s.load(id).Secrets
		s.equal("secrets", got["mls"], []journal.Value{{Name: "a", Data: []byte("one")}})
		clear(got["mls"][0].Data)
	}
}

func testContents(s *storeTest) {
	id := chatID(1)
	a := newAuthor(id, 1)
	e := a.messages(5)
	var contents []journal.Content
	for i := range 4 { // nothing was read in the last event
		contents = append(contents, journal.Content{Event: e[i].ID, Plain: fmt.Appendf(nil, "said %d", i)})
	}
	told := func(i int) *demes.Event {
		if i == 4 {
			return e[4]
		}
		return withPlain(e[i], fmt.Sprintf("said %d", i))
	}
	look := func(settled int) func() {
		return func() {
			var tail []*demes.Event
			for i := settled; i < 5; i++ {
				tail = append(tail, told(i))
			}
			var log []journal.Entry
			for i := range settled {
				log = append(log, settling(uint64(i+1), uint64(i+1), told(i))...)
			}
			s.equal("tail", s.load(id).Tail, tail)
			s.equal("settled", s.settled(id, 1, 1<<20), log)
			page, err := s.Messages(id, 0, 0, 9)
			if err != nil {
				s.Fatal(err)
			}
			s.equal("messages", page, log)
			for i := range 5 {
				got, ok, err := s.Event(id, e[i].ID)
				if err != nil || !ok {
					s.Fatalf("event %d: got %v, %v", i, ok, err)
				}
				s.equal("event", got.Event, told(i))
			}
		}
	}
	s.commit(&journal.Batch{Chat: id, Contents: contents[:2]}) // before their events, and beside them
	s.commit(&journal.Batch{Chat: id, Events: e, Contents: contents})
	s.restarted(look(0))
	plainly := e[0] // an event that brings its plain along is kept as any other
	plainly.Plain = []byte("not this")
	s.commit(&journal.Batch{Chat: id, Settled: settling(1, 1, e...)})
	plainly.Plain = nil
	s.restarted(look(5))
	s.commit(&journal.Batch{Chat: id, Settled: settling(1, 1, told(0), told(1))}) // it is no other entry for it
	two := uint64(2)
	s.commit(&journal.Batch{Chat: id, Unsettle: &two})
	s.restarted(look(2))
	s.commit(&journal.Batch{Chat: id, Drop: []demes.EventID{e[3].ID}})
	s.commit(&journal.Batch{Chat: id, Events: []*demes.Event{e[3]}})
	s.restarted(look(2))
}

func testForget(s *storeTest) {
	id := chatID(1)
	e := newAuthor(id, 1).messages(4)
	keep := func(i int, text string) journal.Content {
		return journal.Content{Event: e[i].ID, Plain: []byte(text), ExpiresMs: 7}
	}
	first := &journal.Batch{Chat: id, Events: e, Contents: []journal.Content{keep(0, "a"), keep(1, "b"), keep(2, "c"), keep(2, "d"), {Event: e[3].ID}}}
	second := &journal.Batch{
		Chat: id, Contents: []journal.Content{keep(0, "replaced"), keep(1, "again"), keep(3, "late")},
		Forget: []demes.EventID{e[1].ID, {Device: demes.DeviceID{9}, Seq: 9}, {Seq: 1<<64 - 1}},
	}
	s.commit(first, first)
	s.restarted(func() {
		s.equal("tail", s.load(id).Tail, []*demes.Event{withExpiringPlain(e[0], "a", 7), withExpiringPlain(e[1], "b", 7), withExpiringPlain(e[2], "d", 7), e[3]})
	})
	s.commit(second, second)
	s.restarted(func() {
		s.equal("tail", s.load(id).Tail, []*demes.Event{withExpiringPlain(e[0], "replaced", 7), e[1], withExpiringPlain(e[2], "d", 7), withExpiringPlain(e[3], "late", 7)})
		s.expiring(id, 7, 9, 0, e[0].ID, e[2].ID, e[3].ID)
	})
	if err := s.Commit([]*journal.Batch{{Chat: id, Contents: []journal.Content{{Event: demes.EventID{Seq: 1 << 63}}}}}); err == nil {
		s.Error("a content of an event with a seq above 2^63 was committed")
	}
}

func testExpiring(s *storeTest) {
	id := chatID(1)
	e := newAuthor(id, 1).messages(6)
	var contents []journal.Content
	for i, at := range []int64{300, 0, 100, 200, 100, -5} {
		contents = append(contents, journal.Content{Event: e[i].ID, Plain: []byte("x"), ExpiresMs: at})
	}
	s.commit(&journal.Batch{Chat: id, Contents: contents}) // of events that are not there
	s.restarted(func() {
		s.expiring(id, -6, 9, -5)
		s.expiring(id, 99, 9, 100, e[5].ID)
		s.expiring(id, 100, 9, 200, e[5].ID, e[2].ID, e[4].ID)
		s.expiring(id, 250, 2, 100, e[5].ID, e[2].ID)
		s.expiring(id, 1<<62, 9, 0, e[5].ID, e[2].ID, e[4].ID, e[3].ID, e[0].ID)
		s.expiring(id, 1<<62, 5, 0, e[5].ID, e[2].ID, e[4].ID, e[3].ID, e[0].ID)
		s.expiring(id, 1<<62, 0, -5)
	})
	contents[0].ExpiresMs, contents[2].ExpiresMs = 50, 0
	s.commit(&journal.Batch{Chat: id, Contents: []journal.Content{contents[0], contents[2]}, Forget: []demes.EventID{e[5].ID}})
	s.restarted(func() { s.expiring(id, 150, 9, 200, e[0].ID, e[4].ID) })
}

func testAmends(s *storeTest) {
	id := chatID(1)
	a, b := newAuthor(id, 1), newAuthor(id, 2)
	first, second := a.messages(6), b.messages(4)
	target, other, unknown := first[0].ID, first[1].ID, demes.EventID{Seq: 1<<64 - 1}
	amend := func(e *demes.Event, target *demes.EventID) journal.Content {
		return journal.Content{Event: e.ID, Plain: []byte("amend " + e.ID.String()), Target: target, Amends: true}
	}
	told := func(e *demes.Event) *demes.Event { return withPlain(e, "amend "+e.ID.String()) }
	log := settling(1, 1, first[0], first[1], second[0], first[2], first[3], second[1])
	log[4].Void = "not allowed"
	s.commit(&journal.Batch{
		Chat: id, Events: append(append([]*demes.Event{}, first...), second...), Settled: log,
		Contents: []journal.Content{
			{Event: target, Plain: []byte("message")},
			{Event: other, Plain: []byte("an answer"), Target: &target}, // names it, and amends nothing
			amend(second[0], &target), amend(first[2], &other), amend(first[3], &target), amend(second[1], nil),
			amend(first[4], &target), amend(second[2], &target), amend(first[5], &other), amend(second[3], nil),
			{Event: demes.EventID{Seq: 77}, Amends: true, Target: &target}, // of an event that is not there
		},
	})
	entry := func(i int) journal.Entry {
		out := log[i]
		out.Event = told(out.Event)
		return out
	}
	held := func(e *demes.Event) journal.Entry { return journal.Entry{Event: told(e)} }
	look := func(what string, want []journal.Entry, targets ...demes.EventID) {
		s.Helper()
		got, err := s.Amends(id, targets)
		if err != nil {
			s.Fatalf("amends of %s: %v", what, err)
		}
		s.equal("amends of "+what, got, want)
	}
	s.restarted(func() {
		// Lamport times are 10 times the seq: second[2] stands before first[4].
		look("one", []journal.Entry{entry(2), held(second[2]), held(first[4])}, target)
		look("two", []journal.Entry{entry(2), entry(3), held(second[2]), held(first[4]), held(first[5])}, other, target, other, unknown)
		look("an unknown event", nil, unknown)
		look("the chat", []journal.Entry{entry(5), held(second[3])})
	})
	zero := uint64(0)
	s.commit(&journal.Batch{Chat: id, Unsettle: &zero, Forget: []demes.EventID{first[4].ID}, Contents: []journal.Content{amend(first[2], &target)}})
	s.restarted(func() {
		look("one, unsettled", []journal.Entry{held(second[0]), held(first[2]), held(second[2]), held(first[3])}, target)
	})
}

func testSecretsAtomic(s *storeTest) {
	id := chatID(1)
	e := newAuthor(id, 1).messages(3)
	content := func(i int, text string) journal.Content {
		return journal.Content{Event: e[i].ID, Plain: []byte(text), ExpiresMs: 5}
	}
	s.commit(&journal.Batch{
		Chat: id, Settled: settling(1, 1, e[0]), Events: e[1:], Contents: []journal.Content{content(0, "a"), content(1, "b")},
		Secrets: putSecrets("mls", "a", "1", "b", "2"),
	})
	before := s.load(id)
	err := s.Commit([]*journal.Batch{
		{
			Chat: id, Contents: []journal.Content{content(0, "c"), content(2, "d")}, Forget: []demes.EventID{e[1].ID},
			Secrets: []journal.SecretChange{{Space: "mls", Delete: []string{"a"}, Put: []journal.Value{{Name: "b", Data: []byte("3")}}}},
		},
		{Chat: id, Settled: settling(1, 1, e[2])}, // index 1 is taken
	})
	if err == nil {
		s.Fatal("a batch that rewrites a settled entry was committed")
	}
	s.restarted(func() {
		s.equal("saved", s.load(id), before)
		s.equal("settled", s.settled(id, 1, 1), settling(1, 1, withExpiringPlain(e[0], "a", 5)))
		s.expiring(id, 5, 9, 0, e[0].ID, e[1].ID)
	})
}

func testErase(s *storeTest) {
	id := chatID(1)
	e := newAuthor(id, 1).messages(2)
	s.commit(&journal.Batch{
		Chat: id, Events: e, Contents: []journal.Content{{Event: e[0].ID, Plain: []byte("a")}, {Event: e[1].ID, Plain: []byte("b")}},
		Secrets: putSecrets("mls", "a", "1", "b", "2"),
	})
	s.commit(&journal.Batch{
		Chat: id, Forget: []demes.EventID{e[0].ID}, Secrets: []journal.SecretChange{{Space: "mls", Delete: []string{"a"}}},
	})
	for range 2 {
		if err := s.Erase(); err != nil {
			s.Fatalf("erase: %v", err)
		}
	}
	s.restarted(func() {
		s.equal("saved", s.load(id), &journal.Saved{
			Chat: id, Values: journal.Values{}, Tail: []*demes.Event{e[0], withPlain(e[1], "b")},
			Secrets: map[string][]journal.Value{"mls": {{Name: "b", Data: []byte("2")}}},
		})
	})
}
