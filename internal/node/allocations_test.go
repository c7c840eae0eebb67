package node_test

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	sqlite "github.com/demes-chat/demes/internal/store"
)

// The simulator's budgets leave out the store, the views and the search index, so this test runs
// whole nodes on SQLite. It must not be parallel: Go counts allocations for the whole process.
func TestAMessageKeepsToItsBudgetOfAllocations(t *testing.T) {
	longtest.Only(t)
	for _, c := range []struct {
		members int
		budget  uint64
	}{{3, 590}, {10, 565}} {
		synctest.Test(t, func(t *testing.T) {
			count := allocationsOf(t, c.members)
			t.Logf("%d members: %d allocations", c.members, count)
			if count > c.budget {
				t.Errorf("among %d members, a message costs a node %d allocations, and its budget is %d", c.members, count, c.budget)
			}
		})
	}
}

// allocationsOf has the members write in turn, and returns the allocations per message and node.
// As in real use, each node sends live events, and the chat has a reply to count.
func allocationsOf(t *testing.T, members int) uint64 {
	const messages, pace = 200, 50 * time.Millisecond
	w := nodetest.ForTest(t)
	var all []*nodetest.Person
	for i := range members {
		disk, err := sqlite.Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, w.Add(fmt.Sprint("Member ", i), func(c *node.Config) { c.Store = disk }))
	}
	id := w.Group("Ducks", all...)
	for _, p := range all {
		events, _ := p.Live(t.Context(), "", 0)
		go func() {
			for range events {
			}
		}()
	}
	last := all[0].Say(id, "A question")
	if _, err := all[0].SendMessage(t.Context(), id, "A reply", &last, ""); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Minute) // until the council has formed
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for i := range messages {
		last = all[i%members].Say(id, fmt.Sprint("The ducks are fed at ", i))
		time.Sleep(pace)
	}
	w.Settle(id, last, all...)
	time.Sleep(10 * time.Second) // for the search index
	runtime.ReadMemStats(&after)
	return (after.Mallocs - before.Mallocs) / uint64(messages*members)
}
