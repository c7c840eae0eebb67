package sim

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Node is one device of the world.
type Node struct {
	Name    string
	ID      demes.DeviceID
	index   int
	world   *World
	key     ed25519.PrivateKey
	account ed25519.PrivateKey
	cert    *wire.DeviceCert
	chat    *chat.Chat
	disk    *journaltest.Disk
	synced  syncedDisk
	shown   shown
	before  *journaltest.Disk // the disk without its last commit, when disks are lazy
	links   map[demes.DeviceID]*link
	up      bool
	paused  bool
	writing *journal.Batch // a commit that is under way
	invites inviteWrites
	life    int // counts starts: what was scheduled for an earlier life is void
	skew    int64
	inbox   []func()
	timer   int64 // the deadline that is scheduled; 0: none
	lastAt  map[demes.DeviceID]int64
	keeper  bool   // it joins as a keeper
	guest   bool   // it comes into a sparse world later
	rules   uint32 // the newest rules of the log that its program knows; 0: those of this one
	power   demes.Power
	Sent    []demes.EventID

	entered       demes.Head // where it was let in
	enteredBefore []uint64   // the indexes at which it was let in earlier
	next          *chat.Chat // with which it enters again, once its chat has stored everything; nil: none
	agreed        bool       // its user has agreed to that once, by a button or a link
	reentries     int        // how often it has
	outside       bool       // its disk has only what an earlier membership has left
	retired       bool       // a new device has taken its place

	spent    time.Duration           // real time in the chat, for benchmarks; nothing depends on it
	surveys  uint64                  // that its chat had asked for
	beats    map[demes.DeviceID]beat // the last one to each other node
	received int                     // bytes of frames
	keys     *mls.KeyPackageSecrets  // of its newest join request
	setTimer uint64                  // the event with which its user last set the timer
}

// link is one pair of devices.
type link struct {
	delay     int64
	cut       bool // mute in both directions
	connected bool
	dialAt    int64 // when one of the two dials again, if the other refuses
	formerAt  int64 // when it was last connected for a former member; 0: never
	epoch     int   // counts connections: a frame of an earlier one is lost
}

// beat is what a node told another one in its last beat.
type beat struct {
	at, interval int64
	line, term   uint64
	host         demes.DeviceID
	head         uint64 // its index, where beats are rare: there a new one is told at once
}

func newNode(w *World, i int) *Node {
	k := key(w.Seed, i)
	account := key(w.Seed, i+1000)
	n := &Node{
		Name: string(rune('A'+i%26)) + suffix(i), ID: demes.DeviceID(k.Public().(ed25519.PublicKey)), index: i, world: w, key: k, account: account,
		disk: journaltest.NewDisk(), synced: syncedDisk{disk: journaltest.NewDisk()}, links: map[demes.DeviceID]*link{}, beats: map[demes.DeviceID]beat{}, up: true, lastAt: map[demes.DeviceID]int64{},
	}
	n.cert, n.shown.texts = wire.SealCert(account, n.ID, 1), map[demes.EventID]shownText{}
	return n
}

func suffix(i int) string {
	if i < 26 {
		return ""
	}
	return fmt.Sprint(i / 26)
}

func (n *Node) config() session.Config {
	salt := uint64(0)
	return session.Config{
		Key: n.key, Cert: n.cert, Log: n.disk, Rand: n.world.Rand.Uint64,
		Suite: n.world.Net.Suite, Planted: n.world.Net.Planted, Rules: n.rules,
		Salt: func() (out [16]byte) {
			salt++
			out[0], out[1] = byte(salt), byte(salt>>8)
			if n.world.saltsEachRun {
				out[2], out[3] = byte(n.life), byte(n.life>>8)
			}
			return out
		},
	}
}

func (n *Node) clock() demes.Now {
	return demes.Now{Mono: n.world.now + 1, Wall: n.world.now + epoch + n.skew}
}

// Chat is the node's chat; nil before it has one.
func (n *Node) Chat() *chat.Chat { return n.chat }

// begin starts a chat on this node and connects it to everybody.
func (n *Node) begin(c *chat.Chat) {
	n.chat, n.shown.dirty = c, true
	c.Links().SetPower(n.clock(), n.power)
	n.turn()
	for _, other := range n.world.Nodes {
		if other == n {
			continue
		}
		l := n.links[other.ID]
		if l.connected {
			peer := other.ID
			n.input(func() { n.chat.Links().Connected(n.clock(), peer) })
			n.world.At(150, func() { n.measure(other) })
			continue
		}
		n.world.connect(n, other)
	}
}

// beginAsJoiner begins a chat that this node has just been welcomed to.
func (n *Node) beginAsJoiner(c *chat.Chat) {
	n.enteredBefore = append(n.enteredBefore, n.entered.Index)
	n.entered = c.Facts().State().Head
	n.begin(c)
}

// input queues do in the node's inbox, and runs it as soon as the node is ready. A node that is down drops it.
func (n *Node) input(do func()) {
	if !n.up {
		return
	}
	n.inbox = append(n.inbox, do)
	n.work()
}

