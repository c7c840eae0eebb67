package sim

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// sweepInterval is how often all disks are searched for expired texts, in ms.
	sweepInterval = 2_000
	// expiryLate is how long a device may take to delete a text, in ms: it has to store that.
	expiryLate = 1_000
	// clockNoticed is when a device has noticed that its clock was set, in ms.
	clockNoticed = 61_000
)

// timed is a text that its author wrote under a timer. The id alone does not identify it: a crash or an old copy
// can leave a text unsigned, and another one gets its sequence number.
type timed struct {
	id    demes.EventID
	text  string
	after int64         // ms
	of    demes.EventID // the message that it edits; zero: it is one
}

// expiry checks that no running device has an expired text, whether it is a member or not (C5). It knows
// the timers from the users, and asks no chat about them.
type expiry struct {
	used    bool // somebody has set a timer
	texts   []timed
	devices map[*Node]*watched
}

// watched is what the check knows of a device.
type watched struct {
	since   map[timed]int64 // when a text was first seen on its disk
	skew    int64           // of its clock
	jumped  bool            // its clock was set at some time
	awakeAt int64           // from when on it has had time to delete
}

// SetTimer has this node's user set the time after which messages disappear.
func (n *Node) SetTimer(seconds int64) {
	n.input(func() {
		if n.chat != nil && n.chat.At(n.clock()).Outbox().SetSettings(demes.SettingsView{DisappearAfterS: seconds}) == nil {
			n.world.check.expiry.used, n.setTimer = true, n.chat.Outbox().LastOwn()
			n.world.trace(n, "sets timer", "")
		}
	})
}

// Edit has this node's user edit a message of theirs.
func (n *Node) Edit(id demes.EventID, text string) {
	n.input(func() {
		if n.chat == nil || n.isDeleted(id) || n.chat.At(n.clock()).Outbox().Edit(id, text) != nil {
			return
		}
		c := &n.world.check
		c.texts[id] = append(c.texts[id], text)
		original := n.originalText(id)
		at := slices.IndexFunc(c.expiry.texts, func(t timed) bool { return t.id == id && t.text == original })
		if at >= 0 {
			c.watch(timed{demes.EventID{Device: n.ID, Seq: n.chat.Outbox().LastOwn()}, text, c.expiry.texts[at].after, id})
		}
	})
}

// originalText returns the text of one of the node's own messages before any edit.
func (n *Node) originalText(id demes.EventID) string {
	for _, item := range n.chat.Outbox().Unsigned() {
		if item.Seq == id.Seq {
			return wire.TextIn(item.Payload)
		}
	}
	if e := n.chat.Facts().Pending().Get(id); e != nil {
		return wire.TextIn(e.Plain)
	}
	return wire.TextIn(n.disk.Contents[id].Plain)
}

// isDeleted reports whether a node shows a message as deleted. A real one refuses to change it then.
func (n *Node) isDeleted(id demes.EventID) bool {
	if view, unsettled := n.chat.Views().Find(id); unsettled {
		return view.Deleted
	}
	return !n.disk.Has(id) || n.shows(id).Deleted
}

// recordTimer watches a new message for expiry if its author sees a disappearing-message timer. It skips the
// message while the author's own change of the timer is under way, because either timer may apply.
func (c *checker) recordTimer(n *Node, id demes.EventID, text string) {
	c.expiry.texts = slices.DeleteFunc(c.expiry.texts, func(t timed) bool { return t.id == id && t.text == text }) // a crash took it
	if after := n.chat.Facts().State().Settings.DisappearAfter; after > 0 && n.chat.Facts().State().Members[n.ID].LastSeq >= n.setTimer {
		c.watch(timed{id: id, text: text, after: after})
	}
}

// watch adds a text to those that have to disappear.
func (c *checker) watch(t timed) {
	x := &c.expiry
	if x.devices == nil {
		x.devices = map[*Node]*watched{}
		c.world.At(sweepInterval, c.sweep)
	}
	x.texts = append(slices.DeleteFunc(x.texts, func(was timed) bool { return was.id == t.id && was.text == t.text }), t)
	for _, d := range x.devices {
		delete(d.since, t)
	}
}

// sweep searches all disks, again and again.
func (c *checker) sweep() {
	w := c.world
	w.At(sweepInterval, c.sweep)
	for _, n := range w.Nodes {
		d := c.expiry.devices[n]
		if d == nil {
			d = &watched{since: map[timed]int64{}}
			c.expiry.devices[n] = d
		}
		if d.skew != n.skew {
			d.skew, d.jumped, d.awakeAt = n.skew, true, w.now+clockNoticed
		}
		runs := n.isReady() && n.chat != nil
		for _, t := range c.expiry.texts {
			if wire.TextIn(n.disk.Contents[t.id].Plain) != t.text || n.hasNotSent(t.id) {
				delete(d.since, t)
			} else if _, seen := d.since[t]; !seen {
				d.since[t] = w.now
			} else if runs && w.now >= d.awakeAt {
				c.checkNotExpired(n, d, t)
			}
		}
	}
}

// hasNotSent reports whether an event is a member's own, and may not have reached anybody yet.
func (n *Node) hasNotSent(id demes.EventID) bool {
	if id.Device != n.ID || n.chat != nil && !n.isMember(n.chat) {
		return false
	}
	entry, _, _ := n.disk.Event(n.disk.Chat, id)
	return n.disk.Held[id] != nil || n.chat == nil || n.chat.Reads().IsOnlyHere(cmp.Or(entry.Position, n.chat.Facts().State().Position))
}

// checkNotExpired checks that a text on a running device's disk is not overdue for deletion (C5).
func (c *checker) checkNotExpired(n *Node, d *watched, t timed) {
	name := c.world.node(t.id.Device).Name
	switch here := c.world.now - d.since[t]; {
	case !d.jumped && here > t.after+expiryLate:
		c.broke(C5, "%s has had %s/%d for %d ms, and its timer is %d ms", n.Name, name, t.id.Seq, here, t.after)
	case contents.IsGone(n.disk.Contents[t.of].Plain):
		c.broke(C5, "%s has the edit %s/%d of a message that is gone", n.Name, name, t.id.Seq)
	}
}

// reset forgets when texts were first seen on n, which has got another disk. A nil n means that no device has run
// for a while: then all get time to delete.
func (x *expiry) reset(now int64, n *Node) {
	for other, d := range x.devices {
		if n == nil {
			d.awakeAt = max(d.awakeAt, now+expiryLate)
		} else if other == n {
			clear(d.since)
		}
	}
}
