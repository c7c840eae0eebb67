package store_test

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/text/tokenize"
	"github.com/demes-chat/demes/internal/wire"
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
	forgetNeedles(t, s, 300) // less than a 64th
	if n := s.NotIndexed(); n < texts-300 {
		t.Errorf("%d texts are queued after 300 were erased: the index was not reset", n)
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

// forgetNeedles erases the texts with the numbers below end in one batch.
func forgetNeedles(t *testing.T, s *store.Store, end uint64) {
	t.Helper()
	batch := &journal.Batch{Chat: chatID}
	for n := range end {
		batch.Forget = append(batch.Forget, canaryEvent(n))
	}
	commit(t, s, batch)
}

func TestAResetKeepsEditsTimesAndRestoredTexts(t *testing.T) {
	longtest.OrRace(t)
	s := openStore(t, t.TempDir())
	s.StopIdleIndexing()
	commitNeedles(t, s, chatID, 0, 100)
	original := canaryEvent(1000)
	file := &wire.File{Id: make([]byte, 32), Key: make([]byte, 32), Name: "harbour.jpg", Type: "image/jpeg"}
	caption, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: "duck", File: file})
	edit, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Amend: &wire.Amend{Target: wire.PutRef(original), Kind: &wire.Amend_Edit{Edit: "goose"}}})
	commit(t, s, &journal.Batch{Chat: chatID, Contents: []journal.Content{{Event: original, Plain: caption}}})
	commit(t, s, &journal.Batch{
		Chat: chatID, Outdated: []demes.EventID{original},
		Contents: []journal.Content{{Event: canaryEvent(1001), Plain: edit, Amends: true, Target: &original}},
	})
	commit(t, s, &journal.Batch{Chat: chatID, Imported: true, Contents: []journal.Content{needleContent(200)}})
	find(t, s, "tonight") // has them indexed
	commit(t, s, &journal.Batch{Chat: chatID, Imported: true, Contents: []journal.Content{needleContent(300)}})
	forgetNeedles(t, s, 100)
	if n := s.NotIndexed(); n < 100 {
		t.Fatalf("%d texts are queued: the index was not reset", n)
	}
	terms := func(words string) []string { return tokenize.Parse(words).Terms() }
	for name, c := range map[string]struct {
		query journal.Query
		want  int
	}{
		"the edit by its file's name": {journal.Query{Terms: terms("goose harbour")}, 1},
		"the edit among the files":    {journal.Query{Files: true}, 1},
		"the outdated caption":        {journal.Query{Terms: terms("duck")}, 0},
		"the restored texts":          {journal.Query{Terms: terms("tonight")}, 2},
		"a text by its time":          {journal.Query{Terms: terms("tonight"), FromMs: 200_000, ToMs: 201_000}, 1},
	} {
		c.query.Limit = 10
		hits, err := s.Search(c.query)
		if err != nil || len(hits) != c.want {
			t.Errorf("%s: %d hits, %v; want %d", name, len(hits), err, c.want)
		}
	}
}

func TestAnIndexWithStaleKeysIsResetOnce(t *testing.T) {
	const texts, staleKey = 200, "zzdeleted"
	dir := t.TempDir()
	s := openStore(t, dir)
	commitNeedles(t, s, chatID, 0, texts)
	find(t, s, "tonight") // indexes them
	settle(t, s)
	err := s.ExecWriter(`DELETE FROM terms_config WHERE k = 'pgsz';
		INSERT INTO terms_idx (segid, term, pgno) VALUES (1, CAST('0` + staleKey + `' AS BLOB), 4)`)
	if err != nil {
		t.Fatal(err)
	}
	s.Close()

	s = openStore(t, dir)
	if hits := find(t, s, "tonight"); hits != texts {
		t.Errorf("the first search has %d hits, want %d", hits, texts)
	}
	s.Close()
	s = openStore(t, dir)
	if n := s.NotIndexed(); n != 0 {
		t.Errorf("the second start queues %d texts again", n)
	}
	database, log := deciphered(t, dir)
	if bytes.Contains(database, []byte(staleKey)) || bytes.Contains(log, []byte(staleKey)) {
		t.Error("the stale key is still on the disk")
	}
}

func TestAResetDuringARebuildLosesNothing(t *testing.T) {
	longtest.Only(t)
	const texts = 3000
	dir := t.TempDir()
	s := openStore(t, dir)
	commitNeedles(t, s, chatID, 0, texts)
	if err := s.SetValue(storekey.StoredProfile("search"), []byte("of another release")); err != nil {
		t.Fatal(err)
	}
	s.Close()
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, dir)
		s.StopIdleIndexing()
		time.Sleep(200 * time.Millisecond) // a third of the batches
		forgetNeedles(t, s, texts/2)
		if n := s.NotIndexed(); n == 0 || n >= texts {
			t.Fatalf("%d texts are queued, want those of a partial index", n)
		}
		s.AwaitIndex()
		hits, err := s.Search(journal.Query{Terms: []string{"tonight"}, Limit: texts})
		if err != nil || len(hits) != texts/2 {
			t.Errorf("%d texts are found, %v; want %d", len(hits), err, texts/2)
		}
		if err := s.Erase(); err != nil {
			t.Fatal(err)
		}
		if n := termsOnDisk(t, dir, 0, 300); n != 0 {
			t.Errorf("the terms of %d erased texts are on the disk", n)
		}
	})
}
