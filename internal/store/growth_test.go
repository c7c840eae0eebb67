package store_test

import (
	"crypto/ed25519"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/wire"
)

// backedUp returns batches as a backup has them: messages a minute apart, with about 200 bytes of words each.
func backedUp(count int) (batches []*journal.Batch) {
	random := rand.New(rand.NewPCG(1, 1))
	words := rand.NewZipf(random, 1.1, 2, 50_000)
	for from := 1; from <= count; from += 500 {
		b := &journal.Batch{Chat: chatID, Relaxed: true, Imported: true, Settled: newEntries(newEvents(from, 500))}
		for _, entry := range b.Settled {
			var text strings.Builder
			for text.Len() < 200 {
				fmt.Fprintf(&text, "%c%x ", 'a'+words.Uint64()%26, words.Uint64())
			}
			plain, _ := wire.PutContent([16]byte{}, &wire.MessageContent{Text: text.String()})
			b.Contents = append(b.Contents, journal.Content{Event: entry.Event.ID, Plain: plain, SentMs: entry.LogMs + int64(entry.Index)*60_000})
		}
		batches = append(batches, b)
	}
	return batches
}

// BenchmarkRestore stores a history as a restore does. The search indexes it afterwards.
func BenchmarkRestore(b *testing.B) {
	for _, count := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			batches := backedUp(count)
			for b.Loop() {
				s := openStore(b, b.TempDir())
				for _, batch := range batches {
					commit(b, s, batch)
				}
				s.Close()
			}
		})
	}
}

func TestAnImportedHistoryIsFoundAfterARestart(t *testing.T) {
	dir, batches := t.TempDir(), backedUp(1500)
	for i, text := range []string{"mallard", "teal"} {
		batches[2].Contents[i].Plain, _ = wire.PutContent([16]byte{}, &wire.MessageContent{Text: text})
	}
	batches[2].Outdated = []demes.EventID{batches[2].Contents[0].Event}
	s := openStore(t, dir)
	commit(t, s, batches...)
	s.Close()
	s = openStore(t, dir)
	for word, want := range map[string]int{"mallard": 0, "teal": 1} {
		if hits, err := s.Search(journal.Query{Terms: []string{word}, Limit: 5}); err != nil || len(hits) != want {
			t.Errorf("%s is found %d times, with %v; want %d", word, len(hits), err, want)
		}
	}
}

func TestAnExpiredTextGivesItsSpaceBack(t *testing.T) {
	const rounds, each = 6, 150
	s := openStore(t, t.TempDir())
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	plain, commitment := wire.PutContent([16]byte{}, &wire.MessageContent{Text: strings.Repeat(".", 2000)})
	var sizes []int64
	var events []*demes.Event
	for range rounds {
		written, expired := &journal.Batch{Chat: chatID, Relaxed: true}, &journal.Batch{Chat: chatID, Relaxed: true}
		for range each {
			seq := uint64(len(events) + 1)
			e := wire.Seal(key, wire.Draft{
				Chat: chatID, ID: demes.EventID{Device: demes.DeviceID(key.Public().(ed25519.PublicKey)), Seq: seq}, Kind: demes.KindMessage, Content: commitment,
				Prev: demes.Hash{byte(min(seq-1, 1))}, Seen: demes.Head{Index: seq, Hash: commitment}, Lamport: seq, SentAt: 1_700_000_000_000, Payload: make([]byte, 2250),
			})
			events = append(events, e)
			written.Contents = append(written.Contents, journal.Content{Event: e.ID, Plain: plain, ExpiresMs: e.SentAt})
			expired.Contents = append(expired.Contents, journal.Content{Event: e.ID, Plain: []byte{2}})
		}
		written.Settled = newEntries(events[len(events)-each:])
		commit(t, s, written, expired)
		dropAll(t, s, journal.Reach{Position: uint64(len(events))})
		if _, err := s.Search(journal.Query{Terms: []string{"a"}, Limit: 1}); err != nil || s.Checkpoint() != nil {
			t.Fatal(err)
		}
		size, _ := s.Usage()
		sizes = append(sizes, size)
	}
	left := (sizes[rounds-1] - sizes[1]) / ((rounds - 2) * each)
	t.Logf("%d bytes for each", left)
	if left > 800 {
		t.Errorf("an expired text leaves %d bytes, want at most 800", left)
	}
	commit(t, s, &journal.Batch{Chat: chatID, Settled: newEntries(events[:1])}) // a batch may be applied twice
}

