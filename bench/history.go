package main

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"

	"github.com/demes-chat/demes/internal/lab/group"
)

// exportMessages is how long the exported chat is.
const exportMessages = 100_000

// exportAll has one node write a long chat, and export it as a page after a restart.
func exportAll(b *bench) string {
	g := b.live(1)
	n := g.Nodes[0]
	written := writeHistory(g, n, 0, exportMessages)
	file, err := os.Create(filepath.Join(b.dir, "export.html"))
	if err != nil {
		b.Fatalf("%v", err)
	}
	defer func() { _ = file.Close() }()
	before := n.ProcessorTime()
	if _, err := n.API().Export(context.Background(), g.Chat, url.Values{"format": {"html"}}, file); err != nil {
		b.Fatalf("export: %v", err)
	}
	return fmt.Sprintf("%.0f MB at most, %s of processor time (%d messages)",
		b.record("MB", b.memoryMB(n.PID(), "VmHWM:")), short(n.ProcessorTime()-before), written)
}

// maxBurst is how many messages an author writes between two restarts, which renew its allowance
// (hosting.AuthorBurst).
const maxBurst = 50_000

// writeHistory has a node lengthen a chat of written messages to at least total, and restarts it. It returns the new
// length.
func writeHistory(g *group.Group, n *group.Node, written, total int) int {
	for written < total {
		traffic := g.SendAtOnce(4*loadClients, n)
		g.Until(10*group.WaitTimeout, "the messages", func() error {
			if n := traffic.Accepted(); n < min(total-written, maxBurst) {
				return fmt.Errorf("%d are accepted", n)
			}
			return nil
		})
		traffic.Stop()
		written += traffic.Accepted()
		g.UntilSettled(written)
		n.Kill()
		n.Start()
	}
	return written
}
