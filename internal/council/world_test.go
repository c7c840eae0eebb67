package council

import (
	"bytes"
	"container/heap"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// world is a council in virtual time: events in a heap, links with latency and loss,
// disks that take time to write, and a checker that looks at every step.
type world struct {
	t      testing.TB
	seed   uint64
	rng    *rand.Rand
	now    int64
	events eventHeap
	count  int
	nodes  []*node

	fsync     int64
	latency   func(from, to int) int64 // one way
	loss      float64
	duplicate float64
	reorder   bool
	beat      int64
	cut       map[[2]int]bool
	lastAt    map[[2]int]int64

	check checker
	trace []string
	began int64

	raftSent, snapshots int
	// want returns the council that a host's chat wants; nil: any.
	want func(host *node) []int
	// careless devices vote although they have lost their Raft state.
	careless bool
}

// node is one device: a group, its disk, and the loop that drives it.
type node struct {
	w       *world
	n       int
	device  demes.DeviceID
	group   *Group
	up      bool
	life    int // changes with each crash
	disk    disk
	syncing bool
	queue   []func()
	tickAt  int64
	shown   string
	// A rotten disk loses these, so that the checker can be seen to catch it.
	forgetsVote, losesTail bool
	lazy                   bool // its chat gives no checkpoints
	// dieAt counts the writes to disk until a crash, if positive: even before the
	// write, odd after it.
	dieAt int
}

type event struct {
	at    int64
	order int
	run   func()
}

type eventHeap []event

func (h eventHeap) Len() int { return len(h) }
func (h eventHeap) Less(i, j int) bool {
	return h[i].at < h[j].at || h[i].at == h[j].at && h[i].order < h[j].order
}
func (h eventHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *eventHeap) Push(x any)   { *h = append(*h, x.(event)) }
func (h *eventHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

func testDevice(n int) demes.DeviceID { return demes.DeviceID{byte(n), 0xD0} }

// testSign stands in for Ed25519: only the device's own group calls it.
func testSign(device demes.DeviceID) func([]byte) []byte {
	return func(body []byte) []byte {
		sum := sha256.Sum256(append(append([]byte("sign"), device[:]...), body...))
		return sum[:]
	}
}

func testVerify(device demes.DeviceID, body, signature []byte) bool {
	return bytes.Equal(testSign(device)(body), signature)
}

func devices(ns ...int) (out []demes.DeviceID) {
	for _, n := range ns {
		out = append(out, testDevice(n))
	}
	return out
}

func upTo(n int) (out []int) {
	for i := 1; i <= n; i++ {
		out = append(out, i)
	}
	return out
}

// number returns the n of testDevice(n).
func number(device demes.DeviceID) int { return int(device[0]) }

func numbers(devices []demes.DeviceID) (out []int) {
	for _, d := range devices {
		out = append(out, number(d))
	}
	return out
}

// id returns the Raft id of testDevice(n).
func id(n int) uint64 { return raftID(testDevice(n)) }

// newWorld returns n running and connected devices. The first one has begun the order
// alone.
func newWorld(t testing.TB, seed uint64, n int) *world {
	w := &world{
		t: t, seed: seed, rng: rand.New(rand.NewPCG(seed, 7)), fsync: 5, beat: wire.FastBeat,
		cut: map[[2]int]bool{}, lastAt: map[[2]int]int64{}, check: newChecker(),
	}
	base := map[[2]int]int64{}
	w.latency = func(from, to int) int64 {
		key := [2]int{min(from, to), max(from, to)}
		if base[key] == 0 {
			base[key] = 20 + w.rng.Int64N(40)
		}
		return base[key] + w.rng.Int64N(10)
	}
	for i := 1; i <= n; i++ {
		w.nodes = append(w.nodes, &node{w: w, n: i, device: testDevice(i)})
	}
	for _, x := range w.nodes {
		x.start()
	}
	for _, x := range w.nodes {
		x.beats(x.life)
	}
	return w
}

func (w *world) at(delay int64, run func()) {
	w.count++
	heap.Push(&w.events, event{w.now + delay, w.count, run})
}

func (w *world) node(n int) *node { return w.nodes[n-1] }

// run lets time pass.
func (w *world) run(ms int64) {
	until := w.now + ms
	for len(w.events) > 0 && w.events[0].at <= until {
		e := heap.Pop(&w.events).(event)
		w.now = e.at
		e.run()
	}
	w.now = until
}

// runUntil lets time pass until done holds, at most ms. It reports whether it did.
func (w *world) runUntil(ms int64, done func() bool) bool {
	until := w.now + ms
	for !done() {
		if len(w.events) == 0 || w.events[0].at > until {
			w.now = until
			return done()
		}
		e := heap.Pop(&w.events).(event)
		w.now = e.at
		e.run()
	}
	return true
}

func (w *world) clock() demes.Now { return demes.Now{Mono: w.now} }

// host returns the node that leads the highest term, or nil.
func (w *world) host() (best *node) {
	for _, x := range w.nodes {
		if x.up && x.group.IsHost() && (best == nil || x.group.Term() > best.group.Term()) {
			best = x
		}
	}
	return best
}

// carry delivers something from one node to another, if the link does.
func (w *world) carry(from, to *node, deliver func(*node)) {
	if w.cut[[2]int{from.n, to.n}] {
		return
	}
	delay := w.latency(from.n, to.n)
	key := [2]int{from.n, to.n}
	if w.loss > 0 && w.rng.Float64() < w.loss {
		if w.reorder {
			return
		}
		delay = 3*delay + 30 // retransmitted
	}
	at := w.now + delay
	if !w.reorder {
		at = max(at, w.lastAt[key]) // links keep the order
		w.lastAt[key] = at
	}
	copies := 1
	if w.duplicate > 0 && w.rng.Float64() < w.duplicate {
		copies = 2
	}
	for i := range copies {
		w.at(at-w.now+int64(i)*w.rng.Int64N(200)*int64(i), func() {
			if to.up && !w.cut[key] {
				to.input(func() { deliver(to) })
			}
		})
	}
}

func (x *node) config() Config {
	return Config{
		Chat: demes.ChatID{1}, Line: 1, Self: x.device, First: testDevice(1),
		Sign: testSign(x.device), Verify: testVerify, Rand: x.w.rng.Uint64,
	}
}

// start starts a node from its disk.
func (x *node) start() {
	cfg := x.config()
	cfg.From, cfg.FromTerm = x.disk.from.Index, x.disk.from.Term
	group, err := New(cfg, x.disk.saved)
	if err != nil {
		x.w.t.Fatalf("seed %d: node %d does not start: %v", x.w.seed, x.n, err)
	}
	x.group, x.up, x.syncing, x.queue, x.shown = group, true, false, nil, ""
	x.life++
	group.SetSuccession(devices(upTo(len(x.w.nodes))...))
	for _, other := range x.w.nodes {
		if other != x && other.up && !x.w.cut[[2]int{x.n, other.n}] {
			group.Connected(x.w.clock(), other.device)
			if other.group != nil {
				other.input(func() { other.group.Connected(x.w.clock(), x.device) })
			}
		}
	}
	x.tellCouncil()
	if x.disk.lostAt == 0 || x.w.careless {
		x.input(func() { group.Activate(x.w.clock()) })
	}
}

// restart starts a crashed node again.
func (x *node) restart() {
	x.rot()
	x.start()
	x.beats(x.life)
}

// crash stops a node. closed says whether the others see its connections close.
func (x *node) crash(closed bool) {
	x.up = false
	x.life++
	if !closed {
		return
	}
	for _, other := range x.w.nodes {
		if other != x && other.up {
			x.w.at(x.w.latency(x.n, other.n), func() {
				if other.up && !x.up {
					other.input(func() { other.group.Lost(x.w.clock(), x.device) })
				}
			})
		}
	}
}

// isolate cuts a node off from the others, or connects it again.
func (w *world) isolate(n int, cut bool) {
	for _, other := range w.nodes {
		w.cut[[2]int{n, other.n}], w.cut[[2]int{other.n, n}] = cut, cut
	}
}

func (x *node) beats(life int) {
	if x.life != life || !x.up {
		return
	}
	for _, to := range x.w.nodes {
		if to == x {
			continue
		}
		hosting, term, history := x.group.IsHost(), x.group.Term(), x.disk.history
		x.w.carry(x, to, func(to *node) {
			to.learn(history)
			to.group.HandleHeartbeat(x.w.clock(), x.device, uint32(x.w.beat))
			if hosting {
				to.group.HandleHostClaim(x.w.clock(), x.device, term)
			}
		})
	}
	x.input(x.duty)
	x.w.at(x.w.beat, func() { x.beats(life) })
}

// input runs one event in the node's loop.
func (x *node) input(run func()) {
	if x.syncing {
		x.queue = append(x.queue, run)
		return
	}
	run()
	x.turn()
}

// turn drives the group as the package comment says.
func (x *node) turn() {
	x.observe()
	r, ok := x.group.Ready()
	if !ok {
		x.observe()
		x.arm()
		return
	}
	x.syncing = true
	life := x.life
	delay := x.w.fsync
	if r.Hard == nil && len(r.Entries) == 0 && r.Snapshot == nil {
		delay = 0
	}
	x.w.at(delay, func() {
		if x.life != life {
			return
		}
		if x.dying() {
			return
		}
		x.persist(r)
		if x.dying() {
			return
		}
		x.group.Advance()
		for _, m := range r.Messages {
			x.send(m)
		}
		x.syncing = false
		queue := x.queue
		x.queue = nil
		for _, run := range queue {
			x.input(run)
		}
		if !x.syncing {
			x.turn()
		}
	})
}

func (x *node) dying() bool {
	if x.dieAt == 0 {
		return false
	}
	x.dieAt--
	if x.dieAt == 0 {
		x.crash(true)
		return true
	}
	return false
}

func (x *node) arm() {
	at := x.group.Deadline()
	if at == 0 || at == x.tickAt {
		return
	}
	x.tickAt = at
	life := x.life
	x.w.at(max(at-x.w.now, 0), func() {
		if x.life == life && x.tickAt == at {
			x.tickAt = 0
			x.input(func() { x.group.Tick(x.w.clock()) })
		}
	})
}

func (x *node) send(m Message) {
	for _, to := range x.w.nodes {
		if to.device != m.To {
			continue
		}
		x.w.check.sent(x, m)
		if m.Raft != nil {
			x.w.raftSent++
		}
		x.w.carry(x, to, func(to *node) {
			switch {
			case m.Raft != nil:
				to.receive(x, m.Raft)
			case m.Suspicion != nil:
				to.group.HandleSuspicion(x.w.clock(), x.device, m.Suspicion)
			case m.Handover != nil:
				_ = to.group.HandleHandover(x.w.clock(), x.device, m.Handover)
			}
		})
	}
}

// receive passes a Raft message to the group. Before a snapshot, it fetches the settled
// log.
func (x *node) receive(from *node, m *wire.Raft) {
	if _, snapshot := SnapshotData(m); snapshot {
		x.w.snapshots++
		x.learn(from.disk.history)
	}
	_ = x.group.Step(x.w.clock(), from.device, m)
	if x.group.Frozen() {
		x.w.t.Fatalf("seed %d: %d ms: group %d stopped", x.w.seed, x.w.now, x.n)
	}
}

// observe writes what has changed into the trace, and checks the leaders.
func (x *node) observe() {
	g := x.group
	state := "waits"
	if device, term, ok := g.Host(); ok {
		state = fmt.Sprintf("follows %d in term %d", number(device), term)
		if device == x.device {
			state = fmt.Sprintf("leads term %d", term)
		}
	} else if g.Suspected() {
		state = "suspects"
	}
	if x.shown != state {
		x.w.signed("%d %s", x.n, state)
		x.shown = state
	}
	if g.IsHost() {
		x.w.check.leads(x)
	}
}

func (w *world) signed(format string, args ...any) {
	w.trace = append(w.trace, fmt.Sprintf("%5d  ", w.now-w.began)+fmt.Sprintf(format, args...))
}
