package sim

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/wire"
)

// syncedDisk is what a power cut leaves of a node's disk: everything up to the last sync, and
// perhaps some of the batches after it, in their order.
type syncedDisk struct {
	disk    *journaltest.Disk
	relaxed []*journal.Batch // written since the last sync
}

// write follows a batch that was written to the node's disk.
func (p *syncedDisk) write(b *journal.Batch) error {
	p.relaxed = append(p.relaxed, b)
	if b.Relaxed {
		return nil
	}
	return p.sync(len(p.relaxed))
}

// sync makes the oldest relaxed batches safe.
func (p *syncedDisk) sync(count int) error {
	for _, b := range p.relaxed[:count] {
		if err := p.disk.Apply(b); err != nil {
			return err
		}
	}
	p.relaxed = nil
	return nil
}

// insert gives the node another disk. Whoever kept the disk may go on using it.
func (n *Node) insert(d *journaltest.Disk) {
	n.disk, n.synced = d.Clone(), syncedDisk{disk: d.Clone()}
	n.forgetShown()
	n.world.check.expiry.reset(n.world.now, n)
}

// PowerCut ends the node, and its disk loses all that was not synced.
func (n *Node) PowerCut() {
	n.losePower(0)
	n.Crash()
}

// losePower takes back what the node's disk has not synced, except for the oldest batches.
// The node's head may go back with it, but not behind one that it has named to others (S8).
func (n *Node) losePower(kept int) {
	if err := n.synced.sync(kept); err != nil {
		n.world.check.fail("what a power cut leaves of the disk of %s is not whole: %v", n.Name, err)
	}
	n.world.trace(n, "power cut", "")
	n.insert(n.synced.disk)
	n.world.check.recordTakenBack(n)
	n.world.check.heads[n] = n.world.check.named[n]
	n.world.check.checked[n] = 0
	n.world.check.screens.stopped(n, true)
}

// recordAnnouncedHead records the head (log position) that a node announces in a frame (S8).
func (c *checker) recordAnnouncedHead(n *Node, f session.Outgoing) {
	var head demes.Head
	switch kind := f.Frame.GetKind().(type) {
	case *wire.Frame_Have:
		head = wire.GetHead(kind.Have.GetHead())
	case *wire.Frame_Marks:
		head = wire.GetHead(kind.Marks.GetHead())
	case *wire.Frame_Settled:
		head = wire.GetHead(kind.Settled.GetHead())
	}
	if last := c.named[n]; head.Index > 0 && (head.Line != last.Line || head.Index > last.Index) {
		c.named[n] = head
	}
}
