package node_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// searchCounter is a store that counts the hits of its searches.
type searchCounter struct {
	node.Store
	searches, hits int
}

func (s *searchCounter) Search(q journal.Query) ([]journal.Hit, error) {
	hits, err := s.Store.Search(q)
	s.searches, s.hits = s.searches+1, s.hits+len(hits)
	return hits, err
}

func TestASearchOfAllChatsReadsOnlyItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &searchCounter{}
		ann := nodetest.ForTest(t).Add("Ann", func(c *node.Config) { disk.Store, c.Store = c.Store, disk })
		chats := []demes.ChatID{ann.Found("One"), ann.Found("Two"), ann.Found("Three"), ann.Found("Four")}
		for n := range 20 {
			ann.Say(chats[n%len(chats)], fmt.Sprint("duck ", n))
			time.Sleep(time.Second)
		}
		finds := func() {
			t.Helper()
			hits, err := ann.Search(t.Context(), demes.SearchQuery{Text: "duck", Limit: 3})
			var got []string
			for _, hit := range hits {
				got = append(got, hit.Snippet)
			}
			if want := []string{"duck 19", "duck 18", "duck 17"}; err != nil || !slices.Equal(got, want) {
				t.Errorf("the search finds %q, %v; want %q", got, err, want)
			}
		}
		finds()
		if disk.searches != 1 || disk.hits != 3 {
			t.Errorf("%d searches of the store return %d hits, want one with 3", disk.searches, disk.hits)
		}

		spoilers := ann.Found("Spoilers")
		for range 20 {
			ann.Say(spoilers, "a ||duck|| in secret")
		}
		finds()
	})
}
