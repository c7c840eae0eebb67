package store_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity/bip39"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/text/tokenize"
	"github.com/demes-chat/demes/internal/wire"
)

// needle is a word that stands nowhere else. Only the index has it in small letters, so a
// search of the file tells the index from the text.
func needle(n uint64) string {
	random := rand.New(rand.NewPCG(n, 7))
	word := make([]byte, 20)
	for i := range word {
		word[i] = byte('A' + random.IntN(26))
	}
	return string(word)
}

func needleContent(n uint64) journal.Content {
	plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: "we meet at " + needle(n) + " tonight"})
	return journal.Content{Event: canaryEvent(n), Plain: plain, SentMs: int64(n) * 1000}
}

func find(t *testing.T, s *store.Store, words string) int {
	t.Helper()
	hits, err := s.Search(journal.Query{Terms: tokenize.Parse(words).Terms(), Limit: 1000})
	if err != nil {
		t.Fatal(err)
	}
	return len(hits)
}

// TestWordsLeaveTheIndexPhysically deletes, replaces and outdates texts in the ways in which a
// chat does, and then looks at every page with the key.
func TestWordsLeaveTheIndexPhysically(t *testing.T) {
	longtest.Only(t)
	t.Parallel() // it waits for the disk
	for _, test := range []struct {
		name  string
		spoil string // a planted bug
	}{
		{"", ""},
		{"without secure-delete", "INSERT INTO terms (terms, rank) VALUES ('secure-delete', 0)"},
	} {
		dir := t.TempDir()
		s := openStore(t, dir)
		if test.spoil != "" {
			if err := s.ExecWriter(test.spoil); err != nil {
				t.Fatal(err)
			}
		}
		random := rand.New(rand.NewPCG(1, 2))
		for _, n := range random.Perm(canaries) {
			commit(t, s, &journal.Batch{Chat: chatID, Contents: []journal.Content{needleContent(uint64(n))}})
		}
		find(t, s, "tonight") // has them indexed
		for _, n := range random.Perm(canaries) {
			id := canaryEvent(uint64(n))
			batch := &journal.Batch{Chat: chatID}
			switch n % 4 {
			case 1:
				batch.Contents = []journal.Content{{Event: id, Plain: []byte{1}}}
			case 2:
				batch.Forget = []demes.EventID{id}
			case 3:
				batch.Outdated = []demes.EventID{id}
			}
			commit(t, s, batch)
		}
		if err := s.Erase(); err != nil {
			t.Fatal(err)
		}
		if got := find(t, s, "tonight"); got != canaries/4 {
			t.Errorf("%d texts are found, want %d", got, canaries/4)
		}
		settle(t, s) // the search has indexed the last texts
		database, log := deciphered(t, dir)
		left := 0
		for n := range uint64(canaries) {
			word := []byte(strings.ToLower(needle(n))[4:]) // neighbours in the index share a beginning
			there := bytes.Contains(database, word) || bytes.Contains(log, word)
			switch {
			case n%4 == 0 && !there:
				t.Fatalf("the word of %d was kept and is nowhere: this test looks at the wrong bytes", n)
			case n%4 != 0 && there:
				left++
			}
		}
		if (left > 0) != (test.spoil != "") {
			t.Errorf("%s: %d deleted words are still in the index", test.name, left)
		}
		s.Close()
	}
}

// TestADeletedWordIsNoKeyOfTheIndex deletes the words that begin a page of the index. FTS5 copies a prefix of each
// into another table, and that is the whole word if its neighbour differs only in the last letter.
func TestADeletedWordIsNoKeyOfTheIndex(t *testing.T) {
	longtest.OrRace(t)
	dir := t.TempDir()
	s := openStore(t, dir)
	events := map[string]demes.EventID{}
	batch := &journal.Batch{Chat: chatID}
	for n := range uint64(2000) {
		word := fmt.Sprint("pin", 100_000+n)
		events[word] = canaryEvent(n)
		plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: word})
		batch.Contents = append(batch.Contents, journal.Content{Event: events[word], Plain: plain, SentMs: int64(n) * 1000})
	}
	commit(t, s, batch)
	find(t, s, "pin") // indexes them
	settle(t, s)
	keys, err := s.IndexPageKeys()
	deleted := slices.DeleteFunc(keys, func(key string) bool { return events[key] == demes.EventID{} })
	if err != nil || len(deleted) == 0 {
		t.Fatalf("no whole word is a key: %v", err)
	}
	for _, word := range deleted {
		commit(t, s, &journal.Batch{Chat: chatID, Forget: []demes.EventID{events[word]}})
		delete(events, word)
	}
	if err := s.Erase(); err != nil {
		t.Fatal(err)
	}
	database, log := deciphered(t, dir)
	for _, word := range deleted {
		if bytes.Contains(database, []byte(word)) || bytes.Contains(log, []byte(word)) {
			t.Errorf("%s is still on the disk", word)
		}
	}
	for word := range events {
		if hits := find(t, s, word); hits != 1 {
			t.Fatalf("%s was kept, and has %d hits", word, hits)
		}
	}
}

