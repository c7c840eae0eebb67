package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/url"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

const (
	shortPast, longPast = 10_000, 100_000
	// shortPastRuns averages the short past, whose steps take only a few ticks of the processor's clock.
	shortPastRuns = 5
)

// pastCost is the processor time of importing, merging and exporting, and the node's peak memory.
type pastCost struct {
	steps  [3]time.Duration
	peakMB float64
}

// importedPast compares the cost of a long imported past with that of a short one.
func importedPast(b *bench) string {
	var small pastCost
	for range shortPastRuns {
		for i, used := range b.pastCost(shortPast).steps {
			small.steps[i] += used / shortPastRuns
		}
	}
	large := b.pastCost(longPast)
	var out strings.Builder
	for i, name := range []string{"import", "merge", "export"} {
		ratio := b.record(name+" ratio", float64(large.steps[i])/float64(small.steps[i]))
		fmt.Fprintf(&out, "%s %s → %s (%.1f times); ", name, short(small.steps[i]), short(large.steps[i]), ratio)
	}
	return fmt.Sprintf("%s%.0f MB at most", &out, b.record("MB", large.peakMB))
}

// pastCost has a new node import a chat, merge an export of the same size that is a tenth later, and save a ZIP.
func (b *bench) pastCost(messages int) (cost pastCost) {
	ctx, g := context.Background(), b.live(1)
	n := g.Nodes[0]
	defer n.Kill()
	importFrom := func(first int) {
		file := oldChat(first, first+messages)
		_, err := n.API().Import(ctx, g.Chat, url.Values{"dates": {"dmy"}}, int64(file.Len()), file)
		b.must(err)
		page, err := client.Get[demes.PastPage](ctx, n.API(), client.Path("chats", g.Chat, "past"))
		b.must(err)
		if page.Total != first+messages {
			b.Fatalf("the past has %d messages, want %d", page.Total, first+messages)
		}
		b.must(n.API().Call(ctx, "GET", client.Path("chats", g.Chat, "imports"), nil, nil)) // as the page does; it starts the indexing
	}
	for i, step := range []func(){
		func() { importFrom(0) },
		func() { importFrom(messages / 10) },
		func() {
			_, err := n.API().Export(ctx, g.Chat, url.Values{"format": {"zip"}}, io.Discard)
			b.must(err)
		},
	} {
		before := n.ProcessorTime()
		step()
		cost.steps[i] = onceIdle(n.ProcessorTime) - before
	}
	cost.peakMB = b.memoryMB(n.PID(), "VmHWM:")
	return cost
}

// onceIdle returns a processor time when it has stopped growing, so that it includes the work in the background.
func onceIdle(used func() time.Duration) time.Duration {
	for {
		before := used()
		time.Sleep(time.Second)
		if after := used(); after-before <= 10*time.Millisecond {
			return after
		}
	}
}

// oldChat returns the messages [from, to) of an endless WhatsApp chat, with ten words each on average.
func oldChat(from, to int) *bytes.Buffer {
	var out bytes.Buffer
	for i := from; i < to; i++ {
		draw := rand.New(rand.NewPCG(uint64(i), 1))
		at := time.Date(2020, 1, 1, 0, 7*i, 0, 0, time.UTC)
		fmt.Fprintf(&out, "%s - Person %c:", at.Format("02/01/2006, 15:04"), 'A'+draw.IntN(8))
		for range 1 + draw.IntN(19) {
			fmt.Fprintf(&out, " w%x", draw.IntN(1+draw.IntN(20_000)))
		}
		out.WriteByte('\n')
	}
	return &out
}
