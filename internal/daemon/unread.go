package daemon

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// countInterval is the shortest time between two counts of unread messages.
const countInterval = 250 * time.Millisecond

// Unread is what waits for the user, as the page counts it for its title.
type Unread struct {
	Locked bool
	Chats  []UnreadChat // those with the most messages first
}

// UnreadChat is a chat with unread messages.
type UnreadChat struct {
	ID, Title string
	Count     int
}

// chatSource is what countUnread needs of a node.
type chatSource interface {
	noticeSource
	Chats(ctx context.Context) ([]demes.ChatView, error)
}

// watch returns a channel that signals live events of the given types, until the context ends. Events that arrive
// before a signal is received are merged into it.
func watch(ctx context.Context, node eventSource, types ...string) <-chan struct{} {
	changed := make(chan struct{}, 1)
	go follow(ctx, node, func(event demes.LiveEvent) { // ends with the context
		if slices.Contains(types, event.Type) {
			select {
			case changed <- struct{}{}:
			default:
			}
		}
	})
	return changed
}

// countUnread reports what is unread whenever that may have changed. It returns when the context ends.
func countUnread(ctx context.Context, node chatSource, report func(Unread)) {
	changed := watch(ctx, node, "hello", "reset", "desk", "members", "deleted")
	var unmuted <-chan time.Time
	for {
		select {
		case <-changed:
		case <-unmuted:
		case <-ctx.Done():
			return
		}
		if chats, err := node.Chats(ctx); err == nil {
			unread, next := unreadOf(chats, time.Now())
			report(unread)
			if next > 0 {
				unmuted = time.After(next)
			}
		}
		timing.Sleep(ctx, countInterval)
	}
}

// unreadOf leaves out chats that are muted, requests, and those with blocked people. Next is
// how long it takes until one is no longer muted, or 0.
func unreadOf(chats []demes.ChatView, now time.Time) (unread Unread, next time.Duration) {
	for _, chat := range chats {
		switch desk := chat.Desk; {
		case desk.Unread == 0, desk.Notify == demes.NotifyNone, chat.Request != nil, chat.Blocked:
		case desk.MutedUntil != nil && desk.MutedUntil.After(now):
			left := desk.MutedUntil.Sub(now)
			next = min(cmp.Or(next, left), left)
		default:
			unread.Chats = append(unread.Chats, UnreadChat{chat.ID, chat.Title, desk.Unread})
		}
	}
	slices.SortFunc(unread.Chats, func(a, b UnreadChat) int { return cmp.Or(b.Count-a.Count, cmp.Compare(a.ID, b.ID)) })
	return unread, next
}
