package sim

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/mls"
)

// seeds is how many worlds TestSeeds runs with DEMES_LONG; DEMES_SEEDS overrides it,
// and DEMES_SEED runs a single one with its trace.
const seeds = 100

// quickSeeds is how many of fewSeeds run without DEMES_LONG.
const quickSeeds = 6

// fewSeeds are the chosen worlds.
var fewSeeds = []uint64{
	1, 27, 38, 39, 50, 79, 80, 89, 96, // when they were chosen, they reached every state of sometimes
	63,         // a voter is removed while another is lost, and the only other member has just connected
	801,        // a lying host leaves a member with a log that nothing fits onto
	1094,       // the old council loses its majority in the middle of a change
	1305,       // the only voter does not know the only other member
	1528, 1698, // only one member convicts a host
	1659, // the only voter cannot elect itself
	3759, // the device that is asked to continue believes that its council is there
}

func TestSeeds(t *testing.T) {
	if one := os.Getenv("DEMES_SEED"); one != "" {
		seed, err := strconv.ParseUint(one, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		trace := &strings.Builder{}
		cryptotest.SetGlobalRandom(t, seed)
		err = chaos(seed, Net{}, trace, nil)
		t.Log("\n" + trace.String())
		judge(t, err)
		return
	}
	n := 0
	if long {
		n = seeds
	}
	if more := os.Getenv("DEMES_SEEDS"); more != "" {
		n, _ = strconv.Atoi(more)
	}
	run := fewSeeds[:quickSeeds]
	if n > 0 {
		run = slices.Clone(fewSeeds)
		for seed := range uint64(n) {
			run = append(run, seed)
		}
		slices.Sort(run)
		run = slices.Compact(run)
	}
	seen, ended := map[string]int{}, 0
	for _, seed := range run {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, seed)
			err := chaos(seed, Net{}, nil, seen)
			if errors.Is(err, errKeysGone) {
				ended++
			}
			judge(t, err)
		})
	}
	t.Logf("%6d  of %d worlds ended early: %v", ended, len(run), errKeysGone)
	if most := 1 + len(run)/worldsPerLostKeys; ended > most {
		t.Errorf("all members lost their keys in %d of %d worlds, want at most %d", ended, len(run), most)
	}
	for _, what := range rarely {
		t.Logf("%6d  %s", seen[what], what)
	}
	for _, what := range sometimes {
		t.Logf("%6d  %s", seen[what], what)
		if seen[what] == 0 && n >= seeds {
			t.Errorf("never reached: %s", what)
		}
	}
}

// worldsPerLostKeys bounds how many worlds may end with errKeysGone. The faults spare the keys of
// one member, so it takes a coincidence. More of them mean that the chat itself loses keys.
const worldsPerLostKeys = 50

// judge ends the test of a world. One in which all lost their keys has not been through the last checks.
func judge(t *testing.T, err error) {
	t.Helper()
	if errors.Is(err, errKeysGone) {
		t.Skipf("the world ended before its last checks: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestOneSeedReproducesEverything(t *testing.T) {
	var traces [2]strings.Builder
	for i := range traces {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, 5)
			if err := chaos(5, Net{}, &traces[i], nil); err != nil {
				t.Fatal(err)
			}
		})
	}
	if traces[0].String() != traces[1].String() {
		t.Fatal("the same seed gave two different traces")
	}
}

// errKeysGone ends a world whose faults have hit the keys of every member. Such a chat is over
// (docs/security.md).
var errKeysGone = errors.New("no member has the keys any more")

