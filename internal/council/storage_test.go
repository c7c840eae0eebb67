package council

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestSlowAndNewVotersContinueFromASnapshot(t *testing.T) {
	longtest.Only(t)
	w := settled(t, 1, 4, 3)
	w.run(2000)
	w.node(3).crash(true)
	for i := range 60 {
		host := w.host()
		host.input(func() {
			batch := make([][]byte, 120)
			for k := range batch {
				batch[k] = fmt.Appendf(nil, "%d.%d", i, k)
			}
			if err := host.group.Propose(batch...); err != nil {
				t.Fatal(err)
			}
		})
		w.run(300)
	}
	host := w.host()
	if kept := len(host.group.replica.log.entries); kept > KeepEntries+compactStep*2 {
		t.Errorf("%d entries are kept in memory, at most %d", kept, KeepEntries)
	}
	if on := len(host.disk.saved.Entries); on < keepOnDisk || on >= 2*keepOnDisk {
		t.Errorf("%d entries on the disk, want %d or up to twice as many", on, keepOnDisk)
	}
	w.node(3).restart()
	w.wants(1, 2, 3, 4) // 4 begins with an empty log
	whole := func() bool {
		return !slices.ContainsFunc(w.nodes, func(x *node) bool {
			return len(x.disk.texts()) != 7200 || x.group.Applied() < 7200 || len(x.group.Voters()) != 4
		})
	}
	if !w.runUntil(15_000, whole) {
		for _, x := range w.nodes {
			t.Logf("%d holds %d of 7200, applied %d", x.n, len(x.disk.history), x.group.Applied())
		}
		t.Fatalf("not everybody caught up")
	}
	if w.snapshots < 2 {
		t.Errorf("%d snapshots were needed: the test proves nothing", w.snapshots)
	}
	for _, x := range w.nodes[1:] {
		if !slices.EqualFunc(x.disk.history, w.nodes[0].disk.history, func(a, b Entry) bool { return a.Index == b.Index && string(a.Data) == string(b.Data) }) {
			t.Errorf("%d has another order", x.n)
		}
	}
}

// TestNoSnapshotOfTheCouncilBefore: a new voter would ignore a snapshot that does not
// name it, so there is none until the chat has given a new checkpoint.
func TestNoSnapshotOfTheCouncilBefore(t *testing.T) {
	w := settled(t, 1, 4, 3)
	host := w.host()
	if _, err := host.group.replica.log.Snapshot(); err != nil {
		t.Fatalf("no snapshot in a settled council: %v", err)
	}
	host.lazy = true // its chat gives no checkpoints
	w.reconfigure(t, 1, 2, 4)
	if snap, err := host.group.replica.log.Snapshot(); err == nil {
		t.Errorf("a snapshot for %v", snap.GetMetadata().GetConfState())
	}
	host.group.SetCheckpoint(host.group.Applied(), []byte("head"))
	snap, err := host.group.replica.log.Snapshot()
	if err != nil || !slices.Contains(snap.GetMetadata().GetConfState().GetVoters(), id(4)) {
		t.Errorf("after a checkpoint: %v, %v", snap, err)
	}
}

func TestALostSnapshotIsSentAgain(t *testing.T) {
	w := settled(t, 2, 3, 3)
	w.node(3).crash(true)
	for i := range 50 {
		host := w.host()
		batch := make([][]byte, 120)
		for k := range batch {
			batch[k] = fmt.Appendf(nil, "%d.%d", i, k)
		}
		host.input(func() { _ = host.group.Propose(batch...) })
		w.run(300)
	}
	w.loss, w.reorder = 0.6, true
	w.node(3).restart()
	if !w.runUntil(120_000, func() bool { return w.node(3).group.Applied() > 6000 }) {
		t.Errorf("3 has applied %d of 6000 after two minutes of 60 %% loss", w.node(3).group.Applied())
	}
}

func TestAQuietCouncilCostsNothing(t *testing.T) {
	w := settled(t, 1, 3, 3)
	if err := w.propose("x"); err != nil {
		t.Fatal(err)
	}
	w.run(5000)
	host := w.host()
	if !host.group.Quiet() || !host.group.hosting.quiet {
		t.Fatal("the host still ticks, 5 s after the last entry")
	}
	before, sent, term := len(w.trace), w.raftSent, host.group.Term()
	w.run(600_000)
	if w.raftSent != sent || len(w.trace) != before || host.group.Term() != term {
		t.Errorf("a quiet council sent %d messages in ten minutes: %v", w.raftSent-sent, w.trace[before:])
	}
	if err := w.propose("y"); err != nil || !w.agree("x", "y") {
		t.Errorf("a quiet host does not wake: %v", err)
	}
	w.run(5000)
	w.node(2).crash(false)
	w.node(3).crash(false)
	if !w.runUntil(4000, func() bool { return !host.group.IsHost() }) {
		t.Error("a quiet host does not notice that its council is gone")
	}
}

// quietCouncil returns a council of three on fast links, whose host is quiet.
func quietCouncil(t *testing.T) *world {
	w := settled(t, 1, 3, 3)
	w.latency = func(int, int) int64 { return 10 }
	w.run(5000)
	return w
}

func TestOneEntryNeedsNoHeartbeats(t *testing.T) {
	w := quietCouncil(t)
	sent := w.raftSent
	if err := w.propose("x"); err != nil || !w.agree("x") {
		t.Fatalf("x does not settle: %v", err)
	}
	w.run(5000)
	if got := w.raftSent - sent; got != 6 {
		t.Errorf("%d messages, want an append, its answer and the commit for each of two voters", got)
	}
}

