package journaltest

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
)

// fill stores something of every kind for a chat.
func (s *storeTest) fill(id demes.ChatID) []*demes.Event {
	s.Helper()
	events := newAuthor(id, 1).messages(4)
	s.commit(&journal.Batch{
		Chat: id, Put: []journal.Put{{Key: storekey.StoredChat("n"), Data: []byte{1}}}, Events: events[1:], Settled: settling(2, 2, events[1:3]...),
		Past: settling(1, 1, events[0]), Outbox: []journal.OutboxItem{{Seq: 9, Payload: []byte{1}}}, Secrets: putSecrets("mls", "epoch", "key"),
		Raft: &journal.RaftChange{Line: 1, Entries: raftEntries(1, 1, 2)}, Contents: []journal.Content{text(events[1], 1, "duck")},
	})
	s.finds("duck", journal.Query{Chat: id}, events[1])
	s.commit(&journal.Batch{Chat: id, Contents: []journal.Content{text(events[2], 2, "ducks")}}) // no search has indexed it
	if err := s.SetValue(storekey.StoredProfile("draft "+id.String()+" 1"), []byte("quack")); err != nil {
		s.Fatal(err)
	}
	return events
}

func (s *storeTest) draft(id demes.ChatID) string {
	s.Helper()
	raw, err := s.Value(storekey.StoredProfile("draft " + id.String() + " 1"))
	if err != nil {
		s.Fatal(err)
	}
	return string(raw)
}

func testDelete(s *storeTest) {
	id, other := chatID(1), chatID(2)
	events, kept := s.fill(id), s.fill(other)
	before := s.load(other)
	s.commit(&journal.Batch{Chat: id, DeleteContents: true})
	s.restarted(func() {
		s.finds("duck", journal.Query{}, kept[2], kept[1])
		s.equal("the log without contents", s.settled(id, 2, 1<<20), settling(2, 2, events[1:3]...))
		s.equal("drafts", []string{s.draft(id), s.draft(other)}, []string{"", "quack"})
	})
	last := &journal.Batch{Chat: id, DeleteAll: true, Put: []journal.Put{{Key: storekey.StoredChat("rest"), Data: []byte{2}}}, Events: events[3:]}
	s.commit(last, last)
	s.commit(&journal.Batch{Chat: id, Adopt: 1}) // would bring back the past
	s.restarted(func() {
		s.equal("what is left", s.load(id), &journal.Saved{Chat: id, Values: journal.Values{storekey.StoredChat("rest"): {2}}, Tail: events[3:]})
		s.equal("entries", len(s.settled(id, 1, 1<<20))+len(s.settled(id, 2, 1<<20)), 0)
		s.equal("another chat", s.load(other), before)
	})
	s.fill(id) // it can be joined again
}
