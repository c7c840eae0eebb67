package group

import (
	"time"
)

// ProcessorTime is what the node's process has used until now.
func (n *Node) ProcessorTime() time.Duration {
	n.g.Helper()
	used, err := ProcessorTime(n.PID())
	if err != nil {
		n.g.Fatalf("%v", err)
	}
	return used
}

// ProcessorTime is what all running nodes have used until now.
func (g *Group) ProcessorTime() (sum time.Duration) {
	g.Helper()
	for _, n := range g.Running() {
		sum += n.ProcessorTime()
	}
	return sum
}