func dropAll(t *testing.T, s *store.Store, reach journal.Reach) {
	t.Helper()
	for more := true; more; {
		var err error
		if more, err = s.DropPayloads(chatID, reach); err != nil {
			t.Fatal(err)
		}
	}
}

func TestOnlySpentPayloadsWithinReachAreDropped(t *testing.T) {
	s := openStore(t, t.TempDir())
	events := newEvents(1, 7)
	b := &journal.Batch{Chat: chatID, Settled: newEntries(events)}
	for i, plain := range []string{"\x01", "\x02", "\x03", "\x00", "text", "\x02", "\x02"} {
		b.Contents = append(b.Contents, journal.Content{Event: events[i].ID, Plain: []byte(plain)})
	}
	commit(t, s, b)
	for _, c := range []struct {
		reach journal.Reach
		want  string
	}{
		{journal.Reach{BeforeMs: events[0].SentAt}, "[]"},
		{journal.Reach{Position: 7, Below: 2}, "[1]"},
		{journal.Reach{Position: 6}, "[1 2 6]"},
		{journal.Reach{BeforeMs: events[0].SentAt + 1}, "[1 2 6 7]"},
	} {
		dropAll(t, s, c.reach)
		entries, err := s.Settled(chatID, 1, 1<<20)
		var dropped []uint64
		for _, entry := range entries {
			if wire.IsDropped(entry.Event) {
				dropped = append(dropped, entry.Index)
			}
		}
		if err != nil || len(entries) != len(events) || fmt.Sprint(dropped) != c.want {
			t.Errorf("within %+v, %v of %d are dropped (%v), want %s", c.reach, dropped, len(entries), err, c.want)
		}
	}
}

func TestOnlyMessagesWithRepliesAreLookedUp(t *testing.T) {
	s := openStore(t, t.TempDir())
	events := newEvents(1, 500)
	first := events[0].ID
	plain, _ := wire.PutContent([16]byte{}, &wire.MessageContent{Text: "yes", ReplyTo: wire.PutRef(first)})
	commit(t, s, &journal.Batch{Chat: chatID, Settled: newEntries(events[:2]), Contents: []journal.Content{{Event: events[1].ID, Plain: plain}}})
	for range 2 {
		if replies, err := s.Replies(chatID, first); err != nil || len(replies) != 1 {
			t.Fatalf("the replies are %v, with %v", replies, err)
		}
	}
	if _, err := s.Replies(chatID, events[len(events)-1].ID); err != nil { // loads the second block
		t.Fatal(err)
	}
	s.Close() // any query fails from here on
	for _, e := range events[1:] {
		if _, err := s.Replies(chatID, demes.EventID{Device: first.Device, Seq: e.ID.Seq}); err != nil {
			t.Fatalf("message %d was looked up", e.ID.Seq)
		}
	}
}

func TestAStartLoadsOnlyTheRepliesThatAreAskedFor(t *testing.T) {
	const messages = 3 * store.RepliedBlock
	dir, events := t.TempDir(), newEvents(1, messages)
	b := &journal.Batch{Chat: chatID, Settled: newEntries(events)}
	for i := 1; i < messages; i += 2 {
		plain, _ := wire.PutContent([16]byte{}, &wire.MessageContent{Text: "yes", ReplyTo: wire.PutRef(events[i-1].ID)})
		b.Contents = append(b.Contents, journal.Content{Event: events[i].ID, Plain: plain})
	}
	s := openStore(t, dir)
	commit(t, s, b)
	s.Close()
	s = openStore(t, dir)
	if loaded := s.RepliedLoaded(); loaded != 0 {
		t.Errorf("opening loads %d messages with replies", loaded)
	}
	for i, e := range slices.Backward(events) {
		replies, err := s.Replies(chatID, e.ID)
		if want := 1 - i%2; err != nil || len(replies) != want {
			t.Fatalf("message %d has %d replies, with %v; want %d", e.ID.Seq, len(replies), err, want)
		}
		if loaded := s.RepliedLoaded(); loaded > messages-i+store.RepliedBlock {
			t.Fatalf("%d messages with replies are loaded for the last %d", loaded, messages-i)
		}
	}
}