// isRunning reports whether the node is up and has a chat.
func (n *Node) isRunning() bool { return n.up && n.chat != nil }

// isReady reports whether the node can process input: it is up, not paused and not waiting for its disk.
func (n *Node) isReady() bool { return n.up && n.writing == nil && !n.paused }

// work processes the inbox for as long as the node is ready.
func (n *Node) work() {
	for n.isReady() && len(n.inbox) > 0 {
		all := n.inbox // one turn takes whatever waits, as in a real node
		n.inbox = nil
		for _, do := range all {
			do()
		}
		n.turn()
	}
}

// turn takes one output, makes it durable after a while, and then sends it.
func (n *Node) turn() {
	if n.chat == nil || n.writing != nil || !n.up {
		return
	}
	begun := time.Now()
	out, more := n.chat.Output()
	n.spent += time.Since(begun)
	if out.Err != nil { // simulated disks can always be read
		n.world.check.fail("%s: %v", n.Name, out.Err)
		return
	}
	if n.world.onNotices != nil {
		n.world.onNotices(n, out.Notices)
	}
	if asked := n.chat.Hosting().SurveyCount(); asked != n.surveys {
		n.surveys = asked
		n.survey()
	}
	if !more {
		n.invites.markStored()
		n.arm()
		n.world.check.checkTurn(n)
		n.visit()
		if n.world.idle != nil {
			n.world.idle(n)
		}
		return
	}
	out.Frames = slices.DeleteFunc(out.Frames, func(f session.Outgoing) bool {
		early := f.When == session.Unstored || n.world.Net.Hasty
		if early {
			n.send(f)
		}
		return early
	})
	if out.Batch == nil || out.Batch.Relaxed || n.world.Net.Fsync == 0 {
		n.done(out)
		return
	}
	n.writing = out.Batch
	life := n.life
	n.world.At(n.world.Rand.Int64N(n.world.Net.Fsync)+1, func() {
		if n.life != life || !n.up {
			return
		}
		n.writing = nil
		n.done(out)
		n.work()
	})
}

func (n *Node) done(out session.Output) {
	if out.Batch != nil {
		if n.world.Net.Lazy {
			n.before = n.disk.Clone()
		}
		n.commit(out.Batch)
	}
	for _, f := range out.Frames {
		n.send(f)
	}
	n.chat.Advance()
	n.turn()
}

// commit makes a batch durable.
func (n *Node) commit(b *journal.Batch) {
	if err := errors.Join(n.disk.Apply(b), n.synced.write(b)); err != nil {
		n.world.check.fail("no store would take a batch of %s: %v", n.Name, err)
	}
	n.outside = false
	n.world.check.checkBatch(n, b)
}

// arm schedules the chat's next deadline.
func (n *Node) arm() {
	at := n.chat.Deadline()
	if at == 0 || at == n.timer {
		return
	}
	n.timer = at
	life := n.life
	n.world.At(max(at-n.clock().Mono, 1), func() {
		if n.life != life || n.timer != at {
			return
		}
		n.timer = 0
		n.world.ticked++
		n.input(func() { n.chat.Tick(n.clock()) })
	})
}

// send puts a frame on the link: in order, unless the world says otherwise.
func (n *Node) send(f session.Outgoing) {
	w, l := n.world, n.links[f.To]
	if l == nil || !l.connected {
		return
	}
	raw := wire.Marshal(f.Frame)
	w.check.checkFrame(n, f)
	if w.watch != nil {
		w.watch(n, f)
	}
	if w.tamper != nil {
		f.Frame = proto.Clone(f.Frame).(*wire.Frame) // the chat's own, and others', stay as they are
		if w.tamper(n, f) {
			raw = wire.Marshal(f.Frame)
		}
	}
	if w.Rand.Float64() < w.Net.Loss {
		n.chat.Links().Dropped(n.clock(), f.To) // as a real node does: a new turn would overtake this output
		return
	}
	copies := 1
	if w.Rand.Float64() < w.Net.Duplicate {
		copies = 2
	}
	for range copies {
		at := w.now + l.delay + w.jitter()
		if w.Rand.Float64() >= w.Net.Reorder {
			at = max(at, n.lastAt[f.To])
			n.lastAt[f.To] = at
		}
		to, during := w.node(f.To), l.epoch
		w.At(at-w.now, func() {
			if l.cut || l.epoch != during || !to.up {
				return
			}
			to.input(func() { to.receive(n, raw) })
		})
	}
}

// beatInterval returns the heartbeat interval that the node wants on its link to another node, in ms.
func (n *Node) beatInterval(to *Node) int64 {
	if n.up && n.chat != nil {
		pace := n.chat.Links().BeatSchedule()
		return int64(pace.Of(to.ID, slices.Contains(pace.Asleep, to.ID)))
	}
	return wire.SlowBeat
}

