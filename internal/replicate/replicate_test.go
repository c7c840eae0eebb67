package replicate

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

var inChat = demes.ChatID{1}

// group is some members of one chat, connected by real sockets.
type group struct {
	t       *testing.T
	mu      sync.Mutex
	members map[demes.DeviceID]*member
	news    chan struct{}
	sentAt  map[Message]time.Time
	streams atomic.Int64 // that were opened
	asked   atomic.Int64 // bytes that their openers sent
}

// member is one of them, and what outlives its restarts.
type member struct {
	*Drive
	g      *group
	self   demes.DeviceID
	dir    string
	limits Limits
	keeper bool
	person byte // whose device it is; 0: nobody else has another one
	memory map[demes.ChatID][]byte
	down   bool
	far    demes.DeviceID // not connected to this one before Want; zero: all are
	left   bool
	alter  func(chunk []byte)                // what it does to the chunks that it sends; nil: nothing
	sent   map[demes.Hash]int                // chunks that it sent, by hash
	stop   func(m *member, chunks int) error // asked before it sends another chunk; nil: go on
}

func newGroup(t *testing.T, names ...byte) (*group, []*member) {
	g := &group{t: t, members: map[demes.DeviceID]*member{}, news: make(chan struct{}, 1)}
	var all []*member
	for _, name := range names {
		m := &member{g: g, self: demes.DeviceID{name}, dir: t.TempDir(), sent: map[demes.Hash]int{}, limits: DefaultLimits, memory: map[demes.ChatID][]byte{}}
		m.limits.MinFree, m.limits.AnnounceGrace = 0, 0
		g.members[m.self] = m
		all = append(all, m)
	}
	for _, m := range all {
		m.open()
		t.Cleanup(func() { m.close() })
	}
	return g, all
}

func (m *member) open() {
	s, err := blob.Open(m.dir)
	if err != nil {
		m.g.t.Fatal(err)
	}
	m.Drive = New(Config{Blobs: s, Network: m, Store: m, Self: m.self, Keeper: m.keeper, Limits: m.limits, Log: slog.New(slog.DiscardHandler),
		Changed: func(demes.ChatID, demes.EventID) {
			select {
			case m.g.news <- struct{}{}:
			default:
			}
		}})
	m.setDown(false)
}

func (m *member) close() {
	if m.isDown() {
		return
	}
	m.setDown(true)
	if err := m.Close(); err != nil {
		m.g.t.Error(err)
	}
}

func (m *member) setDown(down bool) {
	m.g.mu.Lock()
	m.down = down
	m.g.mu.Unlock()
	for _, other := range m.g.members {
		if other.Drive != nil {
			other.Connected(m.self)
			m.Connected(other.self)
		}
	}
}

func (m *member) isDown() bool {
	m.g.mu.Lock()
	defer m.g.mu.Unlock()
	return m.down || m.Drive == nil
}

// Chats implements Network.
func (m *member) Chats() []demes.ChatID { return []demes.ChatID{inChat} }

// Chat implements Network.
func (m *member) Chat(demes.ChatID) Chat {
	m.g.mu.Lock()
	defer m.g.mu.Unlock()
	out := Chat{Open: true, Peers: map[demes.DeviceID]Peer{}, Mine: m.account(), Copies: 3}
	for id, other := range m.g.members {
		if other != m && !other.left {
			out.Peers[id] = Peer{Account: other.account(), Keeper: other.keeper}
		}
	}
	return out
}

func (m *member) account() demes.AccountID {
	if m.person != 0 {
		return demes.AccountID{m.person}
	}
	return demes.AccountID(m.self)
}

// Sleepers implements Network. The tests of sleep use whole nodes.
func (m *member) Sleepers(demes.ChatID) map[demes.DeviceID]bool { return nil }

// IsUp implements Network.
func (m *member) IsUp(device demes.DeviceID) bool {
	return !m.g.members[device].isDown() && !m.isFar(device)
}

func (m *member) isFar(device demes.DeviceID) bool {
	m.g.mu.Lock()
	defer m.g.mu.Unlock()
	return m.far == device
}

