package sim

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/mls"
)

// seeds is how many worlds TestSeeds runs with DEMES_LONG; DEMES_SEEDS overrides it,
// and DEMES_SEED runs a single one with its trace. DEMES_MAIL_ONLY leaves out those without a mailbox.
const seeds = 100

// quickSeeds is how many of fewSeeds run without DEMES_LONG.
const quickSeeds = 1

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

	100174, 101061, 102482, // a voter is out, and another one is lost
	102261, // somebody edits a message that their device cannot read
	102789, // a device starts long after a message has expired
	930116, // a device that was told a false order enters again behind a gap
	99,     // a device enters again with events that build on one which it gets only later

	83,      // sparse: a restricted message has settled, and its author does not know that yet
	143,     // sparse: members in different lines meet, and neither has a host
	4800035, // sparse: a removed voter is still connected
	4600073, // sparse: a pinned message goes with its author
	6000020, // mail: a silenced voter restarts, and is sent one of its own unsettled events
	6000116, // mail: two voters with an outdated configuration count rounds
	6000332, // mail: only one voter has read the last letter of a candidate that stays away
	7200062, // mail: a member who does not know of its removal is elected, and its host record is ignored
	7300634, // mail: a voter does not know the leader as a voter
	1310198, // mail: a voter with an outdated configuration begins a term by mail after each election over links
	1310205, // a power cut takes a settled message from one member, and all others who have it are lost
	1310249, // sparse: a pinned message cannot be read yet, and follows its author's removal

	970215, 1320406, // only a newcomer is left, and a member who has missed its addition
	1400143, // a removed person is invited back with a new device, in a line that is given up
	1410020, // mail: a pin is decrypted after its unpin, in one turn
	1410171, // a lying host withholds a commit from one member, who then settles messages of its epoch
	1500116, // mail: a candidate needs a voter that has missed its addition to the council
	1500386, // mail: a change of the voters elects a host whom the newest record does not name
	1520012, // mail: a device is told of its removal while its messages wait
	1530163, // the only voter has lost the secrets of its pending commit
	1540104, // a device with two gaps in its log enters a line that began before both
	1570154, // mail: a voter does not trust the host yet, and needs its settled events
	1580073, // a member crashes while it stores an invite
	1590142, // a member has left, and knows none of those who continue
	1600166, // mail: the nominee does not know its nominators as voters
	1610216, // mail: the same, and the others have voted for a member who is being removed
	1610488, // a move rolls back the addition of the only members that could supply the log
	7100888, // mail: a member without a vote waits for a former voter
}

// denseSeeds were chosen before there were sparse worlds, and keep theirs.
var denseSeeds = []uint64{38, 50, 80, 89, 1094, 102482, 930116}

// worldOf returns the kind of world that a seed has. Every third one is sparse, and half of those have a mailbox.
func worldOf(seed uint64) func(seed uint64, bugs Net, trace *strings.Builder, seen map[string]int) error {
	if seed%3 == 2 && !slices.Contains(denseSeeds, seed) {
		if seed%2 == 0 {
			return mailWorld
		}
		return sparseWorld
	}
	return chaos
}

func TestSeeds(t *testing.T) {
	if one := os.Getenv("DEMES_SEED"); one != "" {
		seed, err := strconv.ParseUint(one, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		trace := &strings.Builder{}
		cryptotest.SetGlobalRandom(t, seed)
		err = worldOf(seed)(seed, Net{}, trace, nil)
		t.Log("\n" + trace.String())
		if err != nil {
			t.Fatal(err)
		}
		return
	}
	run, all := fewSeeds[:quickSeeds], cmp.Or(os.Getenv("DEMES_SEEDS"), map[bool]string{true: fmt.Sprint(seeds)}[long])
	if all != "" {
		run = seedsIn(t, all)
	}
	if os.Getenv("DEMES_MAIL_ONLY") != "" {
		run = slices.DeleteFunc(run, func(seed uint64) bool { return seed%6 != 2 })
	}
	seen := map[string]int{}
	for _, seed := range run {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, seed)
			if err := worldOf(seed)(seed, Net{}, nil, seen); err != nil {
				t.Fatal(err)
			}
		})
	}
	for _, what := range slices.Sorted(maps.Keys(seen)) {
		t.Logf("%6d  %s", seen[what], what)
	}
	for _, what := range sometimes {
		if seen[what] == 0 && len(run) >= seeds && os.Getenv("DEMES_MAIL_ONLY") == "" {
			t.Errorf("never reached: %s", what)
		}
	}
}

// seedsIn reads "FROM-TO", or a number of seeds from 0 on. With the latter come fewSeeds.
func seedsIn(t *testing.T, text string) (run []uint64) {
	var from, to uint64
	if _, err := fmt.Sscanf(text, "%d-%d", &from, &to); err != nil {
		from, to, run = 0, from-1, slices.Clone(fewSeeds)
		if to+1 == 0 {
			t.Fatalf("DEMES_SEEDS=%s is neither a number of seeds nor FROM-TO", text)
		}
	}
	for seed := from; seed <= to; seed++ {
		run = append(run, seed)
	}
	slices.Sort(run)
	return slices.Compact(run)
}

func TestOneSeedReproducesEverything(t *testing.T) {
	longtest.Only(t)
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

// chaos lets a group chat under faults drawn from the seed, then stops the
// faults and has the judge watch it come together (L8). In a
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
	w.realBeats = true
	if seed/10%2 == 1 {
		w.keepStrangersApart()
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
	timers, sleep := drawTimers(seed), drawSleep(seed)
	for step := range steps {
		timers.happen(w, step, rare)
		sleep.happen(w, step, rare)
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
		w.retryAsRemoved(secret)
	}
	for range late { // who did not get its turn joins now
		w.JoinBy(late[0].index, 0, secret)
		late = late[1:]
	}
	w.watch, w.onDurable, w.tamper = nil, nil, nil // no more crashes and lies
	if err := w.recover(rare.mark); err != nil {
		return err
	}
	if len(w.lost) > 0 {
		if err := w.letIn(rare.mark); err != nil {
			return err
		}
		if err := w.returnLate(r.IntN(3), rare); err != nil {
			return err
		}
	}
	if err := w.awaitSeats(); err != nil {
		return err
	}
	return w.fallSilent()
}

// lose takes so many devices away for good, but never the last member.
func (w *World) lose(n int, r *rare) {
	var council []demes.DeviceID
	if far := w.furthest(); far != nil {
		council = far.chat.Facts().State().Council
	}
	for _, i := range w.Rand.Perm(len(w.Nodes))[:n] {
		if node := w.Nodes[i]; w.othersStay(node) {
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
		if err := w.recover(r.mark); err != nil {
			return fmt.Errorf("after the lost came back: %w", err)
		}
	}
	return nil
}

// keyless reports whether a member has not the keys of its log.
func (w *World) keyless() bool {
	return slices.ContainsFunc(w.members(), func(n *Node) bool { return n.chat.View().Keys.State != demes.KeysGood })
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
			host.input(func() { _ = host.chat.At(host.clock()).Hosting().Handover(&n.ID) })
		}
	case 19:
		n.continueWithoutLost()
	case 18:
		if n.up && n.chat != nil && who != 0 && w.leavers < len(w.Nodes)/3 && w.othersStay(n) {
			w.leavers++
			n.input(func() { _ = n.chat.Leave(n.clock()) })
		}
	}
	return nil
}
