package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
)

// A device reports its log position once, when it connects. A stalled chat drops that frame.
func TestAHostHandsOverToADeviceThatConnectedWhileItsDiskWasFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob")
		host, other := all[0], all[1]
		link, _, err := host.InviteKeeper(t.Context(), id)
		host.ok(err)
		w.add("Box", func(c *node.Config) { c.Keeper = true }).join(link, "") // it vouches for the host after a restart
		other.say(id, "unread")
		w.settled(id, 1, all...)
		time.Sleep(time.Minute)
		other.close()
		host.restart() // it forgets the other's position
		w.host(id, host)
		time.Sleep(10 * time.Second)

		host.store.Fail(errDiskFull)
		if host.MarkRead(t.Context(), id, 1) == nil {
			t.Fatal("the scene needs a write that fails")
		}
		other.open()
		time.Sleep(10 * time.Second)
		host.store.Fail(nil)
		w.until("the chat goes on", func() bool { return host.chat(id).Problem == nil })
		time.Sleep(50 * time.Millisecond) // a round trip. Later, its catching up would report the position too

		if err := host.Handover(t.Context(), id, new(other.device())); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		if next, _ := w.host(id, all...); next != other {
			t.Error("the host has not changed")
		}
	})
}

var errDiskFull = demes.Problem(demes.CodeStorageFull, "The disk is full", "Free some space.")

func TestAMessageThatAFullKeeperDoesNotTakeShowsAsUnsent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob")
		host, others := w.host(id, all...)
		link, _, err := host.InviteKeeper(t.Context(), id)
		host.ok(err)
		box := w.add("Box", func(c *node.Config) { c.Keeper = true })
		box.join(link, "")
		time.Sleep(time.Minute)
		others[0].close()
		box.store.Fail(errDiskFull)
		host.say(id, "quack")
		time.Sleep(time.Second)
		host.say(id, "honk")
		w.until("the author is told to stay", func() bool { return host.chat(id).StatusCause() == demes.StatusPosting })
		box.store.Fail(nil)
		w.until("the author may go", func() bool { return host.chat(id).StatusCause() == demes.StatusStored })
	})
}
