package store_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// TestADeletedChatIsNowhere looks at every block with the key, after each of the two steps.
func TestADeletedChatIsNowhere(t *testing.T) {
	t.Parallel() // it waits for the disk
	dir := t.TempDir()
	s := openStore(t, dir)
	b := &journal.Batch{
		Chat: chatID, Put: []journal.Put{{Key: storekey.StoredChat("fold"), Data: canary("state", 3)}},
		Raft:   &journal.RaftChange{Entries: []journal.RaftEntry{{Index: 1, Data: canary("state", 1)}}},
		Outbox: []journal.OutboxItem{{Seq: 1, Payload: canary("state", 2)}}, Settled: []journal.Entry{{Index: 1, Record: canary("state", 4)}},
	}
	for n := range uint64(canaries / 4) {
		plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: fmt.Sprintf("%c%czqcanary %s", 'a'+n%26, 'a'+n/26, canary("plain", n))})
		b.Contents = append(b.Contents, journal.Content{Event: canaryEvent(n), Plain: plain})
	}
	commit(t, s, b)
	if err := s.SetValue(storekey.StoredProfile("desk "+chatID.String()), canary("draft", 1)); err != nil {
		t.Fatal(err)
	}
	if hits, err := s.Search(journal.Query{Terms: []string{"aazq"}, Limit: 1}); err != nil || len(hits) != 1 {
		t.Fatalf("the texts are not in the search index: %v, %v", hits, err)
	}
	for _, step := range []struct {
		batch journal.Batch
		want  string
	}{
		{journal.Batch{Chat: chatID}, "[zqcanary <plain canary <draft canary <state canary]"},
		{journal.Batch{Chat: chatID, DeleteContents: true}, "[<state canary]"},
		{journal.Batch{Chat: chatID, DeleteAll: true}, "[]"},
	} {
		commit(t, s, &step.batch)
		if err := s.Erase(); err != nil {
			t.Fatal(err)
		}
		database, log := deciphered(t, dir)
		var found []string
		for _, word := range []string{"zqcanary", "<plain canary", "<draft canary", "<state canary"} {
			if bytes.Contains(database, []byte(word)) || bytes.Contains(log, []byte(word)) {
				found = append(found, word)
			}
		}
		if fmt.Sprint(found) != step.want {
			t.Errorf("on the disk: %v, want %s", found, step.want)
		}
	}
}
