package node

import "sync/atomic"

// Stats are numbers for operators. Totals count from the start of the program.
type Stats struct {
	Chats             int     // chats of this profile
	Connections       int     // devices that are connected now
	Messages          uint64  // messages settled on this device, total
	Elections         uint64  // changes of host that this device has seen, total
	WakeUps           uint64  // how often a chat looked for work, total
	Commits           uint64  // transactions of the store, total
	CommitSeconds     float64 // time that they took, total
	CommitSecondsMost float64 // the longest of them
}

// counters are the totals that the chats' goroutines count.
type counters struct {
	elections atomic.Uint64
	wakeUps   atomic.Uint64
}

// Stats returns the current numbers.
func (n *Node) Stats() Stats {
	w := n.writer
	w.mu.Lock()
	defer w.mu.Unlock()
	return Stats{
		Chats: len(n.runners()), Connections: n.links.Count(), Messages: n.feeds.Settled(),
		Elections: n.stats.elections.Load(), WakeUps: n.stats.wakeUps.Load(),
		Commits: w.commits, CommitSeconds: w.seconds, CommitSecondsMost: w.secondsMost,
	}
}
