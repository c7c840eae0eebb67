package view

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// A chat has at most one notification. After any change it is derived again from the unread notices. If the result
// differs, the notification is corrected silently or withdrawn.

// maxCorrections is how often a notification is corrected before it stops quoting the message. Some systems show
// each correction as a new banner, and a bot may edit its message all day.
const maxCorrections = 5

// shown is the chat's current notification, which may be on a screen.
type shown struct {
	notices      []notice         // notified but still unread, oldest first
	notification demes.NotifyView // as it was published; its count is 0 if there is none
	title        string           // of the chat at that time
	covers       int              // how many notices it was made of
	corrections  int
	stale        bool      // something has changed since it was derived
	read         [2]uint64 // the read mark and the read-ahead version when it was derived
}

// appendNotices concatenates two lists of notification items and returns the last maxUnread items. The first of
// them gives way to the last mention that would be dropped.
func appendNotices(to, more []notice) []notice {
	to = append(to, more...)
	cut := max(0, len(to)-maxUnread)
	for _, dropped := range slices.Backward(to[:cut]) {
		if dropped.Mention && !to[cut].Mention {
			to[cut] = dropped
		}
	}
	return to[cut:]
}

// summarize combines several notification items into one notification that quotes the last item. It applies the
// user's sound and privacy settings. notices must not be empty.
func (f *Feed) summarize(notices []notice) demes.NotifyView {
	notification := notices[len(notices)-1].NotifyView
	notification.Count += len(notices) - 1
	notification.Mention = slices.ContainsFunc(notices, func(n notice) bool { return n.Mention })
	notification.Title = f.shown.title
	settings := f.all.notifySettings.get()
	if f.shown.corrections >= maxCorrections && settings.Show == demes.ShowText {
		settings.Show, notification.Mention = demes.ShowName, false
	}
	return applySettings(notification, settings)
}

// sendNotification publishes one user notification that covers all the given items, and unarchives the chat.
// notices must not be empty.
func (f *Feed) sendNotification(c *chat.Chat, notices []notice) {
	last := notices[len(notices)-1]
	notices = slices.DeleteFunc(notices, func(n notice) bool { return !n.isMessage() })
	if len(notices) == 0 {
		notices = []notice{last} // other notices are used only if there is no message
	}
	s := &f.shown
	if n := len(s.notices); n > 0 && !s.notices[n-1].isMessage() {
		s.notices = s.notices[:n-1]
	}
	s.notices, s.covers, s.corrections = appendNotices(s.notices, notices), len(notices), 0
	s.title = cmp.Or(f.Last().Title, c.Facts().State().Title)
	s.notification = f.summarize(notices)
	f.send(c, demes.LiveEvent{Type: eventNotify, Detail: s.notification})
	if f.prefs.unarchive() {
		f.scheduleUpdate()
	}
}

// updateNotices updates the chat's queued and on-screen notifications after message m was edited or deleted. If
// renotify is true, the caller will raise a new notification for m, so m is removed from the existing ones.
func (f *Feed) updateNotices(c *chat.Chat, m demes.MessageView, renotify bool) {
	isBrandNew := renotify && m.EditedAt == nil
	isOwnMessage := m.Mine && m.App == nil
	if isBrandNew || isOwnMessage {
		return // it has no notices
	}
	for _, list := range []*[]notice{&f.held.notices, &f.shown.notices} {
		for at := len(*list) - 1; at >= 0; at-- {
			switch n := &(*list)[at]; {
			case n.Message != m.ID:
			case m.Deleted || renotify || isHandledCall(m):
				*list, f.shown.stale = slices.Delete(*list, at, at+1), true
			case n.isMessage():
				next := f.rebuildNotice(c, m, n)
				next.From = n.From // a renamed author does not warrant a correction
				f.shown.stale = f.shown.stale || next.NotifyView != n.NotifyView
				n.NotifyView, n.position, n.isOriginal = next.NotifyView, next.position, next.isOriginal
			}
		}
	}
}

// rebuildNotice returns up-to-date notification data for message m, which has changed. was is the previous data;
// its preview text is reused if m has not been edited, to avoid parsing the text again.
func (f *Feed) rebuildNotice(c *chat.Chat, m demes.MessageView, was *notice) notice {
	if !was.isOriginal || !isOriginal(m) {
		return f.prefs.noticeOf(c, m)
	}
	m.Text = ""
	next := f.prefs.noticeOf(c, m)
	next.Text, next.Uncaptioned, next.isOriginal = was.Text, was.Uncaptioned, true
	return next
}

// refreshNotification silently corrects or withdraws the chat's on-screen notification, after the messages that it
// covers have changed or been read.
func (f *Feed) refreshNotification(c *chat.Chat) {
	s, read := &f.shown, [2]uint64{f.prefs.readUpTo(c), c.Outbox().ReadMarks().ReadAheadVersion()}
	if s.notification.Count == 0 || !s.stale && s.read == read {
		return
	}
	s.stale, s.read = false, read
	s.notices = f.prefs.filterNotices(c, s.notices)
	if len(s.notices) == 0 {
		*s = shown{}
		f.send(c, demes.LiveEvent{Type: eventWithdraw})
		return
	}
	covered := s.notices[max(0, len(s.notices)-s.covers):]
	next := f.summarize(covered)
	next.Silent = s.notification.Silent
	if next == s.notification {
		return
	}
	s.corrections++
	if s.corrections >= maxCorrections {
		s.covers, covered = 1, covered[len(covered)-1:]
	}
	s.notification = f.summarize(covered)
	next = s.notification
	next.Silent, next.Corrects = true, true
	f.send(c, demes.LiveEvent{Type: eventNotify, Detail: next})
}
