package live

import (
	"cmp"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

// Replaying a buffered event must not resurrect a message that was deleted or has expired since. So the buffered
// copies are replaced by tombstones.

// messageKey identifies a message across all chats.
type messageKey struct{ chat, id string }

// messagesIn returns the chat messages that a UI event carries.
func messagesIn(event demes.LiveEvent) []demes.MessageView {
	if event.Message == nil {
		return event.Messages
	}
	return append(slices.Clone(event.Messages), *event.Message)
}

// count updates the replay buffer's byte size and its references to each undeleted message in event. Pass by
// = 1 when the event enters the buffer, and -1 when it leaves.
func (h *Hub) count(event demes.LiveEvent, by int) {
	h.bytes += by * sizeOf(event)
	for _, m := range messagesIn(event) {
		if m.Deleted {
			continue
		}
		key := messageKey{event.Chat, m.ID}
		refs := slices.DeleteFunc(h.messageRefs[key], func(seq uint64) bool { return seq == event.Seq })
		if by > 0 {
			refs = append(refs, event.Seq)
		}
		h.messageRefs[key] = refs
		if len(refs) == 0 {
			delete(h.messageRefs, key)
		}
	}
}

// replaceDeleted keeps deleted messages from being replayed. For each message that event reports as deleted, it
// replaces the buffered copies by a tombstone.
func (h *Hub) replaceDeleted(event demes.LiveEvent) {
	for _, tombstone := range messagesIn(event) {
		if !tombstone.Deleted {
			continue
		}
		for _, seq := range slices.Clone(h.messageRefs[messageKey{event.Chat, tombstone.ID}]) {
			at, _ := slices.BinarySearchFunc(h.buffered, seq, func(e demes.LiveEvent, seq uint64) int { return cmp.Compare(e.Seq, seq) })
			h.replace(at, func(m *demes.MessageView) (demes.MessageView, bool) { return tombstone, m.ID == tombstone.ID })
		}
	}
}

// Expire replaces each expired message in the replay buffer by a tombstone. This is needed when the computer has
// just woken up, and the chats have not deleted those messages yet.
func (h *Hub) Expire(now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	expired := func(m *demes.MessageView) (demes.MessageView, bool) {
		return demes.MessageView{
			ID: m.ID, Chat: m.Chat, Position: m.Position, Author: m.Author, SentAt: m.SentAt, State: m.State, HeldBy: m.HeldBy, Members: m.Members,
			Deleted: true, ExpiresAt: m.ExpiresAt,
		}, m.ExpiresAt != nil && !m.ExpiresAt.After(now)
	}
	for at := range h.buffered {
		h.replace(at, expired)
	}
}

// replace passes each undeleted message of the buffered event at an index to the callback. If the callback returns
// true, the tombstone that it returns replaces the message. A changed event is copied first, since listeners may
// still be reading it.
func (h *Hub) replace(at int, gone func(*demes.MessageView) (demes.MessageView, bool)) {
	was := h.buffered[at]
	next, isCopied := was, false
	if was.Message != nil && !was.Message.Deleted {
		if m, is := gone(was.Message); is {
			next.Message = &m
		}
	}
	for i := range was.Messages {
		m, is := gone(&was.Messages[i])
		if !is || was.Messages[i].Deleted {
			continue
		}
		if !isCopied {
			next.Messages, isCopied = slices.Clone(was.Messages), true
		}
		next.Messages[i] = m
	}
	if isCopied || next.Message != was.Message {
		h.count(was, -1)
		h.count(next, 1)
		h.buffered[at] = next
	}
}

// ForgetMessages removes the UI events that carry a chat's messages from the replay buffer. A reconnecting
// listener that has not seen all of those events is told of the gap, and reloads everything.
func (h *Hub) ForgetMessages(chat string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.buffered = slices.DeleteFunc(h.buffered, func(event demes.LiveEvent) bool {
		if event.Chat != chat || len(messagesIn(event)) == 0 {
			return false
		}
		h.count(event, -1)
		h.evicted = max(h.evicted, event.Seq)
		return true
	})
}
