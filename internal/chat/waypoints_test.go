package chat

import (
	"bytes"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/storekey"
)

// firstRead notes the lowest index from which a log is read in bulk.
type firstRead struct {
	journal.Log
	lowest *uint64
}

func (l firstRead) Settled(chat demes.ChatID, from uint64, maxBytes int) ([]journal.Entry, error) {
	if maxBytes > 1 {
		*l.lowest = min(*l.lowest, from)
	}
	return l.Log.Settled(chat, from, maxBytes)
}

// TestGoingBackDoesNotReplayTheWholeChat: a device takes its log back when the others have gone on
// without it. For that, it reads only the end of a long log, also after a restart.
func TestGoingBackDoesNotReplayTheWholeChat(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 2)
	host := r.host()
	for host.chat.facts.State().Head.Index < snapshots.WaypointInterval+2*snapshots.SaveInterval {
		for range 64 {
			if _, err := host.chat.At(r.clock()).outbox.SendText("more", nil, ""); err != nil {
				t.Fatal(err)
			}
		}
		r.run(100)
	}
	var lowest uint64
	r.log = func(log journal.Log) journal.Log { return firstRead{log, &lowest} }
	host.restarts()
	r.finds(host)
	r.goesOn()

	n, end := host.chat.snapshots, host.chat.facts.State().Head.Index
	lowest = end
	near, err := n.StateAt(end - 10)
	if err != nil {
		t.Fatal(err)
	}
	if lowest < snapshots.WaypointInterval {
		t.Errorf("to go back 10 of %d entries, the log is read from %d on", end, lowest)
	}
	values := host.disk.Load().Values
	all := snapshots.New(host.chat.facts, host.chat.hosts, host.chat.out)
	start, tree := storekey.StoredChat("start"), storekey.StoredChat("start.tree")
	all.Restore(journal.Values{start: values[start], tree: values[tree]})
	if want, err := all.StateAt(end - 10); err != nil || !bytes.Equal(near.Encode(), want.Encode()) {
		t.Errorf("the state differs from the one that the whole log gives: %v", err)
	}
	if early, err := n.StateAt(100); err != nil || early.Head.Index != 100 {
		t.Errorf("it cannot go back to 100: %v", err)
	}
}
