package sim

import (
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/planted"
)

// backups are disks that were copied in a seed's world, to be started by mistake.
type backups struct {
	rand  *rand.Rand // of their own, so that other worlds stay as they are
	odds  float64    // per step
	disks map[*Node]*journaltest.Disk
	seen  func(what string)
}

// drawBackups has old copies run in one of four worlds, and in all that have the bug
// which they are to find.
func (w *World) drawBackups(seen func(string)) *backups {
	b := &backups{rand: rand.New(rand.NewPCG(w.Seed, 2)), disks: map[*Node]*journaltest.Disk{}, seen: seen}
	if b.rand.IntN(4) == 0 || w.Net.Planted.Has(planted.Unasked) {
		b.odds = 0.1 + 0.2*b.rand.Float64()
		for _, n := range w.Nodes {
			b.disks[n] = n.disk.Clone()
		}
	}
	return b
}

// happen copies a disk, or starts the copy of one that has been written to since.
func (b *backups) happen(w *World) error {
	if b.rand.Float64() >= b.odds {
		return nil
	}
	n := w.Nodes[b.rand.IntN(len(w.Nodes))]
	if !n.up || n.chat == nil || n.isOut() {
		return nil
	}
	old := b.disks[n]
	if old != nil && !w.allKnowMore(n, old) {
		return nil
	}
	b.disks[n] = n.disk.Clone()
	if old == nil || old.Chat.IsZero() || w.lacking() {
		return nil
	}
	b.seen("an old copy")
	return b.run(w, n, old)
}

// lacking reports whether somebody waits to be shown contents: an old copy says that
// it has none of its own, and is believed.
func (w *World) lacking() bool {
	return w.keyless() || slices.ContainsFunc(w.members(), func(n *Node) bool { return w.check.unread(n) != "" })
}

// allKnowMore reports whether every other device knows of something that a node wrote
// after a copy of its disk was made. Whoever is asked first then tells the copy. Who
// has no chat yet knows nothing, and could be let in by the copy.
func (w *World) allKnowMore(n *Node, old *journaltest.Disk) bool {
	next := demes.EventID{Device: n.ID, Seq: 1}
	for _, e := range old.Events() {
		if e.ID.Device == n.ID {
			next.Seq = max(next.Seq, e.ID.Seq+1)
		}
	}
	for _, other := range w.Nodes {
		if other == n || other.disk.Has(next) {
			continue
		}
		if other.chat == nil || other.chat.Facts().State().Members[n.ID] == nil || other.chat.Facts().State().Members[n.ID].LastSeq < next.Seq {
			return false
		}
	}
	return true
}

// run starts an old copy for a while, whose user writes. Then the right disk is
// back, and nothing has happened to it.
func (b *backups) run(w *World, n *Node, old *journaltest.Disk) error {
	n.Crash()
	right, own := n.disk, maps.Clone(w.check.own[n])
	n.restore(old)
	for range 1 + b.rand.IntN(2) {
		if err := n.Start(); err != nil {
			return err
		}
		for range 1 + b.rand.IntN(4) {
			w.Run(b.rand.Int64N(1_500))
			if n.up {
				_ = n.Say("from an old copy")
			}
		}
		n.Crash()
	}
	n.restore(right)
	w.check.own[n] = own
	return n.Start()
}