func (n *Node) receive(from *Node, raw []byte) {
	if n.chat == nil {
		return
	}
	f := &wire.Frame{}
	if err := wire.Unmarshal(raw, f); err != nil {
		n.world.check.fail("frame of %s does not decode: %v", from.Name, err)
		return
	}
	n.received += len(raw)
	n.world.check.signed.recordFrame(n, f)
	n.world.check.screens.recordAck(n, from, f)
	begun := time.Now()
	n.chat.VerifyAhead(maps.All(map[demes.DeviceID]*wire.Frame{from.ID: f}))
	err := n.chat.Step(n.clock(), from.ID, f)
	n.spent += time.Since(begun)
	if err != nil {
		n.world.trace(n, "refused", fmt.Sprintf("%T of %s: %v", f.GetKind(), from.Name, err))
	}
}

func (w *World) node(d demes.DeviceID) *Node {
	for _, n := range w.Nodes {
		if n.ID == d {
			return n
		}
	}
	panic("sim: no such node")
}

// measure hands the chat a round trip at once, unless the world has meters.
func (n *Node) measure(other *Node) {
	l := n.links[other.ID]
	if !n.isRunning() || !l.connected || n.world.meters != nil {
		return
	}
	us := 2 * l.delay * 1000
	n.input(func() { n.chat.At(n.clock()).Hosting().RecordLatency(other.ID, us, us+us/10, 0, false) })
}

// continueWithoutLost has the node's user continue the chat without the members that are lost or have said
// goodbye, if it has no host.
func (n *Node) continueWithoutLost() {
	n.input(func() {
		var without []demes.DeviceID
		for _, other := range n.world.Nodes {
			if n.chat == nil || n.chat.Facts().State().Members[other.ID] == nil {
				continue
			}
			if left := n.chat.Peers().Peer(other.ID).Goodbye(); left || n.world.lost[other] {
				without = append(without, other.ID)
			}
		}
		if n.chat != nil && n.chat.At(n.clock()).Recovery().Continue(without) == nil {
			n.world.trace(n, "goes on", fmt.Sprintf("without %d", len(without)))
		}
	})
}

// survey measures all links anew, as the chat wants.
func (n *Node) survey() {
	for _, other := range n.world.Nodes {
		if meter := n.world.meters[[2]*Node{n, other}]; meter != nil {
			meter.Survey()
			n.world.probeAfter(2*n.links[other.ID].delay, n, other)
		} else if other != n {
			n.world.At(1_000, func() { n.measure(other) })
		}
	}
}

// Say sends a message from this node.
func (n *Node) Say(text string) error {
	var err error
	n.input(func() {
		if n.chat == nil {
			return
		}
		var id demes.EventID
		id, err = n.chat.At(n.clock()).Outbox().SendText(text, nil, "")
		if err == nil {
			n.Sent = append(n.Sent, id)
			n.world.check.recordSent(n, id, text)
			n.world.trace(n, "says", text)
		}
	})
	return err
}

// Crash ends the node at once; what was being written is lost or kept.
func (n *Node) Crash() {
	if !n.up {
		return
	}
	n.world.trace(n, "crash", "")
	if n.writing != nil && n.world.Rand.Float64() >= n.world.Net.LostWrite {
		n.commit(n.writing)
	}
	if n.before != nil {
		n.insert(n.before)
		n.before = nil
	} else if unsynced := len(n.synced.relaxed); unsynced > 0 && n.world.Rand.IntN(2) == 0 {
		n.losePower(n.world.Rand.IntN(unsynced))
	}
	n.up, n.writing, n.paused, n.inbox, n.timer = false, nil, false, nil, 0
	n.invites.interrupt()
	n.life++
	n.chat, n.next, n.power.Mode = nil, nil, demes.PowerAwake
	for _, other := range n.world.Nodes {
		if other != n {
			n.world.At(5+n.world.Rand.Int64N(200), func() { n.world.sever(n, other) })
		}
	}
	n.world.check.recordCrash(n)
}

// Start brings a crashed node back from its disk; one that is lost stays away.
func (n *Node) Start() error {
	if n.up || n.world.lost[n] || n.retired {
		return nil
	}
	n.world.trace(n, "start", "")
	if n.world.opening != nil {
		n.world.opening(n)
	}
	n.up = true
	n.world.check.signed.started(n)
	for _, d := range demes.SortedDevices(n.links) {
		if l := n.links[d]; l.connected {
			n.world.sever(n, n.world.node(d))
			l.connected = false
			l.epoch++
		}
	}
	if !n.hasChat() {
		return nil
	}
	c, err := chat.Open(n.config(), n.clock(), n.disk.Load())
	if err != nil {
		return fmt.Errorf("%s does not open again: %w", n.Name, err)
	}
	n.world.check.checkRestart(n, c)
	if at := c.Contents().Timers().ExpiresAt(); at != 0 && at <= n.clock().Wall { // as a real node does before any input
		c.Contents().Timers().DeleteExpired()
	}
	n.begin(c)
	return nil
}

// Pause stops the node (SIGSTOP); Resume lets it go on with what waited.
func (n *Node) Pause() {
	n.world.trace(n, "pause", "")
	n.paused = true
}

// Resume ends a pause.
func (n *Node) Resume() {
	n.world.trace(n, "resume", "")
	n.paused = false
	n.work()
}
