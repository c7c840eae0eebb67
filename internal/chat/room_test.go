package chat

import (
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

const hour = 3_600_000 // ms

// room is a few chats driven by hand: frames cross at once, nothing is lost, and
// time moves when the test says so. internal/sim has the faults.
type room struct {
	t      testing.TB
	now    int64
	guests []*guest
	random uint64
	suite  mls.Suite
	ahead  int64              // ms by which everybody's wall clock is wrong
	tap    func(frame []byte) // sees what is sent
	kept   func(*guest)       // sees each disk after it was written to

	log   func(journal.Log) journal.Log // stands between each chat and its disk; nil: nothing does
	asked func(*guest, session.Output)  // sees each output, also an empty one, and opens a chat again that has stopped
}

// guest is one device of a room.
type guest struct {
	*ledgertest.Author
	room *room
	chat *Chat
	disk *journaltest.Disk
	busy bool // it drops all frames that come
}

func (r *room) clock() demes.Now {
	return demes.Now{Mono: r.now, Wall: ledgertest.Start + r.now + r.ahead}
}

func (g *guest) config() session.Config {
	log := journal.Log(g.disk)
	if g.room.log != nil {
		log = g.room.log(log)
	}
	return session.Config{
		Key: g.Key, Cert: g.Cert(), Log: log, Suite: g.room.suite, Salt: func() [16]byte { return [16]byte{1} },
		Rand: func() uint64 {
			g.room.random = g.room.random*6364136223846793005 + 1442695040888963407
			return g.room.random >> 11
		},
	}
}

// newRoom is a live chat of n, at rest, with the council that so many people have.
func newRoom(t testing.TB, n int) *room { return newRoomIn(t, mls.X25519, n) }

func newRoomIn(t testing.TB, suite mls.Suite, n int) *room {
	t.Helper()
	var people []*ledgertest.Author
	for i := range n {
		people = append(people, ledgertest.NewAuthor(uint64(i)))
	}
	return newRoomOf(t, suite, people...)
}

func newRoomOf(t testing.TB, suite mls.Suite, people ...*ledgertest.Author) *room {
	t.Helper()
	r, n := &room{t: t, now: 1, random: 1, suite: suite}, len(people)
	for _, a := range people {
		r.guests = append(r.guests, &guest{Author: a, room: r, disk: journaltest.NewDisk()})
	}
	founder := r.guests[0]
	c, err := Create(founder.config(), r.clock(), "a chat", founder.Name, [16]byte{1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	founder.chat = c
	c.At(r.clock()).membership.JoinServer().OpenLobby(true)
	for _, g := range r.guests[1:] {
		r.enter(g)
	}
	r.measure()
	if err := c.At(r.clock()).hosting.Start(); err != nil {
		t.Fatal(err)
	}
	r.run(8_000)
	if host := r.host(); host == nil || !host.chat.facts.State().Live || len(host.chat.facts.State().Council) != votersOf(n) {
		t.Fatalf("the chat is not live, or its council is not of %d\n%s", votersOf(n), r)
	}
	return r
}

// votersOf is the size of a council while n people are there.
func votersOf(n int) int {
	switch {
	case n <= 2:
		return 1
	case n < 5:
		return 3
	}
	return 5
}

// enter lets a guest in from the lobby.
func (r *room) enter(g *guest) {
	r.t.Helper()
	ask, secrets := r.wishWith(g.Author, nil, func(*wire.JoinBody) {})
	r.comesIn(g, r.guests[0], "127.0.0.1:1", ask, secrets)
}

// comesIn has a guest ask a member until it is welcomed.
func (r *room) comesIn(g, by *guest, address string, ask *wire.JoinAsk, secrets *mls.KeyPackageSecrets) {
	r.t.Helper()
	for range 100 {
		answer := by.chat.HandleJoinRequest(r.clock(), g.ID, address, ask)
		r.run(50)
		if answer.GetState() != wire.JoinAnswer_WELCOME {
			continue
		}
		base := &wire.Base{}
		_ = wire.Unmarshal(wire.Marshal(answer.GetBase()), base)
		c, err := CheckAndEnter(g.config(), r.clock(), base, by.chat.facts.ChatID(), nil, secrets)
		if err != nil {
			r.t.Fatalf("%s refuses its base: %v", g.Name, err)
		}
		if !g.disk.Chat.IsZero() { // it was a member before
			if err := c.Inherit(g.disk.Load(), false); err != nil {
				r.t.Fatal(err)
			}
		}
		g.chat = c
		r.connect(g)
		return
	}
	r.t.Fatalf("%s is not welcomed\n%s", g.Name, r)
}

// base is what a guest would give a joiner now, apart from a welcome.
func (r *room) base(of *guest) *wire.Base {
	c := of.chat
	return proto.CloneOf(&wire.Base{State: c.facts.State().Wire(), Lines: c.facts.Lines().Wire(), Found: c.facts.Found(), Tree: c.facts.State().Group.Tree()})
}

// connect joins a guest to all others that are there.
func (r *room) connect(g *guest) {
	for _, other := range r.guests {
		if other != g && other.chat != nil {
			g.chat.links.Connected(r.clock(), other.ID)
			other.chat.links.Connected(r.clock(), g.ID)
		}
	}
	r.pump()
}

func (r *room) measure() {
	for _, a := range r.guests {
		for _, b := range r.guests {
			if a != b {
				a.chat.At(r.clock()).hosting.RecordLatency(b.ID, 1_000, 1_100, 0, false)
			}
		}
	}
	r.pump()
}

// reopened is the same room after a restart of everybody, from copies of their
// disks: a room can be made once and used often.
func (r *room) reopened(t testing.TB) *room {
	again := &room{t: t, now: r.now, random: r.random, suite: r.suite, log: r.log}
	for _, g := range r.guests {
		n := &guest{Author: g.Author, room: again, disk: g.disk.Clone()}
		c, err := Open(n.config(), again.clock(), n.disk.Load())
		if err != nil {
			t.Fatal(err)
		}
		n.chat = c
		again.guests = append(again.guests, n)
	}
	for i, g := range again.guests {
		for _, other := range again.guests[:i] {
			g.chat.links.Connected(again.clock(), other.ID)
			other.chat.links.Connected(again.clock(), g.ID)
		}
	}
	again.until(10_000, func() bool { return again.host() != nil })
	return again
}

// pump carries outputs until nobody has any.
func (r *room) pump() {
	for turn := 0; ; turn++ {
		if turn > 10_000 {
			r.t.Fatalf("the chats never come to rest\n%s", r)
		}
		busy := false
		for _, g := range r.guests {
			if g.chat != nil && g.turn() {
				busy = true
			}
		}
		if !busy {
			return
		}
	}
}

// turn does one output of a chat as the shell would: durable, then sent.
func (g *guest) turn() bool {
	out, more := g.chat.Output()
	if g.room.asked != nil {
		g.room.asked(g, out)
	} else if out.Err != nil {
		g.room.t.Fatalf("%s has stopped: %v", g.Name, out.Err)
	}
	if out.Err != nil {
		return true // its chat was opened again
	}
	if !more {
		return false
	}
	g.commit(out.Batch)
	g.chat.Advance()
	for _, f := range out.Frames {
		to := g.room.guest(f.To)
		if to == nil || to.chat == nil || to.busy || !to.chat.peers.IsConnected(g.ID) {
			continue
		}
		frame, raw := &wire.Frame{}, wire.Marshal(f.Frame)
		if g.room.tap != nil {
			g.room.tap(raw)
		}
		if err := wire.Unmarshal(raw, frame); err != nil {
			g.room.t.Fatal(err)
		}
		_ = to.chat.Step(g.room.clock(), g.ID, frame)
	}
	return true
}

// sent does all outputs of a chat, and returns their frames without delivering them.
func (g *guest) sent() (frames []session.Outgoing) {
	for out, more := g.chat.Output(); more; out, more = g.chat.Output() {
		if out.Err != nil {
			g.room.t.Fatalf("%s has stopped: %v", g.Name, out.Err)
		}
		g.commit(out.Batch)
		g.chat.Advance()
		frames = append(frames, out.Frames...)
	}
	return frames
}

// restarts opens a guest's chat again from its disk, without connections.
func (g *guest) restarts() {
	g.room.t.Helper()
	c, err := Open(g.config(), g.room.clock(), g.disk.Load())
	if err != nil {
		g.room.t.Fatal(err)
	}
	g.chat = c
}

// commit makes a batch durable. Nil is none.
func (g *guest) commit(b *journal.Batch) {
	if b == nil {
		return
	}
	if err := g.disk.Apply(b); err != nil {
		g.room.t.Fatalf("no store would take a batch of %s: %v", g.Name, err)
	}
	if g.room.kept != nil {
		g.room.kept(g)
	}
}

func (r *room) guest(d demes.DeviceID) *guest {
	for _, g := range r.guests {
		if g.ID == d {
			return g
		}
	}
	return nil
}

// run lets time go by, with beats.
func (r *room) run(ms int64) {
	for end := r.now + ms; r.now < end; {
		r.now += 50
		r.beats()
		for _, g := range r.guests {
			if g.chat == nil {
				continue
			}
			if at := g.chat.Deadline(); at != 0 && at <= r.now {
				g.chat.Tick(r.clock())
			}
		}
		r.pump()
	}
}

// beats sends all beats that are due.
func (r *room) beats() {
	paces := make([]func(to *guest) int64, len(r.guests))
	for i, g := range r.guests {
		if g.chat != nil {
			paces[i] = pace(g)
		}
	}
	for i, from := range r.guests {
		if from.chat == nil {
			continue
		}
		hosting := from.chat.links.Beat()
		for j, to := range r.guests {
			if to == from || to.chat == nil || !to.chat.peers.IsConnected(from.ID) {
				continue
			}
			every := min(paces[i](to), paces[j](from))
			last := to.chat.peers.Peer(from.ID)
			if news := every != last.Interval() || !proto.Equal(hosting, last.Hosting()); r.now%every < 50 || news && every > wire.SlowBeat {
				to.chat.links.HandleBeat(r.clock(), from.ID, uint32(every), hosting)
			}
		}
	}
}

// pace returns how many milliseconds a device lets pass between beats to another.
func pace(of *guest) func(to *guest) int64 {
	pace := of.chat.links.BeatSchedule()
	return func(to *guest) int64 { return int64(pace.Of(to.ID, slices.Contains(pace.Asleep, to.ID))) }
}

func (r *room) until(most int64, what func() bool) bool {
	for end := r.now + most; r.now < end && !what(); {
		r.run(50)
	}
	return what()
}

func (r *room) host() *guest {
	for _, g := range r.guests {
		if g.chat != nil && g.chat.IsHost() {
			return g
		}
	}
	return nil
}

// backup is a guest who is not the host.
func (r *room) backup() *guest {
	for _, g := range r.guests {
		if g != r.host() {
			return g
		}
	}
	return nil
}

// goesOn has everybody say something and waits until all of it is settled.
func (r *room) goesOn() {
	r.t.Helper()
	want := uint64(0)
	for _, g := range r.guests {
		want = max(want, g.chat.facts.State().Position)
	}
	for _, g := range r.guests {
		if _, err := g.chat.At(r.clock()).outbox.SendText("and on we go", nil, ""); err != nil {
			r.t.Fatalf("%s cannot write: %v", g.Name, err)
		}
		want++
	}
	settled := func() bool {
		for _, g := range r.guests {
			if g.chat.facts.State().Position < want || g.chat.facts.State().Head != r.guests[0].chat.facts.State().Head {
				return false
			}
		}
		return true
	}
	r.pump()
	if !r.until(15_000, settled) {
		r.t.Fatalf("not settled, want position %d\n%s", want, r)
	}
}

func (r *room) String() (out string) {
	for _, g := range r.guests {
		if g.chat == nil {
			out += g.Name + " is not in\n"
			continue
		}
		host, known := g.chat.hosts.CurrentHost()
		out += fmt.Sprintf("%s: %s %s, head %s, position %d, host %s (%v), council of %d, %d in the tail, trouble %v\n", g.Name, g.chat.facts.Phase(), g.chat.facts.Mode(),
			g.chat.facts.State().Head, g.chat.facts.State().Position, g.chat.roster.Name(host), known, len(g.chat.facts.State().Council), g.chat.facts.Pending().Len(), g.chat.facts.FatalError())
	}
	return out
}
