package view

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
)

// A thread is a local view: a root message, which replies to nothing, and all direct and indirect replies to it.
// Threads are never transmitted. The store indexes the replies, and drops a reply together with its content.

// replies returns the stored replies in the thread that starts at message root. It omits replies whose author was
// not allowed to post.
func (m Messages) replies(c *chat.Chat, root demes.EventID) ([]journal.Reply, error) {
	all, err := m.store.Replies(m.chat, root)
	return slices.DeleteFunc(all, func(r journal.Reply) bool { return c.Contents().Refuses(r.Event, r.Index) }), err
}

// Thread returns one page of the reply thread that contains the given message. The page holds at most limit
// committed replies, the newest ones older than beforePosition. If beforePosition is 0, the page holds the newest
// replies, including uncommitted ones. See node.Node.Thread.
func (m Messages) Thread(c *chat.Chat, id demes.EventID, beforePosition uint64, limit int) (demes.ThreadView, error) {
	root, err := m.store.ThreadOf(m.chat, id)
	if err != nil {
		return demes.ThreadView{}, err
	}
	replies, err := m.replies(c, root)
	if err != nil {
		return demes.ThreadView{}, err
	}
	first, known, err := m.Find(c, root)
	if err == nil && !known && len(replies) == 0 {
		_, err = m.Lookup(c, root)
	}
	if err != nil {
		return demes.ThreadView{}, err
	}
	t := demes.ThreadView{ID: root.String()}
	if known && !first.Discarded && !isCleared(c, first) {
		t.Root = &first
	}
	settled := slices.DeleteFunc(slices.Clone(replies), func(r journal.Reply) bool {
		return r.Position <= c.Contents().ClearedPosition() || beforePosition != 0 && r.Position >= beforePosition
	})
	t.Earlier = max(0, len(settled)-limit)
	for _, r := range settled[t.Earlier:] {
		v, known, err := m.Find(c, r.Event)
		if err != nil {
			return demes.ThreadView{}, err
		}
		if known {
			t.Replies = append(t.Replies, v)
		}
	}
	if beforePosition == 0 {
		t.Replies = append(t.Replies, m.unsettledReplies(c, root, replies)...)
	}
	t.Replies = slices.DeleteFunc(t.Replies, func(v demes.MessageView) bool { return v.Deleted })
	return t, nil
}

// unsettledReplies returns a thread's uncommitted replies, including unsent ones, in the order in which they are
// displayed. stored lists the thread's replies that are in the store.
func (m Messages) unsettledReplies(c *chat.Chat, root demes.EventID, stored []journal.Reply) (out []demes.MessageView) {
	thread := map[string]bool{root.String(): true}
	for _, r := range stored {
		thread[r.Event.String()] = true
	}
	for _, v := range c.Views().Unsettled() {
		if thread[v.ReplyTo] && v.ID != root.String() {
			thread[v.ID] = true
			out = append(out, m.complete(c, v))
		}
	}
	return out
}
