package journaltest

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/tokenize"
	"github.com/demes-chat/demes/internal/wire"
)

// text is the content of an event of this device that says something; sent counts seconds.
func text(e *demes.Event, sent int64, says string) journal.Content {
	plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: says})
	return journal.Content{Event: e.ID, Plain: plain, SentMs: sent * 1000}
}

// edit is the content of an event that edits another.
func edit(e, target *demes.Event, sent int64, says string) journal.Content {
	plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Amend: &wire.Amend{Target: wire.PutRef(target.ID), Kind: &wire.Amend_Edit{Edit: says}}})
	return journal.Content{Event: e.ID, Plain: plain, SentMs: sent * 1000, Amends: true, Target: &target.ID}
}

// finds searches for words and wants these events.
func (s *storeTest) finds(words string, q journal.Query, want ...*demes.Event) {
	s.Helper()
	q.Terms = tokenize.Parse(words).Terms()
	if q.Limit == 0 {
		q.Limit = 100
	}
	hits, err := s.Search(q)
	if err != nil {
		s.Fatalf("search %q: %v", words, err)
	}
	var got, wanted []string
	for _, hit := range hits {
		got = append(got, hit.Event.String())
	}
	for _, e := range want {
		wanted = append(wanted, e.ID.String())
	}
	if fmt.Sprint(got) != fmt.Sprint(wanted) {
		s.Errorf("search %q %+v: got %v, want %v", words, q, got, wanted)
	}
}

func testSearch(s *storeTest) {
	one, two := chatID(1), chatID(2)
	a, b, other := newAuthor(one, 1).messages(6), newAuthor(one, 2).messages(2), newAuthor(two, 1).messages(1)
	s.commit(&journal.Batch{Chat: one, Contents: []journal.Content{
		text(a[0], 10, "Café Zürich um acht"), text(a[1], 30, "今天晚上我们在东京见面吧"), text(a[2], 20, "서울에서 만나요"),
		text(a[3], 40, "พบกันที่กรุงเทพ"), text(a[4], 40, "ИВАН пришёл"), text(a[5], 50, "the cafe again"), text(b[0], 60, "Cafés everywhere"),
	}}, &journal.Batch{Chat: two, Contents: []journal.Content{text(other[0], 15, "another cafe")}})
	s.restarted(func() {
		s.finds("cafe", journal.Query{}, b[0], a[5], other[0], a[0])
		s.finds("CAFÉ", journal.Query{Limit: 2}, b[0], a[5])
		s.finds("acht caf", journal.Query{}, a[0])
		s.finds("cafe", journal.Query{Chat: one, Authors: []demes.DeviceID{a[0].ID.Device}}, a[5], a[0])
		s.finds("cafe", journal.Query{FromMs: 15_000, ToMs: 60_000}, a[5], other[0])
		s.finds("", journal.Query{Authors: []demes.DeviceID{b[0].ID.Device}}, b[0])
		s.finds("cafe", journal.Query{Chat: chatID(9)})
		for words, want := range map[string]*demes.Event{
			"东京": a[1], "京": a[1], "吧": a[1], "晚上我们": a[1], "서울": a[2], "กรุงเทพ": a[3], "иван": a[4], "пришел": a[4],
		} {
			s.finds(words, journal.Query{}, want)
		}
		s.finds("京东", journal.Query{})
		s.finds("zuerich", journal.Query{}, a[0])
		s.finds("acht-café", journal.Query{}, a[0])
		s.finds("every-where", journal.Query{}, b[0])
		s.finds("acht-again", journal.Query{})
		for _, hostile := range []string{`"`, `cafe" OR "x`, `cafe*`, `NEAR(`, `text:`, `-cafe`, "a\x00b", `\`, `'; DROP TABLE terms; --`, "\ue000c1", "\xff"} {
			if _, err := s.Search(journal.Query{Terms: tokenize.Parse(hostile).Terms(), Limit: 1}); err != nil {
				s.Errorf("search %q: %v", hostile, err)
			}
		}
	})
}

// sent is the content of an event of this device that sends a file.
func sent(e *demes.Event, at int64, caption, name string) journal.Content {
	file := &wire.File{Id: make([]byte, 32), Key: make([]byte, 32), Name: name, Type: "text/plain"}
	plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: caption, File: file})
	return journal.Content{Event: e.ID, Plain: plain, SentMs: at * 1000}
}

