package replicate

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// listing is a member that has no room for any file, and so lists files without a disk.
type listing struct {
	*member
	teller *announcer
	files  uint64
}

func newListing(m *member) *listing {
	return &listing{member: m, teller: &announcer{drive: m.Drive, chat: inChat, listeners: map[demes.DeviceID]*listener{}}}
}

func (l *listing) add(count int) (last demes.Hash) {
	for range count {
		l.files++
		last = demes.Sum(binary.BigEndian.AppendUint64(nil, l.files))
		l.Add(message(l.member, last), last, 1000)
		l.find(last).noRoom = true
	}
	return last
}

// tell returns the bytes that the others get, once they have the same list.
func (l *listing) tell(others ...*member) int64 {
	l.g.t.Helper()
	before := l.g.asked.Load()
	l.teller.next = time.Time{}
	l.teller.unlink(l.drainArrived())
	l.teller.announceAll()
	for _, m := range others {
		l.g.until("the lists are the same", func() bool {
			m.mu.Lock()
			defer m.mu.Unlock()
			h := m.holdingOf(source{l.self, inChat})
			return len(m.serving) == 0 && h.held.sum == l.teller.held.sum && (!m.Keeper || h.wanted.sum == l.teller.wanted.sum)
		})
	}
	return l.g.asked.Load() - before
}

func TestTheCostOfAListDoesNotGrowWithIt(t *testing.T) {
	const budget = 350 // bytes, for a member and a keeper together
	_, all := newGroup(t, 'a', 'b', 'k')
	ann, bo, keeper := newListing(all[0]), all[1], all[2]
	keeper.keeper, keeper.Keeper = true, true
	check := func(what string) {
		t.Helper()
		if got := ann.tell(bo, keeper); got == 0 || got > budget {
			t.Errorf("with %d files, %s costs %d bytes; the budget is %d", ann.files, what, got, budget)
		}
	}
	for _, more := range []int{10, 2000} {
		ann.add(more)
		ann.tell(bo, keeper)
		id := ann.add(1)
		check("one more")
		if keeper.find(id) == nil {
			t.Error("the keeper does not know the new file")
		}
		ann.Drop(message(ann.member, id), id)
		check("one less")
		if keeper.find(id) != nil {
			t.Error("the keeper keeps the deleted file")
		}
		bo.setDown(true)
		ann.tell()
		bo.setDown(false)
		check("a new connection")
		if got := ann.tell(bo, keeper); got != 0 {
			t.Errorf("%d bytes were sent although nothing has changed", got)
		}
	}
}

func TestWhoHasForgottenAListGetsAllOfIt(t *testing.T) {
	_, all := newGroup(t, 'a', 'b')
	ann, bo := newListing(all[0]), all[1]
	first := ann.add(1)
	ann.tell(bo)
	bo.DropChat(inChat)
	ann.add(1)
	ann.tell(bo)
	if !bo.lacksRoom(source{ann.self, inChat}, first) {
		t.Error("Bo does not know of the first file")
	}
	ann.add(maxChanges + 1)
	ann.tell(bo)
}

func TestAListOfAnotherDeviceIsBounded(t *testing.T) {
	_, all := newGroup(t, 'a', 'b')
	by, changes := source{all[1].self, inChat}, &wire.ListChanges{}
	for i := range uint64(maxListed + 1) {
		id := demes.Sum(binary.BigEndian.AppendUint64(nil, i))
		changes.Rows = append(changes.Rows, &wire.ListRow{File: id[:], Value: isStored})
	}
	if all[0].applyHeldChanges(by, changes) || len(all[0].others[by].held.rows) != maxListed {
		t.Errorf("%d files are remembered, want %d and another sum", len(all[0].others[by].held.rows), maxListed)
	}
}

func TestSmallFilesShareAStream(t *testing.T) {
	g, all := newGroup(t, 'a', 'b')
	for range 10 {
		g.send(all[0], 1000)
	}
	all[1].work.Go(all[1].fetchLoop)
	g.until("Bo has all files", func() bool { return all[1].complete() == 10 })
	if got := g.streams.Load(); got != 1 {
		t.Errorf("ten small files took %d streams, want 1", got)
	}
}

// complete counts the files of which a member has all.
func (m *member) complete() (n int) {
	for _, id := range m.Blobs.All() {
		if m.Blobs.Has(id) {
			n++
		}
	}
	return n
}

func TestWhoAsksForCopiesKeepsNoChangeFromThoseWhoAskedBefore(t *testing.T) {
	_, all := newGroup(t, 'a', 'b')
	ann, bo := newListing(all[0]), all[1]
	id, told := ann.add(1), 0
	bo.Changed = func(demes.ChatID, demes.EventID) { told++ }
	bo.Add(message(ann.member, id), id, 1) // its sender counts, until it says that it has no room
	before := bo.Copies(inChat, id)
	ann.tell(bo)
	if bo.Copies(inChat, id) == before {
		t.Fatal("the copies are the same")
	}
	bo.notifyCopiesChanged()
	if told == 0 {
		t.Error("who has asked first is not told")
	}
}
