package node_test

import (
	"context"
	"crypto/ed25519"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/wire"
)

// heldStore keeps each commit waiting while a test holds it.
type heldStore struct {
	node.Store
	held    atomic.Bool
	waiting atomic.Int32
	release chan struct{}
}

func (s *heldStore) Commit(batches []*journal.Batch) error {
	if s.held.Load() {
		s.waiting.Add(1)
		<-s.release
	}
	return s.Store.Commit(batches)
}

func TestStatsShowWhatWaitsForASlowDisk(t *testing.T) {
	longtest.OrRace(t)
	w := newWorld(t)
	disk := &heldStore{release: make(chan struct{})}
	ann := w.add("Ann", func(c *node.Config) { disk.Store, c.Store = c.Store, disk })
	chats := []demes.ChatID{ann.lobby("Ducks"), ann.lobby("Geese")}
	disk.held.Store(true)
	defer close(disk.release)
	for i, id := range chats {
		go func() { _ = ann.StartChat(context.Background(), id) }()
		if i == 0 {
			w.until("a commit has begun", func() bool { return disk.waiting.Load() > 0 })
		}
	}
	w.until("a batch waits for the writer", func() bool { return ann.Stats().StoreBatches == 1 })

	const frames = 5000
	typing := wire.Marshal(&wire.Frame{Chat: chats[0][:], Kind: &wire.Frame_Typing{Typing: &wire.Typing{}}})
	for range frames {
		ann.handler.Frame(demes.DeviceID{1}, typing)
	}
	if s := ann.Stats(); s.InboxFrames == 0 || s.InboxDrops == 0 || s.InboxFrames+int(s.InboxDrops) != frames {
		t.Errorf("of %d frames, %d wait and %d were dropped", frames, s.InboxFrames, s.InboxDrops)
	}
}

// fullLinks is a transport whose queues a test can declare full.
type fullLinks struct {
	node.Transport
	full atomic.Bool
}

func (f *fullLinks) Send(to demes.DeviceID, frame []byte) bool {
	return !f.full.Load() && f.Transport.Send(to, frame)
}

func TestStatsCountFramesThatALinkRefuses(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, links := newWorld(t), &fullLinks{}
		ann := w.add("Ann", func(c *node.Config) {
			open := c.OpenTransport
			c.OpenTransport = func(key ed25519.PrivateKey, h node.Handler) (_ node.Transport, err error) {
				links.Transport, err = open(key, h)
				return links, err
			}
		})
		id, bo := ann.lobby("Ducks"), w.add("Bo")
		bo.join(ann.invite(id), "")
		w.until("they see each other", func() bool { return ann.online(id) == 2 })
		before := ann.Stats().LinkDrops
		links.full.Store(true)
		if err := ann.StartChat(context.Background(), id); err != nil {
			t.Fatal(err)
		}
		w.until("a drop is counted", func() bool { return ann.Stats().LinkDrops > before })
		links.full.Store(false)
	})
}
