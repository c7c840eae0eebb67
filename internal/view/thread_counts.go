package view

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/metadata"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// maxCounts limits the tracked threads. It exceeds the number of messages on a page.
const maxCounts = 1_000

// counts caches the replies of the threads whose reply counts were shown most recently. It is updated from each
// stored batch, so the cost of a reply is independent of its thread's length.
type counts struct {
	threads map[demes.EventID]*thread       // by root message
	order   []demes.EventID                 // the roots, oldest first
	rootOf  map[demes.EventID]demes.EventID // by reply
	unsent  unsentReplies
}

// unsentReplies is an incremental index of the replies in the outbox. Without it, showing each message would scan
// the whole outbox.
type unsentReplies struct {
	first, last uint64 // sequence numbers of the first and last scanned items
	read        int
	at          []int // indices of the replies among the scanned items
}

// indices returns the indices of the replies among the given unsent messages. The result is cached, so it may
// still list a message that has since stopped being a reply; the caller must check each one.
func (u *unsentReplies) indices(items []journal.OutboxItem) []int {
	// Only newly appended messages are scanned, unless the outbox has shrunk or was renumbered.
	shrunk := u.read > len(items)
	inRange := !shrunk && u.read > 0
	renumbered := inRange && (items[0].Seq != u.first || items[u.read-1].Seq != u.last)
	if shrunk || renumbered {
		*u = unsentReplies{}
	}
	for ; u.read < len(items); u.read++ {
		if _, isReply := wire.ReplyIn(items[u.read].Payload); isReply {
			u.at = append(u.at, u.read)
		}
		u.first, u.last = items[0].Seq, items[u.read].Seq
	}
	return u.at
}

// thread is the cache entry of one thread: its replies, and the reply count that the UI last received.
type thread struct {
	replies map[demes.EventID]bool // nil if not loaded
	shown   int
}

func newCounts() *counts {
	return &counts{threads: map[demes.EventID]*thread{}, rootOf: map[demes.EventID]demes.EventID{}}
}

// watch returns the cache entry for the replies to message root, creating it if necessary. If the cache then
// exceeds maxCounts entries, the oldest is evicted.
func (s *counts) watch(root demes.EventID) *thread {
	if s.threads[root] == nil {
		s.order = append(s.order, root)
		if len(s.order) > maxCounts {
			s.unload(s.order[0])
			delete(s.threads, s.order[0])
			s.order = s.order[1:]
		}
		s.threads[root] = &thread{}
	}
	return s.threads[root]
}

func (s *counts) isLoaded(root demes.EventID) bool {
	return s.threads[root] != nil && s.threads[root].replies != nil
}

// unload invalidates a thread's cached replies, so that they are reloaded from the store.
func (s *counts) unload(root demes.EventID) {
	if t := s.threads[root]; t != nil {
		for id := range t.replies {
			delete(s.rootOf, id)
		}
		t.replies = nil
	}
}

// unloadAll invalidates the cached replies of all tracked threads and returns their root messages.
func (s *counts) unloadAll() []demes.EventID {
	for _, root := range s.order {
		s.unload(root)
	}
	return slices.Clone(s.order)
}

// set adds the given replies to a cached thread, or removes them if add is false. root is the thread's first
// message. The thread must already be in the cache.
func (s *counts) set(root demes.EventID, add bool, replies ...journal.Reply) {
	for _, r := range replies {
		if add {
			s.threads[root].replies[r.Event], s.rootOf[r.Event] = true, root
		} else {
			delete(s.threads[root].replies, r.Event)
			delete(s.rootOf, r.Event)
		}
	}
}

// countReplies returns the number of replies in the thread that message v starts, and remembers it as the count
// shown in the UI. It returns 0 if v is itself a reply or was discarded. Store errors are ignored, so that the
// message is still displayed.
func (m Messages) countReplies(c *chat.Chat, v demes.MessageView) int {
	id, err := demes.ParseEventID(v.ID)
	if err != nil || v.ReplyTo != "" || v.Discarded {
		return 0
	}
	n, _ := m.count(c, id)
	if n > 0 || m.counts.threads[id] != nil {
		m.counts.watch(id).shown = n
	}
	return n
}

