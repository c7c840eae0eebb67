package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/demes-chat/demes/internal/lab/group"
)

const shortHistory, longHistory = 10_000, 100_000

// startWithHistory compares the processor time of a start with a long history to that with a short one. One member
// has the vote and writes every message, the other has no vote, and neither marks anything as read.
func startWithHistory(b *bench) string {
	g := b.live(2)
	author := g.Host()
	reader := g.Others(author)[0]
	written := writeHistory(g, author, 0, shortHistory)
	authorBefore, readerBefore := b.startCost(g, author), b.startCost(g, reader)
	writeHistory(g, author, written, longHistory)
	compare := func(role string, before, after time.Duration) string {
		ratio := b.record(role+" ratio", float64(after)/float64(before))
		return fmt.Sprintf("%s %s → %s (%.2f times)", role, short(before), short(after), ratio)
	}
	return compare("author", authorBefore, b.startCost(g, author)) + "; " + compare("reader", readerBefore, b.startCost(g, reader))
}

// startCost kills and starts a node several times. It returns the median of the processor time until the node has
// listed its chats and the latest messages.
func (b *bench) startCost(g *group.Group, n *group.Node) time.Duration {
	var costs []time.Duration
	for range starts {
		n.Kill()
		n.Start()
		n.Chats()
		page, err := n.API().Messages(context.Background(), g.Chat, "limit=50")
		costs = append(costs, n.ProcessorTime())
		b.must(err)
		if len(page.Messages) == 0 {
			b.Fatalf("%s shows no message after a start", n.Name)
		}
	}
	slices.Sort(costs)
	return costs[len(costs)/2]
}