// chaos lets a group chat under faults drawn from the seed, then stops the
// faults and asks for everything to be settled everywhere within 30 s (L2). In a
// part of the seeds some devices are lost on the way, and do not come back or come
// late. What it reaches is counted in seen.
func chaos(seed uint64, bugs Net, trace *strings.Builder, seen map[string]int) error {
	sizes := []int{2, 3, 3, 4, 5, 5, 6, 7}
	r := New(seed, 0, Net{}).Rand
	n := sizes[r.IntN(len(sizes))]
	net := bugs
	net.DelayMin, net.DelayMax, net.Jitter, net.Fsync, net.LostWrite = 1, 1+r.Int64N(80), 1+r.Int64N(20), 1+r.Int64N(12), 0.5
	if seed%10 == 9 {
		net.Suite = mls.XWing
	}
	w := New(seed, n, net)
	w.Trace, w.relinks = trace, true
	if err := w.GoLive(); err != nil {
		return err
	}
	secret := []byte("sixteen bytes !!")
	if err := w.Invite(0, secret); err != nil {
		return err
	}
	w.Run(1_000 + r.Int64N(10_000))
	late := w.addLate(r.IntN(3))
	if r.IntN(2) == 0 {
		w.Net.Loss = 0.3 * r.Float64()
	}
	if r.IntN(3) == 0 {
		w.Net.Duplicate = 0.5 * r.Float64()
	}
	if r.IntN(3) == 0 {
		w.Net.Reorder = 0.3 * r.Float64()
	}
	rare, folds := w.drawRare(seen), map[*Node]*ledger.State{}
	steps, loseAt := 40+r.IntN(60), -1
	if r.IntN(5) < 2 {
		loseAt = r.IntN(steps)
	}
	copies := w.drawBackups(rare.mark)
	if loseAt >= 0 {
		copies.odds = 0 // what is lost for good must not be on a copy's disk alone
	} else if copies.odds == 0 { // who lies to an old copy can make it sign
		w.drawLiar(rare.mark)
	}
	timers := drawTimers(seed)
	for step := range steps {
		timers.happen(w, step, rare)
		if step == loseAt {
			w.lose(1+r.IntN(n-1), rare)
		}
		if err := w.misfortune(r.IntN(24), r.IntN(n)); err != nil {
			return err
		}
		if err := rare.happen(w, step); err != nil {
			return err
		}
		if err := copies.happen(w); err != nil {
			return err
		}
		rare.look(w, folds)
		if step%15 == 5 && len(late) > 0 {
			w.JoinBy(late[0].index, r.IntN(n), secret)
			late = late[1:]
			rare.mark("a late member")
		}
		for range r.IntN(4) {
			node := w.Nodes[r.IntN(n)]
			if node.up && node.chat != nil {
				_ = node.Say(fmt.Sprint("step ", step))
			}
		}
		w.Run(r.Int64N(2_000))
		w.pester(secret)
	}
	for range late { // who did not get its turn joins now
		w.JoinBy(late[0].index, 0, secret)
		late = late[1:]
	}
	w.watch, w.kept, w.tamper = nil, nil, nil // no more crashes and lies
	if err := w.recover(); err != nil {
		return err
	}
	if len(w.lost) > 0 {
		if err := w.letIn(); err != nil {
			return err
		}
		if err := w.returnLate(r.IntN(3), rare); err != nil {
			return err
		}
	}
	return w.fallSilent()
}

// fallSilent demands that a chat comes to rest, whatever has happened to it: within ten minutes, there are
// two in which nobody sends a frame. That does not hold while a device is left behind in another line.
func (w *World) fallSilent() error {
	line := w.furthest().chat.State.Head.Line
	apart := func(n *Node) bool { return n.up && n.chat != nil && !n.chat.Gone() && n.chat.State.Head.Line != line }
	if slices.ContainsFunc(w.Nodes, apart) {
		return nil
	}
	const rest, most = 2 * 60_000, 10 * 60_000
	lastAt, end, sent := w.now, w.now+most, map[string]int{}
	w.watch = func(n *Node, f session.Outgoing) {
		if lastAt = w.now; w.now > end-rest {
			_, kind, _ := strings.Cut(fmt.Sprintf("%T", f.Frame.GetKind()), "_")
			sent[n.Name+"→"+w.node(f.To).Name+" "+kind]++
		}
	}
	for ; w.now < lastAt+rest; w.Run(10_000) {
		if w.now > end {
			return fmt.Errorf("seed %d: the chat never rests: %v\n%s", w.Seed, sent, w.Describe())
		}
		keepKeys(w)
	}
	return w.Err()
}