func TestAVoterAsksForACommitThatItMissed(t *testing.T) {
	w := quietCouncil(t)
	host, voter := w.host().group, w.node(3).group
	last := voter.LastIndex()
	if err := w.propose("x"); err != nil || !w.runUntil(1000, func() bool { return voter.LastIndex() > last }) {
		t.Fatalf("3 does not get x: %v", err)
	}
	w.cut[[2]int{1, 3}] = true
	if !w.runUntil(1000, host.Quiet) || voter.Commit() > last {
		t.Fatalf("the host is not quiet, or 3 has not missed the commit\n%v", w.trace)
	}
	w.cut[[2]int{1, 3}] = false
	if !w.runUntil(1000, func() bool { return voter.Commit() > last }) {
		t.Error("3 never learns that x is committed")
	}
	if len(w.trace) > 0 {
		t.Errorf("somebody suspected the host: %v", w.trace)
	}
}

// withoutOne returns a council of three whose host is quiet, while voter 3 is offline and lacks an entry.
func withoutOne(t *testing.T) (w *world, host *node) {
	w = settled(t, 1, 3, 3)
	w.node(3).crash(true)
	if err := w.propose("x"); err != nil {
		t.Fatal(err)
	}
	w.run(5000)
	if !w.host().group.Quiet() {
		t.Fatal("the host still ticks for a voter that is offline")
	}
	return w, w.host()
}

func TestAQuietHostWakesForAVoterThatReturns(t *testing.T) {
	w, host := withoutOne(t)
	host.group.Connected(w.clock(), testDevice(3))
	if host.group.Quiet() {
		t.Error("not when it connects")
	}

	w, host = withoutOne(t)
	delete(host.group.peers.byID, id(3)) // as after a restart
	host.group.HandleHeartbeat(w.clock(), testDevice(3), 100)
	if host.group.Quiet() {
		t.Error("not when it is heard for the first time")
	}
}

func TestAHostWithoutAMajorityDoesNotFallQuiet(t *testing.T) {
	w, host := withoutOne(t)
	if err := w.propose("y"); err != nil || !w.agree("x", "y") {
		t.Fatalf("two of three do not agree: %v", err)
	}
	w.node(2).crash(true) // it has answered since Raft last counted
	if !w.runUntil(4000, func() bool { return !host.group.IsHost() }) {
		t.Error("it still hosts")
	}
}

func TestAnInactiveGroupTakesNoPart(t *testing.T) {
	w := newWorld(t, 1, 3)
	g, err := New(w.node(1).config(), nil)
	if err != nil {
		t.Fatal(err)
	}
	g.Tick(demes.Now{Mono: 10_000})
	g.Campaign(demes.Now{Mono: 10_000})
	if err := g.Step(demes.Now{Mono: 10_000}, testDevice(2), nil); !errors.Is(err, ErrInactive) {
		t.Errorf("Step before Activate: %v", err)
	}
	if r, ok := g.Ready(); !ok || len(r.Messages) > 0 || r.Hard == nil || r.Config == nil || g.Deadline() != 0 {
		t.Errorf("a fresh group has its first state to save and nothing to say: %+v", r)
	}
}

func TestAFrozenGroupIsSilent(t *testing.T) {
	w := settled(t, 1, 3, 3)
	host := w.host()
	_ = host.group.Propose([]byte("too late"))
	host.group.Freeze()
	if _, ok := host.group.Ready(); ok || host.group.IsHost() || host.group.Deadline() != 0 {
		t.Error("a frozen group still does something")
	}
	if err := host.group.Propose([]byte("x")); !errors.Is(err, ErrFrozen) {
		t.Errorf("Propose: %v", err)
	}
	if err := host.group.Step(w.clock(), testDevice(2), nil); !errors.Is(err, ErrFrozen) {
		t.Errorf("Step: %v", err)
	}
}

func TestProposalsAreBounded(t *testing.T) {
	w := settled(t, 1, 3, 3)
	w.isolate(1, true)
	host := w.node(1)
	var err error
	for i := 0; err == nil && i < 100; i++ {
		err = host.group.Propose(make([]byte, 256<<10))
	}
	if !errors.Is(err, ErrBusy) {
		t.Errorf("a host without a council takes entries without end: %v", err)
	}
	if err := host.group.Propose(make([]byte, MaxEntry+1)); err == nil {
		t.Error("an entry beyond MaxEntry was taken")
	}
	if err := w.node(2).group.Propose([]byte("x")); !errors.Is(err, ErrNotHost) {
		t.Errorf("a follower's proposal: %v", err)
	}
}

func TestSavedStateIsChecked(t *testing.T) {
	w := settled(t, 1, 3, 3)
	_ = w.propose("x")
	w.run(1000)
	good := *w.node(2).disk.saved
	for name, spoil := range map[string]func(s *Saved){
		"a gap":               func(s *Saved) { s.Entries = s.Entries[1:] },
		"a short log":         func(s *Saved) { s.Entries = nil },
		"applied beyond":      func(s *Saved) { s.Applied = 1 << 40 },
		"an impossible voter": func(s *Saved) { s.Config = []byte{8, 0} },
		"no council":          func(s *Saved) { s.Config = nil },
		"garbage for a term":  func(s *Saved) { s.Hard = []byte{0xFF} },
		"applied before that": func(s *Saved) { s.Compacted = Entry{Index: 3, Term: 2}; s.Entries = s.Entries[2:]; s.Applied = 2 },
	} {
		bad := good
		bad.Entries = slices.Clone(good.Entries)
		spoil(&bad)
		if _, err := New(w.node(2).config(), &bad); err == nil {
			t.Errorf("%s: started", name)
		}
	}
}