// Want implements Network: the two connect a moment later.
func (m *member) Want(device demes.DeviceID) {
	if !m.isFar(device) {
		return
	}
	go func() {
		m.g.mu.Lock()
		m.far = demes.DeviceID{}
		m.g.mu.Unlock()
		m.Wake()
	}()
}

// LoadFileState implements Memory.
func (m *member) LoadFileState(chat demes.ChatID) ([]byte, error) { return m.memory[chat], nil }

// SaveFileState implements Memory.
func (m *member) SaveFileState(chat demes.ChatID, known []byte) error {
	m.memory[chat] = known
	return nil
}

// OpenFiles implements Network.
func (m *member) OpenFiles(_ context.Context, to demes.DeviceID) (wire.Stream, error) {
	other := m.g.members[to]
	if other.isDown() {
		return nil, errors.New("offline")
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer listener.Close()
	near, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		return nil, err
	}
	far, err := listener.Accept()
	if err != nil {
		return nil, err
	}
	go other.Serve(m.self, &tap{Conn: far, m: other})
	m.g.streams.Add(1)
	return &asker{Conn: near, to: other}, nil
}

// asker is the end of a stream that has opened it.
type asker struct {
	net.Conn
	to *member
}

// Write counts bytes.
func (a *asker) Write(b []byte) (int, error) {
	a.to.g.asked.Add(int64(len(b)))
	return a.Conn.Write(b)
}

// tap is what a member sends.
type tap struct {
	net.Conn
	m *member
}

func (t *tap) Write(b []byte) (int, error) {
	if len(b) < chunks.Size/2 { // no chunk
		return t.Conn.Write(b)
	}
	t.m.g.mu.Lock()
	t.m.sent[demes.Sum(b[4:])]++
	count, alter, stop := len(t.m.sent), t.m.alter, t.m.stop
	t.m.g.mu.Unlock()
	if stop != nil {
		if err := stop(t.m, count); err != nil {
			return 0, errors.Join(err, t.Close())
		}
	}
	if alter != nil {
		b = bytes.Clone(b)
		alter(b[4:])
	}
	return t.Conn.Write(b)
}

// send makes a file of a member, and tells all of the message.
func (g *group) send(from *member, size int) (id demes.Hash, key chunks.Key, plain []byte) {
	g.t.Helper()
	plain = make([]byte, size)
	_, _ = rand.Read(plain)
	_, _ = rand.Read(key[:])
	id, _, err := from.Blobs.Add(bytes.NewReader(plain), key, chunks.MaxFile)
	if err != nil {
		g.t.Fatal(err)
	}
	for _, m := range g.members {
		if !m.keeper {
			m.Add(message(from, id), id, int64(size))
		}
	}
	return id, key, plain
}

func message(from *member, id demes.Hash) Message {
	return Message{Chat: inChat, Event: demes.EventID{Device: from.self, Seq: uint64(id[0]) + 1}}
}

// until waits for a condition.
func (g *group) until(what string, holds func() bool) {
	g.t.Helper()
	late, look := time.After(30*time.Second), time.NewTicker(20*time.Millisecond)
	defer look.Stop()
	for !holds() {
		select {
		case <-g.news:
		case <-look.C:
		case <-late:
			g.t.Fatalf("gave up waiting: %s", what)
		}
	}
}

// read reads a file as its user does.
func (m *member) read(id demes.Hash, key chunks.Key) ([]byte, error) {
	r, err := m.Open(m.g.t.Context(), id, key)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}

func startAll(all []*member) {
	for _, m := range all {
		m.Start(true)
	}
}

func TestASmallFileReachesEverybodyAndOutlivesItsSender(t *testing.T) {
	longtest.Only(t)
	g, all := newGroup(t, 'a', 'b', 'c')
	startAll(all)
	id, key, plain := g.send(all[0], chunks.Size+10)
	g.until("all have the file, and know it", func() bool {
		for _, m := range all {
			if c := m.Copies(inChat, id); c.Members != 3 || !c.Here {
				return false
			}
		}
		return true
	})
	all[0].close()
	if got, err := all[2].read(id, key); err != nil || !bytes.Equal(got, plain) {
		t.Errorf("read %d bytes without the sender: %v", len(got), err)
	}
	for _, m := range all[1:] {
		m.Drop(message(all[0], id), id)
		if left, _ := os.ReadDir(m.dir); len(left) != 0 {
			t.Errorf("%s stays on disk after the message was deleted", left[0].Name())
		}
	}
}

