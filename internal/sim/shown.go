package sim

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// shown is what one node has shown as settled (S12).
type shown struct {
	texts  map[demes.EventID]string
	shaken bool // something was taken back or dropped since the last look
}

// keepsShown notes the messages that a durable batch shows as settled.
func (c *checker) keepsShown(n *Node, b *journal.Batch) {
	if n.chat == nil || n.keeper {
		return
	}
	note := func(id demes.EventID) {
		if entry, _, _ := n.disk.Event(n.disk.Chat, id); entry.Position != 0 {
			if text := textOf(entry.Event); text != "" {
				n.shown.texts[id] = text
			}
		}
	}
	for _, s := range b.Settled {
		if s.Position != 0 {
			note(s.Event.ID)
		}
	}
	for _, content := range b.Contents {
		note(content.Event)
	}
	n.shown.shaken = n.shown.shaken || b.Unsettle != nil || b.Adopt != 0 || len(b.Drop)+len(b.Forget) > 0
}

// forgetShown follows a node that gets another disk: what that one never had, it has not lost.
func (n *Node) forgetShown() {
	aside := contents.AsideIn(n.disk.Values)
	maps.DeleteFunc(n.shown.texts, func(id demes.EventID, text string) bool {
		entry, _, _ := n.disk.Event(n.disk.Chat, id)
		return entry.Position == 0 && !slices.Contains(aside, id) || textOf(entry.Event) != text
	})
}

// stillShown checks that a node lists every message that it has ever shown as settled, with its text, unless
// that was edited, deleted or has expired.
func (c *checker) stillShown(n *Node) {
	if !n.shown.shaken {
		return
	}
	n.shown.shaken = false
	aside, _ := n.chat.Contents().Aside()
	listed := map[string]demes.MessageView{}
	for _, v := range slices.Concat(aside, n.chat.Contents().Unsettled()) {
		listed[v.ID] = v
	}
	for _, id := range slices.SortedFunc(maps.Keys(n.shown.texts), demes.EventID.Compare) {
		view := listed[id.String()]
		if entry, _, _ := n.disk.Event(n.disk.Chat, id); entry.Position != 0 {
			view = n.chat.Contents().Message(entry)
		}
		if want := n.shown.texts[id]; view.Text != want && !view.Deleted && view.EditedAt == nil {
			c.broke(S12, "%s has shown %s/%d as settled, and now shows %q for %q", n.Name, c.world.node(id.Device).Name, id.Seq, view.Text, want)
		}
	}
}

// textOf returns the text of a stored message; empty if it has none.
func textOf(e *demes.Event) string {
	if e == nil {
		return ""
	}
	content, _ := wire.OpenContent(e, e.Plain)
	return content.GetText()
}
