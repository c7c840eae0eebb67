package push

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/view/live"
)

const (
	// pushDelay is how long a notification is queued: a user who has the chat open has read the message by then, and
	// messages that arrive together make one push.
	pushDelay = 2 * time.Second
	// The bounds of the exponential backoff after a transient failure.
	minRetryDelay = 2 * time.Second
	maxRetryDelay = 10 * time.Minute
)

// follow queues the node's notifications for all browsers, until the context ends or the node closes.
func (s *Sender) follow(ctx context.Context, events <-chan demes.LiveEvent) {
	for {
		count := 0
		for event := range events {
			count++
			if notice, is := event.Detail.(demes.NotifyView); is {
				s.enqueue(event.Chat, notice, event.Seq)
			}
		}
		if ctx.Err() != nil || count <= 1 { // a closed node only greets; else this was too slow
			return
		}
		events, _ = s.node.Skim(ctx, "", live.FromNow)
	}
}

func (s *Sender) enqueue(chat string, notice demes.NotifyView, seq uint64) {
	if notice.Disappears {
		notice.Text = "" // the service and the system keep what they get
	}
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.receivers {
		r.queue.add(chatBatch{chat, []timedNotification{{notice, now, seq}}})
	}
}

// MarkShownLocally records that the UI or the system has shown a notify event on the node's computer. Browsers
// there get no push of it.
func (s *Sender) MarkShownLocally(chat string, seq uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shownLocally[chat] = max(s.shownLocally[chat], seq)
}

func (s *Sender) wasShownLocally(w chatBatch) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.shownLocally[w.chat] >= w.notices[len(w.notices)-1].seq
}

// pushBackoff spaces the retries after a temporary failure of the push service.
var pushBackoff = timing.Backoff[time.Duration]{Min: minRetryDelay, Max: maxRetryDelay}

// deliver sends one browser's pushes, one at a time, until the context ends.
func (s *Sender) deliver(ctx context.Context, r *receiver) {
	for failures := 0; ctx.Err() == nil; {
		first, has := r.queue.since()
		if !has {
			select {
			case <-r.queue.filled:
			case <-ctx.Done():
			}
			continue
		}
		timing.Sleep(ctx, time.Until(first.Add(pushDelay)))
		next, has := s.popDue(ctx, r.queue)
		if !has {
			continue
		}
		delay := s.send(ctx, r, next).retryDelay(failures + 1)
		if delay == 0 {
			failures = 0
			continue
		}
		failures++
		r.queue.add(next)
		timing.Sleep(ctx, delay)
	}
}

// popDue removes and returns the oldest entry of a queue. If the user has already read all its notifications older
// than pushDelay, the younger ones are queued again to wait their full delay, and isDue is false.
func (s *Sender) popDue(ctx context.Context, q *queue) (next chatBatch, isDue bool) {
	next, has := q.pop()
	young := slices.IndexFunc(next.notices, func(notice timedNotification) bool { return time.Since(notice.at) < pushDelay })
	if young < 0 || summarize(ctx, s.node, next.chat, next.notices[:young]).Count > 0 {
		return next, has
	}
	q.add(chatBatch{next.chat, next.notices[young:]})
	return chatBatch{}, false
}

// send pushes a chat's queued notifications to a browser as one, unless they are obsolete, expired or already
// shown there.
func (s *Sender) send(ctx context.Context, r *receiver, w chatBatch) pushResult {
	ttl := notificationTTL - time.Since(w.notices[len(w.notices)-1].at)
	notice := summarize(ctx, s.node, w.chat, w.notices)
	to, by, isOn := s.target(r)
	isObsolete := !isOn || notice.Count == 0 || ttl <= 0
	if isObsolete || to.Local && s.wasShownLocally(w) {
		return pushResult{}
	}
	title, text := s.options.Words(notice, to.Language)
	got := post(ctx, s.client, by, to, w.chat, notification{w.chat, title, text, to.Language, notice.Silent, countUnread(ctx, s.node)}.encode(), ttl)
	if ctx.Err() == nil {
		s.record(r, to, got)
	}
	return got
}

// target returns a receiver's subscription and the signer for it. isOn is false if the subscription has ended.
func (s *Sender) target(r *receiver) (to Subscription, by *signer, isOn bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropSignedOut()
	return s.state.Browsers[r.browser].Subscription, s.signer, s.receivers[r.browser] == r
}

// record records the result of a push, and drops a subscription that its service has ended.
func (s *Sender) record(r *receiver, to Subscription, got pushResult) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.receivers[r.browser] != r {
		return
	}
	switch {
	case got.err == nil:
		r.pushed, r.problem = time.Now().UTC().Truncate(time.Second), ""
	case got.isGone():
		s.log.Info("a push service has ended a subscription; the page renews it when it is opened", "browser", r.browser)
		s.updateOrLog(func(browsers map[string]entry) {
			browsers[r.browser] = entry{Subscription: Subscription{Language: to.Language, Local: to.Local}}
		})
	default:
		if r.problem == "" {
			s.log.Warn("a push failed; demes device push shows the latest reason", "browser", r.browser, "error", got.err)
		}
		r.problem = got.err.Error()
	}
}
