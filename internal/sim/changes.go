package sim

import (
	"maps"
	"reflect"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/memberlog"
)

// checkChanges checks the change notices that are shown between the messages. A member who has the whole log shows
// exactly the notices that follow from it, whatever restarts and moves it has been through. The other members show
// the same, from where they may read.
func (c *checker) checkChanges(members []*Node) {
	for _, whole := range members {
		if whole.chat.Facts().Log().First() > 1 || whole.chat.View().History != nil || whole.writing != nil {
			continue
		}
		want := c.changesOf(whole)
		for _, n := range members {
			if n.chat.Facts().State().Head != whole.chat.Facts().State().Head || n.chat.View().History != nil {
				continue
			}
			after := max(n.chat.Facts().Log().First(), 1) - 1
			got := maps.Collect(n.chat.Changes().Between(after, n.chat.Facts().State().Head.Index+1<<20))
			for index := after + 1; index <= n.chat.Facts().State().Head.Index; index++ {
				differs := len(got[index])+len(want[index]) > 0 && !reflect.DeepEqual(got[index], want[index])
				if differs && !n.awaitsAmend(index) && !whole.awaitsAmend(index) {
					c.fail("%s shows entry %d as %q, and the log of %s says %q", n.Name, index, sentences(got[index]), whole.Name, sentences(want[index]))
				}
				delete(got, index)
			}
			if len(got) > 0 {
				c.fail("%s shows changes of %d entries that are not in its log", n.Name, len(got))
			}
		}
		return
	}
}

// awaitsAmend reports whether an entry is an amend whose plaintext a node has yet to get. A new title is shown
// only then.
func (n *Node) awaitsAmend(index uint64) bool {
	entries, _ := n.disk.Settled(n.disk.Chat, index, 1)
	if len(entries) == 0 {
		return false
	}
	e := entries[0].Event
	return e != nil && e.Kind == demes.KindAmend && e.Plain == nil
}

// changesOf derives the change notices of a node's whole log, by index, and checks that they lead to the node's
// state.
func (c *checker) changesOf(n *Node) map[uint64][]demes.ChangeView {
	all, now, position := map[uint64][]demes.ChangeView{}, &memberlog.Snapshot{}, uint64(0)
	for _, stored := range n.disk.Entries {
		if stored.Event != nil {
			stored, _, _ = n.disk.Event(n.disk.Chat, stored.Event.ID) // with its content
		}
		all[stored.Index], _ = now.Apply(&stored, position)
		position = max(position, stored.Position)
	}
	if state := memberlog.Of(n.chat.Facts().State()); !maps.Equal(now.Devices, state.Devices) || now.TimerMs != state.TimerMs {
		c.fail("the changes of %s lead to %+v, and its state has %+v", n.Name, now, state)
	}
	return all
}

func sentences(changes []demes.ChangeView) (out []string) {
	for _, change := range changes {
		out = append(out, change.Sentence())
	}
	return out
}