// TestNewTextsAreIndexedWhileNothingIsWritten has them indexed without a search, some at a time.
func TestNewTextsAreIndexedWhileNothingIsWritten(t *testing.T) {
	s := openStore(t, t.TempDir())
	batch := &journal.Batch{Chat: chatID}
	for n := range uint64(200) {
		batch.Contents = append(batch.Contents, needleContent(n))
	}
	commit(t, s, batch)
	if n := s.NotIndexed(); n != 200 {
		t.Errorf("%d texts wait for the index after the commit, want 200", n)
	}
	for last := 200; last >= store.FreshBatch; {
		s.IndexIdle()
		n := s.NotIndexed()
		if n >= last {
			t.Fatalf("%d texts wait for the index, and %d did before", n, last)
		}
		last = n
	}
	if got := find(t, s, "tonight"); got != 200 || s.NotIndexed() != 0 {
		t.Errorf("a search finds %d texts and leaves %d that are not in the index, want 200 and 0", got, s.NotIndexed())
	}
}

// TestIndexOfAnOlderProfileIsBuilt plays a profile from before there was a search.
func TestIndexOfAnOlderProfileIsBuilt(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, dir)
	author := newEvents(1, 3)
	target := author[0].ID
	edit := func(e *demes.Event, text string) journal.Content {
		plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Amend: &wire.Amend{Target: wire.PutRef(target), Kind: &wire.Amend_Edit{Edit: text}}})
		return journal.Content{Event: e.ID, Plain: plain, Amends: true, Target: &target}
	}
	first, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: "edited first"})
	batch := &journal.Batch{Chat: chatID, Events: author, Contents: []journal.Content{
		{Event: target, Plain: first}, edit(author[1], "edited second"), edit(author[2], "edited third"),
	}}
	for n := range uint64(500) {
		batch.Contents = append(batch.Contents, needleContent(n))
	}
	commit(t, s, batch)
	if err := s.ExecWriter("DROP TABLE terms; DROP TABLE found; DELETE FROM profile WHERE name = 'search'"); err != nil {
		t.Fatal(err)
	}
	s.Close()

	s = openStore(t, dir)
	commit(t, s, &journal.Batch{Chat: chatID, Forget: []demes.EventID{canaryEvent(499)}, Contents: []journal.Content{needleContent(600)}})
	// The first search does not miss what the build has not reached.
	for words, want := range map[string]int{"tonight": 500, needle(3): 1, needle(499): 0, needle(600): 1, "edited": 1, "edited third": 1} {
		if got := find(t, s, words); got != want {
			t.Errorf("%q: found %d, want %d", words, got, want)
		}
	}
	s.Close()
	s = openStore(t, dir)
	if find(t, s, "tonight") != 500 {
		t.Error("the index is not complete after a restart")
	}
}

