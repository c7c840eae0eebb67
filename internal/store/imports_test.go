package store_test

import (
	"bytes"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// indexImport stores the index of an import with pages of 500 texts.
func indexImport(t testing.TB, s *store.Store, id string, pages int, text func() string) {
	t.Helper()
	if err := s.CreateImportIndex(chatID, id); err != nil {
		t.Fatal(err)
	}
	for page := pages; page > 0; page-- {
		rows := make([]journal.ImportRow, 500)
		for i := range rows {
			said := text()
			rows[i] = journal.ImportRow{Key: int64(page*len(rows) + i), Terms: tokenize.Of(said), Data: []byte(said)}
		}
		if err := s.IndexImportPage(chatID, id, rows); err != nil {
			t.Fatal(err)
		}
	}
}

func TestADeletedImportIndexLeavesTheFiles(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, dir)
	commit(t, s, &journal.Batch{Chat: chatID, Contents: []journal.Content{needleContent(1)}})
	indexImport(t, s, "gone", 3, func() string { return "zebra" })
	indexImport(t, s, "kept", 1, func() string { return "okapi" })
	settle(t, s)
	if err := s.Erase(); err != nil {
		t.Fatal(err)
	}
	if err := s.DeleteImportIndex(chatID, "gone"); err != nil {
		t.Fatal(err)
	}
	if err := s.Erase(); err != nil {
		t.Fatal(err)
	}
	database, log := deciphered(t, dir)
	files := append(database, log...)
	if gone, kept := bytes.Contains(files, []byte("zebra")), bytes.Contains(files, []byte("okapi")); gone || !kept {
		t.Errorf("the files have the deleted index: %v; the other: %v", gone, kept)
	}
}

// BenchmarkSearchImported300k is the counterpart of BenchmarkSearch300k, with the same texts.
func BenchmarkSearchImported300k(b *testing.B) {
	s, err := store.Open(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	if err := s.Commit([]*journal.Batch{{Chat: chatID, Contents: []journal.Content{needleContent(1)}}}); err != nil {
		b.Fatal(err)
	}
	random := rand.New(rand.NewPCG(1, 1))
	indexImport(b, s, "x", 600, func() string { return everydayText(random) })
	for _, words := range []string{"birthday wine", "the", "w", "w777", "nothing"} {
		b.Run(words, func(b *testing.B) {
			q := journal.ImportQuery{Terms: tokenize.Parse(words).Terms(), To: math.MaxInt64, Limit: 50}
			for b.Loop() {
				if _, err := s.SearchImport(chatID, "x", q); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
