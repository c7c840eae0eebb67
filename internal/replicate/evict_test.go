package replicate

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
)

// shelf is a keeper that is not started, with an installed member and a browser in each of its chats.
type shelf struct {
	*Drive
	t     *testing.T
	chats map[demes.ChatID]Chat
}

var installed, browser = demes.DeviceID{'i'}, demes.DeviceID{'b'}

func newShelf(t *testing.T, total int64) *shelf {
	_, all := newGroup(t, 'k')
	s := &shelf{Drive: all[0].Drive, t: t, chats: map[demes.ChatID]Chat{}}
	s.Keeper, s.Limits.Total = true, total
	for chat := range byte(6) {
		s.chats[demes.ChatID{chat}] = Chat{Open: true, Peers: map[demes.DeviceID]Peer{
			installed: {ReadsFrom: 1, Since: 1}, browser: {ReadsFrom: 2, Since: 2, IsBrowser: true},
		}}
	}
	return s
}

// name makes the keeper hear of a file today, whose message is some days old.
func (s *shelf) name(chat byte, id demes.Hash, size int64, age int, holders ...demes.DeviceID) *file {
	s.addWanted(Message{Chat: demes.ChatID{chat}, Event: demes.EventID{Device: browser}}, id, size)
	for _, device := range holders {
		s.holdingOf(source{device, demes.ChatID{chat}}).held.set(id, isStored)
	}
	s.files[id].stamp = stampOf(time.Now().AddDate(0, 0, -age))
	return s.files[id]
}

func (s *shelf) store(chat byte, age int, holders ...demes.DeviceID) *file {
	id, size, err := s.Blobs.Add(bytes.NewReader(make([]byte, 100)), chunks.Key{byte(len(s.files))}, 100)
	if err != nil {
		s.t.Fatal(err)
	}
	return s.name(chat, id, size, age, holders...)
}

func (s *shelf) requireEvicted(f *file, free int64, want ...*file) {
	s.t.Helper()
	admitted, evicted := s.admitByEviction([]*file{f}, s.chats, free)
	if !slices.Equal(evicted, want) || (len(admitted) == 1) != (len(want) > 0) {
		s.t.Errorf("%d files are evicted and %d admitted, want %d in their order", len(evicted), len(admitted), len(want))
	}
}

func TestAKeeperEvictsFirstWhatAnInstalledDeviceHas(t *testing.T) {
	s := newShelf(t, 4*500)
	nobodys := s.store(0, 400)
	browsers := s.store(0, 300, browser)
	newer, older := s.store(0, 1, installed, browser), s.store(0, 2, installed, browser)
	s.store(0, 100, installed) // the browser lacks it
	s.store(1, 500, installed, browser)
	s.requireEvicted(s.name(0, demes.Hash{1}, 401, 0, browser), 1e9) // not even all would be enough
	s.requireEvicted(s.name(0, demes.Hash{2}, 400, 0, browser), 1e9, older, newer, browsers, nobodys)
}

func TestAKeeperEvictsFilesOfOtherChatsForTheTotalAndTheDisk(t *testing.T) {
	s := newShelf(t, 400)
	oldest, next := s.store(1, 9, installed, browser), s.store(2, 8, installed, browser)
	s.store(3, 7, installed, browser)
	s.store(4, 6, installed, browser)
	s.requireEvicted(s.name(0, demes.Hash{1}, 100, 0, browser), 1e9, oldest)
	s.finishDrop([]*file{oldest})
	s.Limits.MinFree = 1000
	if _, evicted := s.admitByEviction(nil, s.chats, 950); !slices.Equal(evicted, []*file{next}) {
		t.Errorf("%d files are evicted for 50 bytes of the disk", len(evicted))
	}
}

func TestANewKeeperEvictsNothingForAnOldFile(t *testing.T) {
	s := newShelf(t, 400)
	s.store(0, 500, installed, browser)
	old := s.name(0, demes.Hash{1}, 100, 200, installed) // the browser has never opened it
	s.requireEvicted(old, 1e9)
	if !old.isDropped || old.noRoom {
		t.Errorf("dropped: %t, waits for room: %t", old.isDropped, old.noRoom)
	}
}

func TestANewFileIsAnnouncedAfterYearsOfOthers(t *testing.T) {
	g, all := newGroup(t, 'a')
	ann := all[0]
	g.sentAt = map[Message]time.Time{}
	lists := &announcer{drive: ann.Drive, chat: inChat}
	add := func(n uint64, at time.Time) (id demes.Hash) {
		binary.BigEndian.PutUint64(id[:], n)
		m := Message{Chat: inChat, Event: demes.EventID{Device: ann.self, Seq: n}}
		g.sentAt[m] = at
		ann.Add(m, id, 10)
		return id
	}
	oldest := add(0, time.Now().AddDate(-4, 0, 0))
	for n := range uint64(maxListed - 1) {
		add(n+1, time.Now().AddDate(0, 0, -1-int(n/10)))
	}
	lists.updateLists()
	newest := add(maxListed, time.Now())
	lists.updateLists()
	if rows := lists.wanted.rows; rows[newest] == unlisted || rows[oldest] != unlisted || len(rows) != keptListed {
		t.Errorf("%d files are listed: the newest as %d, and the oldest as %d", len(rows), rows[newest], rows[oldest])
	}
}
