package journaltest

import (
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

func testSearchByPosition(s *storeTest) {
	id := chatID(1)
	e := newAuthor(id, 1).messages(7)
	s.commit(&journal.Batch{Chat: id, Events: e, Settled: settling(1, 1, e[:5]...), Contents: []journal.Content{
		sent(e[0], 50, "old", "a.png"), sent(e[1], 40, "", "b.png"), text(e[2], 30, "see example.org."), text(e[3], 20, "No link. None..."),
		sent(e[4], 10, "http://host", "c.png"), sent(e[5], 60, "not settled", "d.png"),
	}})
	s.commit(&journal.Batch{Chat: id, Contents: []journal.Content{edit(e[6], e[0], 70, "example.com")}, Outdated: []demes.EventID{e[0].ID}})
	s.restarted(func() {
		s.finds("", journal.Query{Chat: id, Files: true, Below: math.MaxInt64}, e[4], e[1], e[6])
		s.finds("", journal.Query{Chat: id, Files: true, Below: 5, Limit: 1}, e[1])
		s.finds("", journal.Query{Chat: id, Kind: demes.GalleryLinks, Below: math.MaxInt64}, e[4], e[2], e[6])
	})
	s.commit(&journal.Batch{Chat: id, Forget: []demes.EventID{e[2].ID}})
	s.finds("", journal.Query{Chat: id, Kind: demes.GalleryLinks, Below: 5}, e[6])
}

func testSearchByKind(s *storeTest) {
	id := chatID(1)
	e := newAuthor(id, 1).messages(6)
	with := func(event *demes.Event, file *wire.File, activity *wire.Activity) journal.Content {
		file.Id, file.Key, file.Name = make([]byte, 32), make([]byte, 32), "a"
		plain, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{File: file, Activity: activity})
		return journal.Content{Event: event.ID, Plain: plain, SentMs: int64(event.ID.Seq) * 1000}
	}
	s.commit(&journal.Batch{Chat: id, Contents: []journal.Content{
		with(e[0], &wire.File{Type: "image/png"}, nil),
		with(e[1], &wire.File{Type: "audio/webm", Voice: true, DurationMs: 1000}, nil),
		with(e[2], &wire.File{Type: "text/plain"}, nil),
		with(e[3], &wire.File{Type: "application/zip"}, &wire.Activity{Kind: &wire.Activity_App{App: &wire.App{Name: "List"}}}),
		text(e[4], 5, "media voice files apps"),
	}})
	s.commit(&journal.Batch{Chat: id, Contents: []journal.Content{edit(e[5], e[0], 6, "a caption")}, Outdated: []demes.EventID{e[0].ID}})
	s.restarted(func() {
		s.finds("", journal.Query{Kind: demes.GalleryMedia}, e[5])
		s.finds("", journal.Query{Kind: demes.GalleryVoice}, e[1])
		s.finds("", journal.Query{Kind: demes.GalleryFiles}, e[3], e[2])
		s.finds("", journal.Query{Kind: wire.AppKind}, e[3])
	})
	s.commit(&journal.Batch{Chat: id, Forget: []demes.EventID{e[0].ID, e[5].ID}})
	s.finds("", journal.Query{Kind: demes.GalleryMedia})
}