// Version 8 kept the nukta and both nasal signs in its terms, and had no term for a word after a joined letter.
func TestIndexesWithTheSpellingOfVersion8AreBuiltAnew(t *testing.T) {
	const (
		version = "8 " + tokenize.Tables
		text    = "माँ ومحمد"
		terms   = "माँ ومحمد \ue001حمد"
		query   = "मां محمد"
	)
	dir := t.TempDir()
	s := openStore(t, dir)
	plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: text})
	commit(t, s, &journal.Batch{Chat: chatID, Contents: []journal.Content{{Event: canaryEvent(0), Plain: plain}}})
	find(t, s, query) // has it indexed
	err := errors.Join(
		s.CreateImportIndex(chatID, "import"),
		s.IndexImportPage(chatID, "import", []journal.ImportRow{{Key: 1, Terms: strings.Fields(terms), Data: []byte(text)}}),
		s.SetValue(storekey.StoredProfile("search"), []byte(version)),
		s.Settle(),
		s.ExecWriter(`INSERT INTO terms (terms) VALUES ('delete-all');
			INSERT INTO terms (rowid, text) SELECT number, '`+terms+`' FROM found;
			UPDATE import_index SET version = '`+version+`'`),
	)
	if err != nil {
		t.Fatal(err)
	}
	if got := find(t, s, query); got != 0 {
		t.Fatalf("the old index finds %d texts: this test changes nothing", got)
	}
	s.Close()

	s = openStore(t, dir)
	s.AwaitIndex()
	if got := find(t, s, query); got != 1 {
		t.Errorf("%d texts are found, want 1", got)
	}
	if kept, err := s.ImportIndexes(chatID); err != nil || len(kept) > 0 {
		t.Errorf("the import keeps its old index: %v, %v", kept, err)
	}
	commit(t, s, &journal.Batch{Chat: chatID, Forget: []demes.EventID{canaryEvent(0)}})
	settle(t, s)
	if left, err := s.IndexedTerms(); err != nil || len(left) > 0 {
		t.Errorf("the deleted text leaves the terms %q, %v", left, err)
	}
}

// TestIndexOfAReleaseIsBuiltAnew has the terms that 2b75ff3 made of a text. They are not
// those of this one, so they could be neither found nor deleted.
func TestIndexOfAReleaseIsBuiltAnew(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, dir)
	batch := &journal.Batch{Chat: chatID}
	for n := range uint64(2) {
		plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: "Łódź Straße" + needle(n)})
		batch.Contents = append(batch.Contents, journal.Content{Event: canaryEvent(n), Plain: plain, SentMs: int64(n) * 1000})
	}
	commit(t, s, batch)
	find(t, s, "lodz") // has them indexed
	old := "INSERT INTO terms (terms) VALUES ('delete-all');"
	for n := range uint64(2) {
		old += fmt.Sprintf("INSERT INTO terms (rowid, text) SELECT number, 'łodz straße%s' FROM found ORDER BY number LIMIT 1 OFFSET %d;", strings.ToLower(needle(n)), n)
	}
	if err := errors.Join(s.ExecWriter(old), s.SetValue(storekey.StoredProfile("search"), []byte{4})); err != nil {
		t.Fatal(err)
	}
	if got := find(t, s, "lodz"); got != 0 {
		t.Fatalf("the release's index has %d texts for lodz: this test changes nothing", got)
	}
	s.Close()

	s = openStore(t, dir)
	s.AwaitIndex()
	if got := find(t, s, "lodz STRASSE"); got != 2 {
		t.Errorf("%d texts are found, want 2", got)
	}
	commit(t, s, &journal.Batch{Chat: chatID, Forget: []demes.EventID{canaryEvent(1)}})
	if err := s.Erase(); err != nil {
		t.Fatal(err)
	}
	settle(t, s)
	database, log := deciphered(t, dir)
	for n, want := range []bool{true, false} {
		word := []byte(strings.ToLower(needle(uint64(n)))[4:])
		if there := bytes.Contains(database, word) || bytes.Contains(log, word); there != want {
			t.Errorf("the word of text %d is on the disk: %v, want %v", n, there, want)
		}
	}
}

// TestAWordIsFoundByItsBeginning has beginnings of few words, which a query names, and of many.
func TestAWordIsFoundByItsBeginning(t *testing.T) {
	s := openStore(t, t.TempDir())
	batch := &journal.Batch{Chat: chatID}
	for n := range uint64(50) {
		plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: fmt.Sprintf("été%d it is", n)})
		batch.Contents = append(batch.Contents, journal.Content{Event: canaryEvent(n), Plain: plain, SentMs: int64(n) * 1000})
	}
	commit(t, s, batch)
	for words, want := range map[string]int{"e": 50, "et": 50, "ETE": 50, "ete1": 11, "ete1 ete": 11, "ete49": 1, "ete490": 0, "ete1 i": 11, "ete1 x": 0, "zz": 0} {
		if got := find(t, s, words); got != want {
			t.Errorf("%q finds %d messages, want %d", words, got, want)
		}
	}
}

