package store_test

import (
	"fmt"
	"testing"

	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/storekey"
)

// busyChat returns the batches of a voter for n messages. The last one has not settled.
func busyChat(n int) (batches []*journal.Batch) {
	events := newEvents(1, n)
	contents, secrets := newSaid(events)
	for i, entry := range newEntries(events) {
		index := uint64(i + 1)
		batches = append(batches, &journal.Batch{
			Chat: chatID, Events: events[i : i+1], Contents: contents[i : i+1], Secrets: secrets[i : i+1],
			Raft: &journal.RaftChange{Line: 1, Entries: []journal.RaftEntry{{Index: index, Term: 1, Data: events[i].Body}}},
		}, &journal.Batch{
			Chat: chatID, Relaxed: true, Settled: []journal.Entry{entry}, Put: []journal.Put{{Key: storekey.StoredChat("applied"), Data: journal.Number(index)}},
			Raft: &journal.RaftChange{Line: 1, CompactedTo: index},
		})
	}
	return batches[:len(batches)-1]
}

func TestAMessageDoesNotWaitForSQLite(t *testing.T) {
	const messages = 50
	s, batches := openStore(t, t.TempDir(), patient), busyChat(messages)
	commit(t, s, batches[0]) // begins the log
	before := s.ChangedRows()
	for _, b := range batches[1:] {
		commit(t, s, b)
	}
	if n := s.ChangedRows() - before; n != 0 {
		t.Errorf("SQLite has changed %d rows during the commits, want none", n)
	}
	if got, err := s.Messages(chatID, 0, 0, messages); err != nil || len(got) != messages-1 {
		t.Errorf("%d messages can be read, %v; want %d", len(got), err, messages-1)
	}
	if n := s.ChangedRows() - before; n > 3*messages+10 {
		t.Errorf("SQLite has changed %d rows, want three for each of %d messages: entry, content and search", n, messages)
	}
}

// TestLateStatementsAreNotLost compares with a store in memory.
func TestLateStatementsAreNotLost(t *testing.T) {
	for name, mishap := range map[string]func(s *store.Store, dir string) *store.Store{
		"nothing": func(s *store.Store, _ string) *store.Store { return s },
		"a crash": func(_ *store.Store, dir string) *store.Store { return openStore(t, copyProfile(t, dir)) },
		"a refused batch": func(s *store.Store, _ string) *store.Store {
			again := newEntries(newEvents(5, 1))
			again[0].Index, again[0].Position = 100, 100
			if s.Commit([]*journal.Batch{{Chat: chatID, Put: []journal.Put{{Key: storekey.StoredChat("applied")}}, Settled: again}}) == nil {
				t.Error("an event has settled twice")
			}
			return s
		},
	} {
		dir := t.TempDir()
		s, model := openStore(t, dir, patient), journaltest.NewMemoryStore()
		for _, b := range busyChat(10) {
			commit(t, s, b)
			_ = model.Commit([]*journal.Batch{b})
		}
		if got, want := summary(t, mishap(s, dir)), summary(t, model); got != want {
			t.Errorf("after %s the store has\n%s\nwant\n%s", name, got, want)
		}
	}
}

// TestTheStoreKnowsWhereMovedRowsAre moves rows to another table, and then names them again.
func TestTheStoreKnowsWhereMovedRowsAre(t *testing.T) {
	events := newEvents(1, 3)
	entries := newEntries(events)
	for name, batches := range map[string][]*journal.Batch{
		"unsettled": {{Settled: entries}, {Unsettle: new(uint64(1))}, {Settled: entries[1:]}},
		"adopted":   {{Settled: entries[:1]}, {Past: entries[1:], Adopt: 2}, {Events: events}, {Settled: entries}},
	} {
		s, model := openStore(t, t.TempDir(), patient), journaltest.NewMemoryStore()
		for _, b := range batches {
			b.Chat = chatID
			commit(t, s, b)
			_ = model.Commit([]*journal.Batch{b})
		}
		if got, want := summary(t, s), summary(t, model); got != want {
			t.Errorf("with %s entries the store has\n%s\nwant\n%s", name, got, want)
		}
	}
}

// summary describes what a store has of the chat.
func summary(t *testing.T, s journal.Store) string {
	saved, err := s.Load(chatID)
	settled, other := s.Messages(chatID, 0, 0, 100)
	if err != nil || other != nil {
		t.Fatal(err, other)
	}
	text := fmt.Sprintln(saved.Values, saved.Raft, saved.Secrets)
	for _, e := range saved.Tail {
		text += fmt.Sprintln("held", e.ID, e.Plain)
	}
	for _, e := range settled {
		text += fmt.Sprintln(e.Index, e.Event.ID, e.Event.Plain)
	}
	return text
}
