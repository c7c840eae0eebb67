package store_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/store"
)

// commitNeedles stores the texts with the numbers from first to before end in one batch.
func commitNeedles(t *testing.T, s *store.Store, chat demes.ChatID, first, end uint64) {
	t.Helper()
	batch := &journal.Batch{Chat: chat}
	for n := first; n < end; n++ {
		batch.Contents = append(batch.Contents, needleContent(n))
	}
	commit(t, s, batch)
}

func TestACatchUpIndexesNothingAndASearchFindsEverything(t *testing.T) {
	longtest.Only(t)
	const texts = 20_000
	s := openStore(t, t.TempDir())
	s.StopIdleIndexing()
	for n := uint64(0); n < texts; n += 4000 {
		commitNeedles(t, s, chatID, n, n+4000)
	}
	if n := s.NotIndexed(); n != texts {
		t.Fatalf("%d texts are queued after the catch-up, want all %d", n, texts)
	}
	commit(t, s, &journal.Batch{Chat: chatID, Outdated: []demes.EventID{canaryEvent(7)}})
	left, err := s.IndexQueued()
	if err != nil || left >= texts || left < texts/2 {
		t.Errorf("one batch leaves %d of %d texts, %v; want most of them", left, texts, err)
	}
	for n, want := range map[uint64]int{0: 1, 7: 0, texts - 1: 1} {
		if got := find(t, s, needle(n)); got != want {
			t.Errorf("text %d is found %d times, want %d", n, got, want)
		}
	}
}

// In each case, the texts below 100 are erased, and those from 100 to 199 stay.
func TestErasingManyTextsResetsTheIndex(t *testing.T) {
	longtest.Only(t)
	otherChat := demes.ChatID{0xc5}
	var ids []demes.EventID
	var tombstones []journal.Content
	for n := range uint64(100) {
		ids = append(ids, canaryEvent(n))
		tombstones = append(tombstones, journal.Content{Event: canaryEvent(n), Plain: []byte{2}})
	}
	for name, erase := range map[string]*journal.Batch{
		"expiry":         {Chat: chatID, Contents: tombstones},
		"forgetting":     {Chat: chatID, Forget: ids},
		"a deleted chat": {Chat: chatID, DeleteContents: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := openStore(t, dir)
			s.StopIdleIndexing()
			commitNeedles(t, s, chatID, 0, 100)
			commitNeedles(t, s, otherChat, 100, 200)
			find(t, s, "tonight") // has them indexed
			settle(t, s)
			commit(t, s, erase)
			if n := s.NotIndexed(); n < 100 {
				t.Errorf("%d texts are queued, want the 100 that stay", n)
			}
			if err := s.Erase(); err != nil {
				t.Fatal(err)
			}
			if n := termsOnDisk(t, dir, 0, 100); n != 0 {
				t.Errorf("the terms of %d erased texts are on the disk", n)
			}
			s.Close()
			s = openStore(t, dir)
			if got := find(t, s, "tonight"); got != 100 {
				t.Errorf("%d texts are found, want 100", got)
			}
			commit(t, s, &journal.Batch{Chat: otherChat, Forget: []demes.EventID{canaryEvent(100)}})
			if err := s.Erase(); err != nil {
				t.Fatal(err)
			}
			erased, kept := termsOnDisk(t, dir, 0, 101), termsOnDisk(t, dir, 101, 200)
			if erased != 0 || kept != 99 {
				t.Errorf("after one more deletion, the disk has the terms of %d erased and %d other texts, want 0 and 99", erased, kept)
			}
		})
	}
}

// termsOnDisk counts the texts from first to before end whose needle is in the files of the search index.
func termsOnDisk(t *testing.T, dir string, first, end uint64) (count int) {
	database, log := deciphered(t, dir)
	for n := first; n < end; n++ {
		word := []byte(strings.ToLower(needle(n))[4:]) // neighbours in the index share a beginning
		if bytes.Contains(database, word) || bytes.Contains(log, word) {
			count++
		}
	}
	return count
}

func TestErasingASmallShareKeepsTheIndex(t *testing.T) {
	longtest.Only(t)
	s := openStore(t, t.TempDir())
	s.StopIdleIndexing()
	commitNeedles(t, s, chatID, 0, 5000)
	find(t, s, "tonight") // has them indexed
	batch := &journal.Batch{Chat: chatID}
	for n := range uint64(64) {
		batch.Forget = append(batch.Forget, canaryEvent(n))
	}
	commit(t, s, batch)
	if n := s.NotIndexed(); n != 0 {
		t.Errorf("%d texts are queued again, want none", n)
	}
}