func testSearchFiles(s *storeTest) {
	id := chatID(1)
	e := newAuthor(id, 1).messages(8)
	s.commit(&journal.Batch{Chat: id, Contents: []journal.Content{
		text(e[0], 1, "the plan"), sent(e[1], 2, "here is the plan", "map.pdf"), sent(e[2], 3, "", "plan.txt"), sent(e[3], 4, "", "???"),
		edit(e[5], e[4], 6, "the plan of a message that comes later"),
	}})
	files := journal.Query{Files: true}
	s.finds("plan", files, e[2], e[1])
	s.commit(&journal.Batch{Chat: id, Contents: []journal.Content{edit(e[6], e[1], 7, "the new caption")}, Outdated: []demes.EventID{e[1].ID}},
		&journal.Batch{Chat: id, Contents: []journal.Content{sent(e[4], 5, "old", "late.png")}, Outdated: []demes.EventID{e[4].ID}})
	s.restarted(func() {
		s.finds("", files, e[6], e[5], e[3], e[2])
		s.finds("plan", files, e[5], e[2])
		s.finds("caption map", files, e[6])
		s.finds("late", journal.Query{}, e[5])
		s.finds("old", journal.Query{})
	})
	s.commit(&journal.Batch{Chat: id, Forget: []demes.EventID{e[1].ID, e[6].ID, e[5].ID, e[4].ID, e[3].ID}})
	s.finds("", files, e[2])
	s.finds("map", journal.Query{})
}

func testSearchGone(s *storeTest) {
	id := chatID(1)
	e := newAuthor(id, 1).messages(7)
	s.commit(&journal.Batch{Chat: id, Contents: []journal.Content{
		text(e[0], 1, "word kept"), text(e[1], 2, "word deleted"), text(e[2], 3, "word forgotten"), text(e[3], 4, "word replaced"),
		text(e[4], 5, "word outdated"), edit(e[5], e[4], 6, "word edited"), {Event: e[6].ID, Plain: []byte("no message")},
	}})
	s.finds("word", journal.Query{}, e[5], e[4], e[3], e[2], e[1], e[0])
	change := &journal.Batch{
		Chat: id, Contents: []journal.Content{{Event: e[1].ID, Plain: []byte{1}}, text(e[3], 4, "other")},
		Forget: []demes.EventID{e[2].ID, {Seq: 1<<64 - 1}}, Outdated: []demes.EventID{e[4].ID, {Seq: 1<<64 - 1}},
	}
	s.commit(change, change)
	s.restarted(func() {
		s.finds("word", journal.Query{}, e[5], e[0])
		s.finds("other", journal.Query{}, e[3])
	})
	hits, err := s.Search(journal.Query{Terms: []string{"edited"}, Limit: 1})
	foundEdit := err == nil && len(hits) == 1 && hits[0].Target != nil
	if !foundEdit || *hits[0].Target != e[4].ID || hits[0].Chat != id {
		s.Errorf("an edit was found as %+v, %v, want its message and chat", hits, err)
	}
	if loaded := s.load(id); len(loaded.Tail) != 0 {
		s.Errorf("the search added events: %v", loaded.Tail)
	}
	same := make([]journal.Content, 0, 5000) // more than a second has numbers, and all at once
	for _, event := range newAuthor(id, 3).messages(5000) {
		same = append(same, text(event, 7, "flood"))
	}
	s.commit(&journal.Batch{Chat: id, Contents: same}, &journal.Batch{Chat: id, Contents: []journal.Content{text(e[0], 8, "after")}})
	s.finds("after", journal.Query{}, e[0])
}

func testSearchEditTime(s *storeTest) {
	id := chatID(1)
	a := newAuthor(id, 1)
	var e []*demes.Event
	for i := range int64(5) {
		a.clockMs = (10*i+10)*1000 + 500
		e = append(e, a.message([]byte("sealed")))
	}
	s.commit(&journal.Batch{Chat: id, Events: []*demes.Event{e[1], e[2], e[3], e[4]}, Outdated: []demes.EventID{e[1].ID}, Contents: []journal.Content{
		text(e[1], 20, "meet on friday"), text(e[2], 30, "meet"), edit(e[3], e[1], 40, "meet on saturday"), edit(e[4], e[0], 50, "meet later"),
	}})
	s.finds("meet", journal.Query{}, e[4], e[2], e[3])
	s.commit(&journal.Batch{Chat: id, Events: e[:1], Contents: []journal.Content{text(e[0], 10, "arrives after its edit")}, Outdated: []demes.EventID{e[0].ID}})
	s.restarted(func() {
		s.finds("meet", journal.Query{}, e[2], e[3], e[4])
		s.finds("meet", journal.Query{FromMs: 25_000}, e[2])
		s.finds("meet", journal.Query{FromMs: 15_000, ToMs: 25_000}, e[3])
	})
}
