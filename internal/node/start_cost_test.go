package node_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/mls"
)

// entryCounter counts the log entries that are read from a store.
type entryCounter struct {
	*journaltest.MemoryStore
	read atomic.Int64
}

func (s *entryCounter) count(entries []journal.Entry, err error) ([]journal.Entry, error) {
	s.read.Add(int64(len(entries)))
	return entries, err
}

func (s *entryCounter) Messages(id demes.ChatID, after, before uint64, limit int) ([]journal.Entry, error) {
	return s.count(s.MemoryStore.Messages(id, after, before, limit))
}

func (s *entryCounter) Settled(id demes.ChatID, from uint64, maxBytes int) ([]journal.Entry, error) {
	return s.count(s.MemoryStore.Settled(id, from, maxBytes))
}

func (s *entryCounter) From(id demes.ChatID, from uint64, limit int) ([]journal.Entry, error) {
	return s.count(s.MemoryStore.From(id, from, limit))
}

// TestAStartReadsFewEntriesOfALongChat restarts a voter who has written much and read nothing, and a member without a
// vote who has read everything.
func TestAStartReadsFewEntriesOfALongChat(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		const messages = mls.MaxForward + 100
		const maxRead = 1_200 // what follows the saved state and the checkpoint of the unread count, and one batch
		w := nodetest.ForTest(t)
		ann, bob := w.Add("Ann"), w.Add("Bob")
		id := w.Group("Ducks", ann, bob)
		w.Settle(id, bob.Say(id, "first"), ann, bob)
		sayMany(w, ann, id, messages)
		w.Settle(id, bob.Say(id, "last"), ann, bob)
		if err := bob.MarkRead(t.Context(), id, bob.View(id).Position); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute) // the checkpoint is saved with the next view
		bob.Stop()
		ann.Stop()
		for p, wantUnread := range map[*nodetest.Person]int{ann: 2, bob: 0} { // each alone, so that no peer asks for entries
			store := &entryCounter{MemoryStore: p.Store}
			p.Config.Store = store
			p.Start()
			time.Sleep(time.Minute) // for the work in the background
			if unread := p.View(id).Desk.Unread; unread != wantUnread {
				t.Errorf("%s has %d unread messages, want %d", p.Name, unread, wantUnread)
			}
			if read := store.read.Load(); read > maxRead {
				t.Errorf("%s's start reads %d entries, want at most %d", p.Name, read, maxRead)
			}
			p.Stop()
		}
	})
}

// TestTheUnreadCountIsRightAfterACheckpoint changes what is unread after enough own messages for a checkpoint.
func TestTheUnreadCountIsRightAfterACheckpoint(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bob := w.Add("Ann"), w.Add("Bob")
		id := w.Group("Ducks", ann, bob)
		w.Settle(id, bob.Say(id, "first"), ann, bob)
		first := ann.View(id).Position
		w.Settle(id, bob.Say(id, "Hello @Ann"), ann, bob)
		mention := ann.View(id).Position
		sayMany(w, ann, id, 600)
		w.Settle(id, bob.Say(id, "last"), ann, bob)
		for _, step := range []struct {
			read      uint64
			unread    int
			mentioned bool
		}{{0, 3, true}, {first, 2, true}, {mention, 1, false}, {ann.View(id).Position, 0, false}} {
			if err := ann.MarkRead(t.Context(), id, step.read); err != nil {
				t.Fatal(err)
			}
			ann.Stop()
			ann.Start()
			if desk := ann.View(id).Desk; desk.Unread != step.unread || desk.Mentioned != step.mentioned {
				t.Errorf("%d are unread, mentioned: %t; want %+v", desk.Unread, desk.Mentioned, step)
			}
		}
	})
}
