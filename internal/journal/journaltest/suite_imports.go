package journaltest

import (
	"errors"
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

func testImportIndexes(s *storeTest) {
	chat, other := chatID(1), chatID(2)
	for _, id := range []demes.ChatID{chat, other} {
		s.commit(&journal.Batch{Chat: id, Put: []journal.Put{{Key: storekey.StoredChat("a"), Data: []byte("a")}}})
	}
	must := func(err error) {
		s.Helper()
		if err != nil {
			s.Fatal(err)
		}
	}
	row := func(key int64, text, tag string) journal.ImportRow {
		return journal.ImportRow{Key: key, Terms: append(tokenize.Of(text), journal.Tag(tag)), Data: []byte(text)}
	}
	finds := func(chat demes.ChatID, q journal.ImportQuery, want ...string) {
		s.Helper()
		rows, err := s.SearchImport(chat, "x", q)
		must(err)
		var got []string
		for _, r := range rows {
			got = append(got, string(r.Data))
		}
		s.equal("the hits", got, want)
	}
	ducks := journal.ImportQuery{Terms: tokenize.Parse("DUCK").Terms(), To: math.MaxInt64, Limit: 9}

	must(s.CreateImportIndex(chat, "x"))
	must(s.IndexImportPage(chat, "x", []journal.ImportRow{row(7, "a goose", "a"), row(8, "duckling", "b")}))
	must(s.CreateImportIndex(chat, "x"))
	must(s.IndexImportPage(chat, "x", []journal.ImportRow{row(1, "ducks", "a"), row(2, "鸭子", "ab")}))
	must(s.CreateImportIndex(other, "x"))
	must(s.IndexImportPage(other, "x", []journal.ImportRow{row(1, "other ducks", "a")}))
	s.restarted(func() {
		all, err := s.ImportIndexes(chat)
		must(err)
		s.equal("the indexes", all, []journal.ImportIndex{{Import: "x", Pages: 2, Bytes: 26}})
		finds(chat, ducks, "duckling", "ducks")
		finds(chat, journal.ImportQuery{Terms: tokenize.Parse("鸭").Terms(), To: 9, Limit: 9}, "鸭子")
		finds(chat, journal.ImportQuery{Tags: [][]string{{journal.Tag("a")}}, To: 9, Limit: 9}, "a goose", "ducks")
		finds(chat, journal.ImportQuery{Tags: [][]string{{journal.Tag("a"), journal.Tag("b")}}, From: 1, To: 7, Limit: 1}, "a goose")
	})

	must(s.DeleteImportIndex(chat, "x"))
	must(s.DeleteImportIndex(chat, "x"))
	s.restarted(func() {
		finds(chat, ducks)
		finds(other, ducks, "other ducks")
		if err := s.IndexImportPage(chat, "x", nil); !errors.Is(err, journal.ErrUnknownImport) {
			s.Errorf("a page for a deleted index: %v", err)
		}
	})
	s.commit(&journal.Batch{Chat: other, DeleteContents: true})
	must(s.CreateImportIndex(other, "x"))
	s.restarted(func() { finds(other, ducks) })
}