// storeWithTexts returns a store that has indexed so many messages. Every 50th has a file.
func storeWithTexts(b *testing.B, messages uint64) *store.Store {
	s, err := store.Open(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { s.Close() })
	random := rand.New(rand.NewPCG(1, 1))
	for n := uint64(0); n < messages; {
		batch := &journal.Batch{Chat: chatID}
		for range 500 {
			content := &wire.MessageContent{Text: everydayText(random)}
			if n%50 == 0 {
				content.File = &wire.File{Id: make([]byte, 32), Key: make([]byte, 32), Name: fmt.Sprint("picture", n, ".jpg"), Type: "image/jpeg"}
			}
			plain, _ := wire.PutContent([16]byte{1}, content)
			batch.Contents = append(batch.Contents, journal.Content{Event: canaryEvent(n), Plain: plain, SentMs: int64(n) * 60_000})
			n++
		}
		if err := s.Commit([]*journal.Batch{batch}); err != nil {
			b.Fatal(err)
		}
	}
	if _, err := s.Search(journal.Query{Terms: []string{"first"}, Limit: 1}); err != nil { // it indexes what is new
		b.Fatal(err)
	}
	return s
}

func BenchmarkSearch300k(b *testing.B) {
	s := storeWithTexts(b, 300_000)
	for _, query := range []struct {
		words string
		journal.Query
	}{
		{"birthday wine", journal.Query{}}, {"the", journal.Query{}}, {"w", journal.Query{}}, {"w777", journal.Query{}}, {"nothing", journal.Query{}},
		{"", journal.Query{Files: true}}, {"the", journal.Query{Files: true}}, {"picture777", journal.Query{Files: true}},
		{"the", journal.Query{Authors: []demes.DeviceID{canaryEvent(0).Device}, FromMs: 600_000_000, ToMs: 900_000_000}},
	} {
		b.Run(fmt.Sprintf("%s,files=%v,dates=%v", query.words, query.Files, query.ToMs > 0), func(b *testing.B) {
			query.Terms, query.Limit = tokenize.Parse(query.words).Terms(), 50
			for b.Loop() {
				if _, err := s.Search(query.Query); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkDeleteAmong100k deletes one indexed text in each commit.
func BenchmarkDeleteAmong100k(b *testing.B) {
	const messages = 100_000
	s := storeWithTexts(b, messages)
	n := uint64(0)
	for b.Loop() {
		n = (n + 7_919) % messages // a prime, so that no text repeats
		if err := s.Commit([]*journal.Batch{{Chat: chatID, Forget: []demes.EventID{canaryEvent(n)}}}); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkIndexBacklog indexes queued texts of 200 bytes, as after a catch-up.
func BenchmarkIndexBacklog(b *testing.B) {
	s := openStore(b, b.TempDir())
	random := rand.New(rand.NewPCG(1, 1))
	batch := &journal.Batch{Chat: chatID}
	for n := range uint64(b.N) {
		text := fmt.Sprint(n)
		for len(text) < 200 {
			text += " " + bip39.English[random.IntN(len(bip39.English))]
		}
		plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: text})
		batch.Contents = append(batch.Contents, journal.Content{Event: canaryEvent(n), Plain: plain, SentMs: int64(n) * 1000})
	}
	commit(b, s, batch)
	b.ResetTimer()
	if _, err := s.Search(journal.Query{Terms: []string{"first"}, Limit: 1}); err != nil {
		b.Fatal(err)
	}
	if err := s.Checkpoint(); err != nil {
		b.Fatal(err)
	}
}

func BenchmarkSearchIndexing(b *testing.B) {
	s, err := store.Open(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	for _, kind := range []string{"indexed", "not indexed"} {
		b.Run(kind, func(b *testing.B) {
			n := uint64(0)
			for b.Loop() {
				n++
				c := needleContent(n)
				c.Event.Seq += 1 << 20 * uint64(len(kind))
				if kind != "indexed" {
					c.Plain = bytes.Repeat([]byte{9}, len(c.Plain))
				}
				if err := s.Commit([]*journal.Batch{{Chat: chatID, Contents: []journal.Content{c}}}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

var everydayWords = strings.Fields("the a to and you I is it that of in for on we are be this have with at not so but what if can do my me will just like see at home late tomorrow train meeting dinner cat garden birthday call later maybe sure thanks great lunch hour bring key door wine film ticket doctor school mountain")

// everydayText returns one rare word and nine frequent ones.
func everydayText(random *rand.Rand) string {
	text := fmt.Sprint("w", random.IntN(50000))
	for range 9 {
		text += " " + everydayWords[random.IntN(len(everydayWords))]
	}
	return text
}
