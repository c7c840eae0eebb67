//go:build unix

package node_test

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

const (
	// joinsPerRound is the number of joins over which a reported figure is averaged.
	joinsPerRound = 16
	// joinInterval is the virtual time between two joins. The work of that time counts towards the join.
	joinInterval = time.Second
)

// TestMembersJoinAndChat is the benchmark of large chats. Whole nodes join one chat, one after the other, and then
// chat. With -v it reports the processor time of all nodes together. DEMES_MEMBERS sets their number. With
// DEMES_CROWDS set, the members of a round join at once, which takes fewer commits and much less memory.
//
// It is a test because a benchmark cannot run in virtual time.
func TestMembersJoinAndChat(t *testing.T) {
	members, err := strconv.Atoi(os.Getenv("DEMES_MEMBERS"))
	if err != nil {
		longtest.Only(t)
		members = 10
	}
	inCrowds := os.Getenv("DEMES_CROWDS") != ""
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		founder := w.Add("Member 1")
		chat := founder.Found("Large")
		link, _, err := founder.Invite(context.Background(), chat, members, 24*time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		for size := 1; size < members; size = len(w.People()) {
			joins := min(joinsPerRound, members-size)
			var entering sync.WaitGroup
			each := processorTimePer(t, joins, func(i int) {
				p := w.Add(fmt.Sprint("Member ", size+i+1))
				entering.Go(func() { p.Enter(link) })
				if !inCrowds || i == joins-1 {
					entering.Wait()
					time.Sleep(joinInterval)
				}
			})
			t.Logf("up to %d members: %v for a join", size+joins, each)
		}
		people := w.People()
		say := func(i int) { w.Settle(chat, people[i*(members-1)/9].Say(chat, "Hello"), people...) }
		t.Logf("the next two minutes: %v for a second", processorTimePer(t, 120, func(int) { time.Sleep(time.Second) }))
		t.Logf("ten members write: %v for a message", processorTimePer(t, 10, say))
		time.Sleep(time.Minute)
		t.Logf("a minute later: %v for a silent second", processorTimePer(t, 30, func(int) { time.Sleep(time.Second) }))
	})
}

// processorTimePer calls do n times, and returns the mean processor time that the process has used for a call.
func processorTimePer(t *testing.T, n int, do func(i int)) time.Duration {
	before := processorTime(t)
	for i := range n {
		do(i)
	}
	return ((processorTime(t) - before) / time.Duration(n)).Round(10 * time.Microsecond)
}

// processorTime returns the user and system time that the process has used.
func processorTime(t *testing.T) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