// count returns the number of replies in the thread that starts at message root. It includes the user's unsent
// replies in the outbox.
func (m Messages) count(c *chat.Chat, root demes.EventID) (n int, err error) {
	s := m.counts
	if !s.isLoaded(root) {
		var replies []journal.Reply
		if replies, err = m.replies(c, root); len(replies) > 0 {
			s.watch(root).replies = map[demes.EventID]bool{}
			s.set(root, true, replies...)
		}
	}
	if s.isLoaded(root) {
		n = len(s.threads[root].replies)
	}
	unsent, items := map[demes.EventID]bool{}, c.Outbox().Unsigned()
	for _, at := range s.unsent.indices(items) {
		item := items[at]
		target, isReply := wire.ReplyIn(item.Payload)
		if !isReply {
			continue
		}
		if target == root || s.rootOf[target] == root || unsent[target] {
			unsent[demes.EventID{Device: c.Facts().Self(), Seq: item.Seq}] = true
		}
	}
	return n + len(unsent), err
}

// publishReplyCounts republishes to the UI each message in roots whose reply count has changed since it was last
// shown.
func (f *Feed) publishReplyCounts(c *chat.Chat, roots []demes.EventID) {
	for _, root := range roots {
		n, err := f.messages.count(c, root)
		t := f.messages.counts.threads[root]
		stillEmpty := t == nil && n == 0
		unchanged := t != nil && n == t.shown
		if err != nil || stillEmpty || unchanged {
			continue
		}
		if view, known := f.find(c, root); known && !isCleared(c, view) {
			f.send(c, demes.LiveEvent{Type: string(session.NoticeMessage), Message: &view})
		}
	}
}

// updateThreads brings the cache of thread replies up to date with a batch of persisted writes. It returns the
// first message of each thread that may have changed.
func (m Messages) updateThreads(c *chat.Chat, b *journal.Batch) (roots []demes.EventID) {
	s := m.counts
	if len(b.Outbox)+len(b.OutboxDone) > 0 {
		s.unsent = unsentReplies{} // items may have been renumbered
	}
	if len(s.order) > 0 && invalidatesThreads(b) {
		roots = s.unloadAll()
	}
	written := slices.Clone(b.Contents)
	if len(b.Outbox) > 0 { // the store's index does not cover the outbox
		for _, item := range c.Outbox().Unsigned() {
			written = append(written, journal.Content{Event: demes.EventID{Device: c.Facts().Self(), Seq: item.Seq}, Plain: item.Payload})
		}
	}
	found := map[demes.EventID]demes.EventID{} // so that a long chain is followed once
	for _, content := range written {
		target, isReply := wire.ReplyIn(content.Plain)
		root, counted := s.rootOf[content.Event]
		if isReply == counted {
			continue
		}
		if isReply {
			root = cmp.Or(s.rootOf[target], found[target])
			if root.Seq == 0 {
				var err error
				if root, err = m.store.ThreadOf(m.chat, target); err != nil {
					return s.unloadAll()
				}
			}
			found[target], found[content.Event] = root, root
		}
		m.setReplyTree(c, root, content.Event, isReply)
		if !slices.Contains(roots, root) {
			roots = append(roots, root)
		}
	}
	return roots
}

// setReplyTree adds a reply and all its descendants to a cached thread, or removes them if add is false. root is
// the thread's first message.
func (m Messages) setReplyTree(c *chat.Chat, root, reply demes.EventID, add bool) {
	s := m.counts
	s.unload(reply)
	if !s.isLoaded(root) { // while the reply was unreadable, it was the root of its own thread
		return
	}
	moved, err := m.replies(c, reply)
	entry, stored, eventErr := m.store.Event(m.chat, reply)
	mayAdd := add && stored && entry.Void == ""
	if !add || mayAdd && !c.Contents().Refuses(reply, entry.Index) {
		moved = append(moved, journal.Reply{Event: reply})
	}
	s.set(root, add, moved...)
	if err != nil || eventErr != nil {
		s.unload(root)
	}
}

// invalidatesThreads reports whether a batch of store writes invalidates the cache of thread replies. That is the
// case if the batch removes events, rewrites the log, or may change who is allowed to post.
func invalidatesThreads(b *journal.Batch) bool {
	changesRights := func(e *demes.Event) bool { return e != nil && (e.Kind == demes.KindCommit || e.Kind == demes.KindRole) }
	dropsEvents := len(b.Forget)+len(b.Drop) > 0 || b.DeleteContents
	rewritesLog := b.Unsettle != nil || b.Adopt != 0
	if dropsEvents || rewritesLog {
		return true
	}
	return metadata.ChangesWhoPosts(b) || slices.ContainsFunc(b.Events, changesRights) ||
		slices.ContainsFunc(b.Settled, func(entry journal.Entry) bool { return entry.Void != "" || changesRights(entry.Event) })
}
