package node_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	sqlite "github.com/demes-chat/demes/internal/store"
)

// backlogged is a store with queued texts. It calls duringBatch while it indexes a hundred of them.
type backlogged struct {
	node.Store
	queued      int
	duringBatch func()
}

func (b *backlogged) IndexQueued() (left int, err error) {
	b.duringBatch()
	b.queued = max(b.queued-100, 0)
	return b.queued, nil
}

func TestASearchOverABacklogReportsProgressAndBlocksNoChat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &backlogged{queued: 4000}
		ann := nodetest.ForTest(t).Add("Ann", func(c *node.Config) { disk.Store, c.Store = c.Store, disk })
		id := ann.Found("Ducks")
		ann.Say(id, "a duck")
		disk.duringBatch = func() { ann.View(id) } // on the chat's goroutine, this would deadlock
		query := demes.SearchQuery{Text: "duck", Limit: 10}
		for _, want := range []string{"2400 messages are left.", "800 messages are left."} {
			_, skipped, err := ann.SearchWithImports(t.Context(), query)
			if err != nil || len(skipped) != 1 {
				t.Fatalf("the search leaves out %v, %v; want its progress", skipped, err)
			}
			if got := skipped[0].Problem; got.Code != demes.CodeIndexing || got.Detail != want {
				t.Errorf("the search reports %+v, want %q", got, want)
			}
		}
		hits, skipped, err := ann.SearchWithImports(t.Context(), query)
		if err != nil || len(hits) != 1 || len(skipped) != 0 {
			t.Errorf("the third search finds %d and leaves out %v, %v; want the duck", len(hits), skipped, err)
		}

		disk.queued = 4000
		hits, err = ann.Search(t.Context(), query)
		if err != nil || len(hits) != 1 || disk.queued > 256 {
			t.Errorf("a search that waits finds %d and leaves %d texts to the chat, %v", len(hits), disk.queued, err)
		}

		disk.queued = 4000
		_, err = ann.Gallery(t.Context(), id, demes.GalleryLinks, 0, 10)
		if err != nil || disk.queued > 256 {
			t.Errorf("the gallery leaves %d texts to the chat, %v", disk.queued, err)
		}
	})
}

// BenchmarkExpiry has 2,100 indexed messages expire at once, on a whole node with the real store. It measures how
// long the chat's next input waits, since a chat erases what has expired before it takes any.
func BenchmarkExpiry(b *testing.B) {
	for _, staying := range []int{0, 50_000} {
		b.Run(fmt.Sprint(staying, " stay"), func(b *testing.B) {
			for range b.N {
				b.StopTimer()
				expireAtOnce(b, 2_100, staying)
			}
		})
	}
}

// expireAtOnce fills a chat, moves the node's clock beyond the chat's timer, and times the next message.
func expireAtOnce(b *testing.B, expiring, staying int) {
	disk, err := sqlite.Open(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	var skew atomic.Int64
	clock := node.Clock(0)
	w := nodetest.ForTest(b)
	ann := w.Add("Ann", func(c *node.Config) {
		c.Store = disk
		c.Now = func() demes.Now {
			now := clock()
			now.Wall += skew.Load()
			return now
		}
	})
	id := ann.Found("Ducks")
	sayMany(w, ann, id, staying)
	err = ann.SetSettings(b.Context(), id, demes.SettingsChange{DisappearAfterS: new(int64(3600))})
	if err != nil {
		b.Fatal(err)
	}
	sayMany(w, ann, id, expiring)
	countHits := func() int {
		hits, err := ann.Search(b.Context(), demes.SearchQuery{Text: fmt.Sprint("of", expiring), Limit: 10})
		if err != nil {
			b.Fatal(err)
		}
		return len(hits)
	}
	if countHits() == 0 {
		b.Fatal("the messages are not found before they expire")
	}
	skew.Store(2 * time.Hour.Milliseconds())
	b.StartTimer()
	ann.Say(id, "Good morning")
	b.StopTimer()
	if n := countHits(); n != 0 {
		b.Errorf("%d expired messages are found", n)
	}
}

// sayMany sends count messages, and waits until they have settled, which starts their timers. It sends them in
// concurrent rounds, which share commits and fit into the outbox.
func sayMany(w *nodetest.World, p *nodetest.Person, id demes.ChatID, count int) {
	const round = 100
	for first := 0; first < count; first += round {
		var all sync.WaitGroup
		for i := first; i < min(first+round, count); i++ {
			all.Go(func() { p.Say(id, fmt.Sprintf("We feed the ducks by the harbour, part %d of%d", i, count)) })
		}
		all.Wait()
		w.Settle(id, p.Say(id, "And so on"), p)
	}
}