// lose takes so many devices away for good, but never the last that has the keys.
func (w *World) lose(n int, r *rare) {
	var council []demes.DeviceID
	if far := w.furthest(); far != nil {
		council = far.chat.State.Council
	}
	for _, i := range w.Rand.Perm(len(w.Nodes))[:n] {
		if node := w.Nodes[i]; w.keysWithout(node) {
			w.trace(node, "is lost", "")
			node.Crash()
			w.lost[node] = true
		}
	}
	gone := 0
	for _, d := range council {
		if w.lost[w.node(d)] {
			gone++
		}
	}
	if 2*gone > len(council) {
		r.mark("a majority lost for good")
	}
}

// letIn demands that whoever is left can write, settle and let somebody in within a
// minute.
func (w *World) letIn() error {
	members := w.members()
	by, secret := members[w.Rand.IntN(len(members))], fmt.Append(nil, "sixteen bytes ", len(w.Nodes))
	_ = by.Say("I go on")
	if err := w.Invite(by.index, secret); err != nil {
		return err
	}
	late := w.addLate(1)[0]
	w.JoinBy(late.index, by.index, secret)
	if !w.Until(60_000, func() bool { w.giveUpLost(); return late.chat != nil && w.Settled() }) {
		return fmt.Errorf("seed %d: nobody can come in, or what was said is not settled, a minute after others were lost: %w\n%s", w.Seed, w.Err(), w.Describe())
	}
	return w.Final()
}

// giveUpLost acts for users whose page offers to continue without devices that are all lost. A council can lose
// its majority after they first said so: when a voter is removed whom nobody can replace.
func (w *World) giveUpLost() {
	for _, n := range w.members() {
		if _, hosted := n.chat.CurrentHost(); hosted || n.writing != nil || n.chat.Recovery.Requested {
			continue
		}
		offered := n.chat.View().CanContinue
		if len(offered) > 0 && !slices.ContainsFunc(offered, func(p demes.Peer) bool {
			d, _ := demes.ParseDeviceID(p.Device)
			return !w.lost[w.node(d)]
		}) {
			n.goOn()
		}
	}
}

// returnLate brings the lost ones back: none, one by one, or all together.
func (w *World) returnLate(how int, r *rare) error {
	for _, node := range w.Nodes {
		if how == 0 || !w.lost[node] {
			continue
		}
		delete(w.lost, node)
		if how == 2 && len(w.lost) > 0 {
			continue // Start of all below
		}
		r.mark("the lost came back")
		if err := w.recover(); err != nil {
			return fmt.Errorf("after the lost came back: %w", err)
		}
	}
	for _, node := range w.Up() {
		if w.furthest().left(node) {
			r.mark("let in only where nobody stayed")
		}
	}
	return nil
}

// keyless reports whether a member has not the keys of its log.
func (w *World) keyless() bool {
	return slices.ContainsFunc(w.members(), func(n *Node) bool { return n.chat.View().Keys.State != demes.KeysGood })
}