// TestAFileComesFromAMemberWhoIsNotConnectedYet: in a large chat most pairs take their time, but
// not when somebody opens a file that nobody else has.
func TestAFileComesFromAMemberWhoIsNotConnectedYet(t *testing.T) {
	g, all := newGroup(t, 'a', 'b')
	all[1].far = all[0].self
	id, key, plain := g.send(all[0], chunks.Size+10)
	if got, err := all[1].read(id, key); err != nil || !bytes.Equal(got, plain) {
		t.Errorf("read %d bytes: %v", len(got), err)
	}
}

// TestAFetchGoesOnWhereItWasInterrupted restarts the reader twice.
func TestAFetchGoesOnWhereItWasInterrupted(t *testing.T) {
	longtest.OrRace(t)
	g, all := newGroup(t, 'a', 'b')
	ann, bo := all[0], all[1]
	const count = 100
	id, key, plain := g.send(ann, count*chunks.Size)
	cut := errors.New("interrupted")
	for _, until := range []int{40, 80} {
		ann.stop = func(_ *member, sent int) error {
			if sent > until {
				return cut
			}
			return nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		if err := bo.fetch(ctx, bo.find(id)); !errors.Is(err, errNoSource) {
			t.Errorf("interrupted after %d chunks: %v", until, err)
		}
		cancel()
		bo.close()
		bo.open()
		bo.Add(message(ann, id), id, int64(len(plain)))
	}
	ann.stop = nil
	if got, err := bo.read(id, key); err != nil || !bytes.Equal(got, plain) {
		t.Errorf("read %d bytes: %v", len(got), err)
	}
	again := 0
	for _, times := range ann.sent {
		again += times - 1
	}
	if len(ann.sent) != count || again > 2*maxPipelined { // what was on the way is lost each time
		t.Errorf("%d chunks were sent, and %d again, want %d and at most %d", len(ann.sent), again, count, 2*maxPipelined)
	}
}

func TestALyingMembersChunksAreFetchedElsewhere(t *testing.T) {
	longtest.OrRace(t)
	g, all := newGroup(t, 'a', 'b', 'c')
	ann, bo, cy := all[0], all[1], all[2]
	id, key, plain := g.send(ann, 20*chunks.Size)
	if _, err := bo.read(id, key); err != nil {
		t.Fatal(err)
	}
	bo.alter = func(chunk []byte) { chunk[9] ^= 1 }
	if got, err := cy.read(id, key); err != nil || !bytes.Equal(got, plain) {
		t.Errorf("read %d bytes: %v", len(got), err)
	}
	if !cy.find(id).badPeers[bo.self] || len(bo.sent) == 0 {
		t.Errorf("the liar sent %d chunks, and was noticed: %v", len(bo.sent), cy.find(id).badPeers)
	}
}

// TestADiskThatAltersAFileMakesNoLiar lets the sender's disk alter two chunks. It finds that out when
// the reader asks again, and both have the whole file in the end: a third member has it.
func TestADiskThatAltersAFileMakesNoLiar(t *testing.T) {
	g, all := newGroup(t, 1, 2, 3)
	id, key, plain := g.send(all[0], 5*chunks.Size)
	if got, err := all[2].read(id, key); err != nil || !bytes.Equal(got, plain) {
		t.Fatalf("read %d bytes: %v", len(got), err)
	}
	path := filepath.Join(all[0].dir, id.String())
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	raw[chunks.SealedSize+7] ^= 1
	raw[2*chunks.SealedSize+7] ^= 1
	if err := os.WriteFile(path, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	all[2].setDown(true)
	done := make(chan error, 1)
	go func() {
		got, err := all[1].read(id, key)
		if err == nil && !bytes.Equal(got, plain) {
			err = errors.New("the file differs")
		}
		done <- err
	}()
	g.until("the sender knows that its disk has altered the file", func() bool { return !all[0].Blobs.Has(id) })
	all[2].setDown(false)
	if err := <-done; err != nil {
		t.Error(err)
	}
	all[1].mu.Lock()
	defer all[1].mu.Unlock()
	if liars := all[1].files[id].badPeers; len(liars) != 0 {
		t.Errorf("%d members count as liars", len(liars))
	}
}

func TestOnlyMembersGetFiles(t *testing.T) {
	g, all := newGroup(t, 'a', 'b')
	ann, bo := all[0], all[1]
	id, key, _ := g.send(ann, 10)
	g.mu.Lock()
	bo.left = true
	g.mu.Unlock()
	if err := bo.fetch(t.Context(), bo.find(id)); !errors.Is(err, errNoSource) {
		t.Errorf("somebody who has left got a file: %v", err)
	}
	g.mu.Lock()
	bo.left = false
	g.mu.Unlock()
	if _, err := bo.read(id, key); err != nil {
		t.Errorf("a member did not: %v", err)
	}
}

// TestASizeThatLiesIsFoundOut lets a member send a file of another with a wrong size.
func TestASizeThatLiesIsFoundOut(t *testing.T) {
	for _, claimed := range []int64{1, 1 << 40} {
		g, all := newGroup(t, 'a', 'b', 'c')
		id, key, plain := g.send(all[0], 2*chunks.Size)
		bo := all[1]
		bo.Drop(message(all[0], id), id)
		bo.Add(Message{Chat: inChat, Event: demes.EventID{Device: all[2].self, Seq: 1}}, id, claimed)
		bo.Add(message(all[0], id), id, int64(len(plain)))
		bo.Limits.Small = 5
		bo.Limits.Total = 5 * chunks.Size // the author may take a tenth
		if got, err := bo.read(id, key); err != nil || !bytes.Equal(got, plain) {
			t.Errorf("with a claim of %d bytes: read %d bytes: %v", claimed, len(got), err)
		}
	}
}

// TestAFileThatClaimsToBeSmallGetsNoSpace offers a large one to a device that has only space for
// small ones.
func TestAFileThatClaimsToBeSmallGetsNoSpace(t *testing.T) {
	g, all := newGroup(t, 'a', 'b')
	ann, bo := all[0], all[1]
	id, _, _ := g.send(ann, 2*chunks.Size)
	bo.Drop(message(ann, id), id)
	bo.Limits.Total = 100
	bo.Add(message(ann, id), id, 1)
	if due := bo.filesToFetch(time.Now()); len(due) != 1 {
		t.Fatalf("%d files are to be fetched, want the one that claims to be small", len(due))
	}
	if err := bo.fetch(t.Context(), bo.find(id)); !errors.Is(err, errNoSource) {
		t.Errorf("it was fetched: %v", err)
	}
	if due := bo.filesToFetch(time.Now()); len(due) != 0 || bo.Blobs.HasPart(id) {
		t.Error("it is to be fetched again, although it is too large")
	}
}

func TestOneMemberTakesNotAllPlaces(t *testing.T) {
	_, all := newGroup(t, 'a', 'b', 'c')
	ann, bo, cy := all[0], all[1].self, all[2].self
	for n := range maxServingPerDevice + 1 {
		if got, want := ann.acquireSlot(bo), n < maxServingPerDevice; got != want {
			t.Errorf("stream %d of one member is served: %v", n, got)
		}
	}
	if !ann.acquireSlot(cy) {
		t.Error("another member is not served")
	}
	ann.releaseSlot(bo)
	if !ann.acquireSlot(bo) {
		t.Error("the place of an ended stream is not free")
	}
	for range maxServingPerDevice {
		ann.releaseSlot(bo)
	}
	ann.releaseSlot(cy)
}

func TestAFullDiskIsNamed(t *testing.T) {
	g, all := newGroup(t, 'a', 'b')
	id, key, _ := g.send(all[0], 10)
	all[1].Limits.MinFree = 1 << 62
	if _, err := all[1].read(id, key); !errors.Is(err, &demes.Error{Code: demes.CodeStorageFull}) {
		t.Errorf("no space is left: %v", err)
	}
	if left, _ := filepath.Glob(all[1].dir + "/*"); len(left) != 0 {
		t.Errorf("%s is on the disk", left[0])
	}
}

// SentAt implements Store.
func (m *member) SentAt(message Message) time.Time {
	m.g.mu.Lock()
	defer m.g.mu.Unlock()
	return m.g.sentAt[message]
}
