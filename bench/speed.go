package main

import (
	"context"
	"fmt"
	"time"

	"github.com/demes-chat/demes/internal/lab/group"
)

// trip sends messages one by one, each when the one before it is everywhere,
// and measures from the call to what is asked for. All take turns as author.
func (b *bench) trip(nodes int, what string, measure func(w *watcher, author int, text string) time.Time) string {
	g := b.live(nodes)
	w := watch(g, g.Nodes...)
	defer w.close()
	var out, all times
	for i := range trips {
		author := i % nodes
		text := group.Text(fmt.Sprint("trip ", i))
		begin := time.Now()
		g.Nodes[author].Send(text)
		var end, settled time.Time
		if !w.await(group.WaitTimeout, func() bool {
			end, settled = measure(w, author, text), last(w.settled[text])
			return !end.IsZero() && !settled.IsZero()
		}) {
			b.Fatalf("%q did not arrive everywhere\n%s", text, g.State())
		}
		out, all = append(out, end.Sub(begin)), append(all, settled.Sub(begin))
	}
	g.UntilEqual()
	return fmt.Sprintf("%s; settled at all %s", b.recordMedian(what, out), b.recordMedian("settled at all", all))
}

func (b *bench) delivery(nodes int) string {
	return b.trip(nodes, "shown at all", func(w *watcher, _ int, text string) time.Time { return last(w.shown[text]) })
}

func (b *bench) settle(nodes int) string {
	return b.trip(nodes, "settled at its author", func(w *watcher, author int, text string) time.Time {
		if w.settled[text] == nil {
			return time.Time{}
		}
		return w.settled[text][author]
	})
}

// throughput counts what is settled at all nodes, from the first call to the
// moment when the last node has the last message.
func (b *bench) throughput(nodes int) string {
	g := b.live(nodes)
	defer b.profile(g, "", loadDuration)()
	before := g.ProcessorTime().Seconds()
	begin := time.Now()
	traffic := g.SendAtOnce(loadClients, g.Nodes...)
	<-time.After(loadDuration)
	traffic.Stop()
	sent := time.Since(begin)
	g.UntilSettled(traffic.Accepted())
	all := time.Since(begin)
	spent := g.ProcessorTime().Seconds() - before
	b.completeIndex(g.Nodes...)
	indexed := g.ProcessorTime().Seconds() - before
	traffic.CheckSettled(g.UntilEqual())
	n := float64(traffic.Accepted())
	return fmt.Sprintf("%.0f/s (%.0f accepted in %s, all settled after %s), %.2f ms of processor time a node and message, %.2f with the search index",
		b.record("messages/s", n/all.Seconds()), n, short(sent), short(all),
		b.record(perMessage, 1000*spent/n/float64(nodes)), b.record(withIndex, 1000*indexed/n/float64(nodes)))
}

// withIndex names a processor time that includes indexing the messages.
const withIndex = "the same with the search index"

// completeIndex searches at each node, which makes it index all its messages.
func (b *bench) completeIndex(nodes ...*group.Node) {
	for _, n := range nodes {
		_, err := n.API().Read(context.Background(), "/search?q=nowhere")
		b.must(err)
	}
}

// steady measures the processor time per message while one member writes at a fixed interval.
func (b *bench) steady(nodes int, interval, lasts time.Duration) string {
	g := b.live(nodes)
	<-time.After(councilDelay)
	defer b.profile(g, "", lasts)()
	before := g.ProcessorTime().Seconds()
	traffic := g.Send(interval, 1, g.Others(g.Host())[0])
	<-time.After(lasts - interval/2)
	traffic.Stop()
	g.UntilSettled(traffic.Accepted())
	spent := g.ProcessorTime().Seconds() - before
	traffic.CheckSettled(g.UntilEqual())
	return fmt.Sprintf("%.2f ms a node and message", b.record(perMessage, 1000*spent/float64(traffic.Accepted()*nodes)))
}

// perMessage names a figure that several measurements have.
const perMessage = "processor ms a node and message"

// councilDelay is how long a new group gets to complete its council.
const councilDelay = 8 * time.Second

// catchUpProfile is how long catching up is profiled.
const catchUpProfile = 2 * time.Second

// untilIdle waits until the nodes that run use less than a tenth of a core together.
func untilIdle(g *group.Group) {
	before := g.ProcessorTime()
	g.Until(2*group.WaitTimeout, "nodes at rest", func() error {
		<-time.After(time.Second)
		now := g.ProcessorTime()
		spent := now - before
		before = now
		if spent > time.Second/10 {
			return fmt.Errorf("they use %s of processor time a second", spent)
		}
		return nil
	})
}

// catchUp kills a member, lets the others send, and starts it again.
func catchUp(b *bench) string {
	g := b.live(3)
	away := g.Others(g.Host())[0]
	away.Kill()
	traffic := g.SendAtOnce(loadClients, g.Running()...)
	g.Until(10*group.WaitTimeout, "the messages", func() error {
		if n := traffic.Accepted(); n < awayMessages {
			return fmt.Errorf("%d are accepted", n)
		}
		return nil
	})
	traffic.Stop()
	g.UntilEqual()
	untilIdle(g) // they index what was written, and a member that returns later does not meet that
	begin := time.Now()
	away.Start()
	up := time.Since(begin)
	defer b.profile(g, "", catchUpProfile)()
	g.UntilSettled(traffic.Accepted())
	all := time.Since(begin)
	b.record("s", all.Seconds())
	spent := away.ProcessorTime()
	b.completeIndex(away)
	indexed := away.ProcessorTime()
	b.record("processor ms a message", 1000*spent.Seconds()/float64(traffic.Accepted()))
	b.record(withIndex, 1000*indexed.Seconds()/float64(traffic.Accepted()))
	traffic.CheckSettled(g.UntilEqual())
	return fmt.Sprintf("%s, of which %s to start (%d messages), %s of processor time, %s with the search index",
		short(all), short(up), traffic.Accepted(), short(spent), short(indexed))
}
