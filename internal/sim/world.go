// Package sim drives whole groups of chats through faults in virtual time.
//
// Its one idea: the core is pure, so a single-threaded heap of events and one
// seed decide everything that happens, and a failure is reproduced by its seed.
// Real keys and real codecs run; links, disks and clocks are simulated. The
// promises of the design are checked at every step (check.go,
// spec/promises.md#promises).
package sim

import (
	"container/heap"
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// World is one seeded run.
type World struct {
	Seed  uint64
	Rand  *rand.Rand
	Nodes []*Node
	Chat  demes.ChatID
	Trace *strings.Builder // a fixed-width line for each thing that happened; nil: none
	Net   Net
	now   int64 // virtual milliseconds
	queue events
	order uint64
	check checker

	leavers   int                                       // nodes that were told to leave
	beaten    int                                       // beats that were sent
	ticked    int                                       // deadlines that came
	watch     func(from *Node, f session.Outgoing)      // sees every frame that is sent; nil: nobody
	tamper    func(from *Node, f session.Outgoing) bool // changes frames of liars; nil: nobody lies
	onDurable func(n *Node, b *journal.Batch)           // sees every batch that became durable; nil: nobody
	onNotices func(*Node, []session.Notice)
	opening   func(n *Node) // sees every node that starts; nil: nobody
	idle      func(n *Node) // sees every node that has stored everything, and has nothing to do; nil: nobody
	// welcoming alters the base that a joiner is given; nil: nobody does.
	welcoming  func(b *wire.Base)
	meters     meters                  // measure the links as real nodes do; nil: delays are known at once
	removed    map[demes.DeviceID]bool // nodes that the founder removes
	links      map[string]*Node        // who has made the links that were handed out, by public key
	relinks    bool                    // a joiner gets a new link if a removal has cancelled its own
	oneContact bool                    // a joiner asks nobody but the member that it was sent to
	lost       map[*Node]bool          // nodes that do not come back
	realBeats  bool                    // beats name the host only to members and former ones
	strangers  bool                    // the devices share no other chat: see keepStrangersApart
	slow       error                   // why it came together slowly; nil: it did not
	visited    func(from, to *Node)    // sees every visit that arrives; nil: nobody

	welcome  int           // bytes of the last answer that let somebody in, and
	entering time.Duration // the real time that it took to check it and go in: for benchmarks

	// saltsEachRun gives each run of a node other salts. Without it, two runs at one head draw the same secrets.
	saltsEachRun bool
}

// Net are the faults of the links; rates are between 0 and 1.
type Net struct {
	DelayMin, DelayMax int64 // one way, drawn for each pair once
	Jitter             int64 // for each frame
	Loss               float64
	Duplicate          float64
	Reorder            float64 // a frame overtakes
	Spikes             float64 // a probe of a meter comes back up to spikeMs late
	Beat               int64   // between two quick beats; zero: wire.FastBeat
	Fsync              int64   // a commit takes up to this long
	LostWrite          float64 // a crash during a commit loses it (else it is kept)

	Suite mls.Suite // of the chats; zero: X25519, the fast one

	Planted planted.Bugs // bugs of the chats
	Lazy    bool         // a bug of the disks: the last commit is lost by a crash
	Hasty   bool         // a bug of the shells: frames leave before the commit is durable
}

// event is something that happens at a time.
type event struct {
	at    int64
	order uint64
	do    func()
}

type events []event

func (e events) Len() int { return len(e) }
func (e events) Less(i, j int) bool {
	return e[i].at < e[j].at || e[i].at == e[j].at && e[i].order < e[j].order
}
func (e events) Swap(i, j int) { e[i], e[j] = e[j], e[i] }
func (e *events) Push(x any)   { *e = append(*e, x.(event)) }
func (e *events) Pop() any {
	last := (*e)[len(*e)-1]
	*e = (*e)[:len(*e)-1]
	return last
}

// New makes a world of n devices that know each other; no chat exists yet.
func New(seed uint64, n int, net Net) *World {
	w := &World{Seed: seed, Rand: rand.New(rand.NewPCG(seed, 1)), Net: net, removed: map[demes.DeviceID]bool{}, lost: map[*Node]bool{}, links: map[string]*Node{}}
	if w.Net.Suite == 0 {
		w.Net.Suite = mls.X25519
	}
	if w.Net.Beat == 0 {
		w.Net.Beat = wire.FastBeat
	}
	w.check.init(w)
	w.addLate(n)
	return w
}

// addLate adds n devices that have no chat yet, and returns them.
func (w *World) addLate(n int) []*Node {
	first := len(w.Nodes)
	for range n {
		a := newNode(w, len(w.Nodes))
		for _, b := range w.Nodes {
			l := &link{delay: w.Net.DelayMin + w.Rand.Int64N(max(w.Net.DelayMax-w.Net.DelayMin, 1))}
			a.links[b.ID], b.links[a.ID] = l, l
		}
		w.Nodes = append(w.Nodes, a)
	}
	return w.Nodes[first:]
}

// entered reports whether every node has the chat that is not lost.
func (w *World) entered() bool {
	for _, n := range w.Nodes {
		if n.chat == nil && !w.lost[n] && !n.retired {
			return false
		}
	}
	return true
}

// At schedules something after a wait in milliseconds.
func (w *World) At(wait int64, do func()) {
	w.order++
	heap.Push(&w.queue, event{at: w.now + max(wait, 0), order: w.order, do: do})
}

// Now is the virtual time in milliseconds.
func (w *World) Now() int64 { return w.now }

// Run lets the world go on for so many milliseconds.
func (w *World) Run(ms int64) {
	end := w.now + ms
	for len(w.queue) > 0 && w.queue[0].at <= end && w.check.err == nil {
		e := heap.Pop(&w.queue).(event)
		w.now = e.at
		e.do()
	}
	w.now = max(w.now, end)
}

// Until runs the world until the condition holds, for at most timeout milliseconds, and reports whether it does.
func (w *World) Until(timeout int64, what func() bool) bool {
	for end := w.now + timeout; w.now < end && w.check.err == nil; {
		if what() {
			return true
		}
		w.Run(10)
	}
	return what()
}

// Err is the first promise that was broken, or nil.
func (w *World) Err() error { return w.check.err }

func (w *World) trace(n *Node, what, detail string) {
	if w.Trace == nil {
		return
	}
	fmt.Fprintf(w.Trace, "%8d  %-3s %-10s %s\n", w.now, n.Name, what, detail)
}

// Found makes node 0 the founder of a chat.
func (w *World) Found() error {
	n := w.Nodes[0]
	c, err := chat.Create(n.config(), n.clock(), "a chat", n.Name, [16]byte{1}, nil)
	if err != nil {
		return err
	}
	w.Chat = c.Facts().ChatID()
	n.begin(c)
	return nil
}

// GoLive founds a chat, has everybody join it and starts it.
func (w *World) GoLive() error {
	if err := w.Found(); err != nil {
		return err
	}
	n := len(w.Nodes)
	for i := 1; i < n; i++ {
		w.Join(i)
	}
	if !w.Until(20_000, func() bool { return len(w.Up()) == n }) {
		return fmt.Errorf("seed %d: not everybody joined the lobby: %w\n%s", w.Seed, w.Err(), w.Describe())
	}
	w.Run(1_000)
	founder := w.Nodes[0]
	var err error
	founder.input(func() { err = founder.chat.At(founder.clock()).Hosting().Start() })
	started := func() bool {
		for i := range w.Nodes {
			if !w.Live(i) {
				return false
			}
		}
		return w.Host() != nil
	}
	if !w.Until(20_000, started) || err != nil {
		return fmt.Errorf("seed %d: the chat did not start: %w\n%s", w.Seed, errors.Join(err, w.Err()), w.Describe())
	}
	return nil
}

// Join has node i knock at the founder until it is welcomed; the founder admits
// everybody.
func (w *World) Join(i int) {
	n := w.Nodes[i]
	w.requestJoin(n, 0, n.request(nil))
}

// JoinBy has node i request to join through the node with the index contact, with the secret of an invite.
func (w *World) JoinBy(i, contact int, secret []byte) {
	n := w.Nodes[i]
	w.requestJoin(n, contact, n.request(w.inviteKey(secret)))
}

// request returns a join request with a fresh key package. A keeper's has none.
func (n *Node) request(invite ed25519.PrivateKey) *wire.JoinAsk {
	w := n.world
	if n.keeper {
		return &wire.JoinAsk{Request: wire.SealJoin(n.key, invite, &wire.JoinBody{
			Chat: w.Chat[:], Cert: n.cert, Name: n.Name, NotAfterMs: w.now + 400*day + epoch, Keeper: true, Rules: n.rules,
		})}
	}
	secrets, err := keys.NewKeyPackage(n.config(), w.Chat, uint32(w.Net.Suite))
	if err != nil {
		panic(err)
	}
	n.keys = secrets
	keys := secrets.KeyPackage.Bytes()
	sum := demes.Sum(keys)
	return &wire.JoinAsk{KeyPackage: keys, Request: wire.SealJoin(n.key, invite, &wire.JoinBody{
		Chat: w.Chat[:], Cert: n.cert, Name: n.Name, Nonce: []byte{byte(n.index)}, NotAfterMs: w.now + 400*day + epoch,
		KeyPackageHash: sum[:], Rules: n.rules,
	})}
}

// Invite has node i write an invite into the log, one that shares no history.
func (w *World) Invite(i int, secret []byte) error { return w.invite(i, secret, false) }

func (w *World) invite(i int, secret []byte, history bool) error {
	key, err := wire.InviteKey(w.Chat, secret)
	if err != nil {
		return err
	}
	n := w.Nodes[i]
	w.links[string(key.Public().(ed25519.PublicKey))] = n
	n.invites.begin(key.Public().(ed25519.PublicKey))
	if history {
		_ = n.chat.At(n.clock()).Metadata().SetHistory(true) // only an admin can
	}
	_, err = n.chat.At(n.clock()).Outbox().Invite(key.Public().(ed25519.PublicKey), 1000, 365*day) // longer than any clock here is wrong
	n.turn()
	return err
}

// requestJoin sends a node's join request to the contact, or to another member if that one is out, and retries
// until the node is admitted.
func (w *World) requestJoin(n *Node, contact int, request *wire.JoinAsk) {
	d := w.Nodes[contact]
	if n.chat != nil {
		return
	}
	if up := w.members(); len(up) > 0 && !slices.Contains(up, d) && !w.oneContact {
		d = up[w.Rand.IntN(len(up))]
	}
	if n.up && d.isRunning() && !n.links[d.ID].cut {
		d.chat.At(d.clock()).Membership().JoinServer().OpenLobby(true)
		answer := d.chat.HandleJoinRequest(d.clock(), n.ID, "127.0.0.1:1", request)
		d.chat.At(d.clock()).Membership().JoinServer().OpenLobby(false)
		d.turn()
		if answer.GetState() == wire.JoinAnswer_REFUSED && w.relinks {
			request = w.relink(n, d, request)
		}
		if answer.GetState() == wire.JoinAnswer_WELCOME {
			raw := wire.Marshal(answer)
			begun := time.Now()
			_ = wire.Unmarshal(raw, answer)
			if w.welcoming != nil {
				w.welcoming(answer.GetBase())
			}
			c, err := chat.CheckAndEnter(n.config(), n.clock(), answer.GetBase(), w.Chat, nil, n.keys)
			if err != nil {
				w.check.fail("joiner %s cannot enter: %v", n.Name, err)
				return
			}
			isIn := c.Facts().Phase() == demes.PhaseLobby || c.Facts().Phase() == demes.PhaseLive
			if n.outside && !isIn { // the contact has not removed it yet
				w.At(joinRetryInterval, func() { w.requestJoin(n, contact, request) })
				return
			}
			if !n.disk.Chat.IsZero() && !n.inherit(c) {
				n.renew(d)
				return
			}
			w.welcome, w.entering = len(raw), time.Since(begun)
			n.beginAsJoiner(c)
			w.rejoinUnlessStored(n, contact, request)
			return
		}
	}
	w.At(200, func() { w.requestJoin(n, contact, request) })
}

// rejoinUnlessStored has a joiner repeat its request if it crashes before it has stored the chat.
func (w *World) rejoinUnlessStored(n *Node, contact int, request *wire.JoinAsk) {
	switch {
	case n.hasChat():
	case n.chat == nil:
		w.requestJoin(n, contact, request)
	default:
		w.At(200, func() { w.rejoinUnlessStored(n, contact, request) })
	}
}

// epoch is the wall clock at virtual time zero; day is one in milliseconds.
const (
	epoch = 1_700_000_000_000
	day   = 86_400_000
)

// Live reports whether node i has the chat and it is live there.
func (w *World) Live(i int) bool {
	n := w.Nodes[i]
	return n.up && n.chat != nil && n.chat.Facts().Phase() == demes.PhaseLive
}

// Up lists the nodes that run and are in the chat.
func (w *World) Up() (out []*Node) {
	for _, n := range w.Nodes {
		if n.isRunning() && (n.chat.Facts().Phase() == demes.PhaseLobby || n.chat.Facts().Phase() == demes.PhaseLive) {
			out = append(out, n)
		}
	}
	return out
}

// Host is the node that hosts, by its own word; nil when none or several do.
func (w *World) Host() (host *Node) {
	for _, n := range w.members() {
		if n.chat.IsHost() {
			if host != nil {
				return nil
			}
			host = n
		}
	}
	return host
}

// Partition cuts all links between the two sides; no sides heals everything.
func (w *World) Partition(side ...int) {
	for _, a := range w.Nodes {
		for _, b := range w.Nodes {
			if a.index < b.index {
				w.cut(a, b, len(side) > 0 && slices.Contains(side, a.index) != slices.Contains(side, b.index))
			}
		}
	}
}

func (w *World) cut(a, b *Node, cut bool) {
	l := a.links[b.ID]
	if l.cut == cut {
		return
	}
	l.cut = cut
	if cut { // each side notices for itself, later
		w.At(300+w.Rand.Int64N(3000), func() { w.sever(a, b) })
		return
	}
	w.connect(a, b)
}

// sever ends a connection that is cut, or whose other end is gone.
func (w *World) sever(a, b *Node) {
	l := a.links[b.ID]
	usable := !l.cut && a.up && b.up
	if !l.connected || usable && w.mayConnect(a, b) {
		return
	}
	l.connected = false
	l.epoch++
	for _, pair := range [][2]*Node{{a, b}, {b, a}} {
		if n := pair[0]; n.up {
			peer := pair[1].ID
			n.input(func() {
				if n.chat != nil {
					n.chat.Links().Disconnected(n.clock(), peer)
				}
			})
		}
	}
}

// connect joins two running nodes after a handshake.
func (w *World) connect(a, b *Node) {
	l := a.links[b.ID]
	w.At(2*l.delay+1, func() {
		usable := !l.cut && a.up && b.up
		if !usable || l.connected || !w.mayConnect(a, b) {
			return
		}
		l.connected = true
		for _, pair := range [][2]*Node{{a, b}, {b, a}} {
			n, peer := pair[0], pair[1]
			n.input(func() {
				if n.chat != nil {
					n.chat.Links().Connected(n.clock(), peer.ID)
				}
			})
			delete(n.beats, peer.ID)
			w.beat(n, peer, l.epoch)
			w.At(150, func() { n.measure(peer) })
		}
	})
}

// beat sends a beat from one node to another, again and again while they are connected:
// as often as either of them wants, and one at once when it says something new.
func (w *World) beat(from, to *Node, during int) {
	l := from.links[to.ID]
	if !from.up || !l.connected || l.epoch != during {
		return
	}
	w.At(w.Net.Beat, func() { w.beat(from, to, during) })
	if from.paused {
		return
	}
	next := beat{at: w.now, interval: max(w.Net.Beat, min(from.beatInterval(to), to.beatInterval(from)))}
	var hosting *wire.Hosting
	sharesHost := func() bool { return !w.realBeats || from.knows(to) || from.knew(to) }
	if from.chat != nil && sharesHost() {
		hosting = from.chat.Links().Beat()
		next.line, next.term, next.host = hosting.GetLine(), hosting.GetTerm(), wire.Device(hosting.GetHost())
	}
	rare := next.interval > wire.SlowBeat
	if rare {
		next.head = hosting.GetHead().GetIndex()
	}
	last := from.beats[to.ID]
	if same := next; w.now < last.at+next.interval {
		same.at = last.at
		if same == last {
			return
		}
	}
	if rare && l.cut {
		return // the stream holds it back
	}
	from.beats[to.ID] = next
	if !rare && (l.cut || w.Rand.Float64() < w.Net.Loss) {
		return
	}
	w.beaten++
	w.At(l.delay+w.jitter(), func() {
		to.input(func() {
			if to.chat != nil && l.connected {
				to.chat.Links().HandleBeat(to.clock(), from.ID, uint32(next.interval), hosting)
			}
		})
	})
}

func (w *World) jitter() int64 {
	if w.Net.Jitter == 0 {
		return 0
	}
	return w.Rand.Int64N(w.Net.Jitter)
}

// key makes the i-th device's key from the seed.
func key(seed uint64, i int) ed25519.PrivateKey {
	var raw [32]byte
	binary.BigEndian.PutUint64(raw[:], seed)
	binary.BigEndian.PutUint64(raw[8:], uint64(i)+1)
	sum := demes.Sum(raw[:])
	return ed25519.NewKeyFromSeed(sum[:])
}