// recover ends all faults and waits for the group to be whole again.
func (w *World) recover() error {
	w.Net.Loss, w.Net.Duplicate, w.Net.Reorder = 0, 0, 0
	w.Partition()
	for _, node := range w.Nodes {
		node.Resume()
		if err := node.Start(); err != nil {
			return err
		}
	}
	if w.Run(5_000); len(w.lost) > 0 {
		for _, n := range w.Up() {
			n.goOn() // who has a host does not
		}
	}
	keylessAt := int64(0)
	whole := func() bool {
		if w.keyless() {
			keylessAt = w.now
		}
		w.acceptOffers()
		w.readmit()
		return w.Settled() && w.entered()
	}
	most := int64(30_000)
	if len(w.lost) > 0 {
		most = 60_000 // somebody has to continue without them first (L5)
	}
	if !w.Until(most, whole) && w.Err() == nil && w.now-keylessAt < 5_000 { // new keys may have come just now
		// Who lost its keys twice waits before it comes back again, by a log time that
		// may be of a clock that ran ahead.
		for _, node := range w.Nodes {
			node.skew = 0
		}
		w.skip(max(w.members()[0].chat.State.LogMs-w.now-epoch, 0))
		w.Until(ledger.RejoinGap+2*keys.RejoinMost, whole)
	}
	if !whole() {
		if w.Err() != nil {
			return w.Err()
		}
		if w.keysFail && !slices.ContainsFunc(w.members(), func(n *Node) bool { return n.chat.Keys.Current() }) {
			return errKeysGone
		}
		return fmt.Errorf("seed %d, %d nodes: not settled %d s after the last fault\n%s", w.Seed, len(w.Nodes), most/1000, w.Describe())
	}
	for _, n := range w.members() {
		w.check.spent(n)
	}
	return w.Final()
}

// acceptOffers acts for users whose devices have heard from no member since they started. They continue
// without all others as soon as the page offers it.
func (w *World) acceptOffers() {
	for _, n := range w.members() {
		if len(w.lost) == 0 || n.chat.Checked || n.writing != nil {
			continue
		}
		without := slices.DeleteFunc(demes.SortedDevices(n.chat.State.Members), func(d demes.DeviceID) bool { return d == n.ID })
		if len(n.chat.View().CanContinue) == len(without) {
			w.trace(n, "goes on", "as offered")
			n.input(func() { _ = n.chat.Recovery.Continue(n.clock(), without) })
		}
	}
}

// readmit lets members in again who were added in a part of the log that the others lack. They use
// a new invite, because the problem in their view says so, or because the host does not know them.
func (w *World) readmit() {
	for _, n := range w.members() {
		host := slices.IndexFunc(w.members(), func(m *Node) bool { return m.chat.Raft.IsHost() && m.chat.State.Members[n.ID] == nil })
		if n.writing != nil || !n.chat.Recovery.LeftBehind() && (host < 0 || !n.chat.Recovery.IsAlone()) {
			continue
		}
		door := 0
		if host >= 0 {
			door = w.members()[host].index
		}
		w.enterAgain(n, door, []byte("sixteen bytes !!"))
	}
}

// enterAgain has a member that has never left ask to be let in by a link.
func (w *World) enterAgain(n *Node, door int, secret []byte) {
	w.trace(n, "asks again", "to be let in")
	n.before, n.chat, n.timer, n.stayed = nil, nil, 0, true
	n.life++
	delete(w.check.heads, n) // it may come in again below what it had settled
	delete(w.check.named, n)
	w.JoinBy(n.index, door, secret)
}

// misfortune is one fault, or its end.
func (w *World) misfortune(what, who int) error {
	n := w.Nodes[who]
	switch what {
	case 0, 1:
		n.Crash()
	case 2, 3, 4, 5:
		return n.Start()
	case 6:
		n.Pause()
	case 7, 8:
		n.Resume()
	case 9:
		w.Partition(who)
	case 10:
		w.Partition(who, (who+1)%len(w.Nodes))
	case 11, 12:
		w.Partition()
	case 13:
		if host := w.Host(); host != nil {
			host.Crash()
		}
	case 14:
		other := w.Nodes[(who+1)%len(w.Nodes)]
		if other != n {
			w.cut(n, other, true)
		}
	case 15:
		for _, node := range w.Nodes {
			node.Crash()
		}
	case 16, 17:
		if host := w.Host(); host != nil && n.up {
			host.input(func() { _ = host.chat.Hosting.Handover(host.clock(), &n.ID) })
		}
	case 19:
		n.goOn()
	case 18:
		if n.up && n.chat != nil && who != 0 && w.leavers < len(w.Nodes)/3 && w.keysWithout(n) {
			w.leavers++
			n.input(func() { _ = n.chat.Leave(n.clock()) })
		}
	}
	return nil
}
