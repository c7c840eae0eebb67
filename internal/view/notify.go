package view

import (
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/feature/activity"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/richtext"
	"github.com/demes-chat/demes/internal/wire"
)

// This file decides what triggers a notification. notify_hold.go decides when it is sent, notify_quote.go builds
// its text, and notify_shown.go keeps it up to date.

const (
	// maxRemembered bounds the messages that are remembered as notified.
	maxRemembered = 512
	// maxJoinNotifications limits the notifications about new members in one step, such as a catch-up.
	maxJoinNotifications = 3

	eventNotify   = "notify"
	eventWithdraw = "withdraw"
)

// notice is a notification item: one event, such as a new message, that warrants notifying the user. Several
// notices can be combined into one notification.
type notice struct {
	demes.NotifyView
	author     demes.DeviceID
	message    demes.EventID // the new message; zero for a mini app or a new member
	position   uint64        // reading this position makes the notice obsolete; 0 if not settled yet
	isOriginal bool          // it quotes an unedited text
	isGreeting bool          // the first message of a chat request, from somebody the user knows
}

func (n *notice) isMessage() bool { return n.message.Seq != 0 }

// noticeOf builds the notification data for a message: its preview, author and position, and whether it mentions
// the user.
func (d *chatPrefs) noticeOf(c *chat.Chat, m demes.MessageView) notice {
	id := parseValidEventID(m.ID)
	n := notice{NotifyView: quote(m), author: id.Device, message: id, isOriginal: isOriginal(m)}
	n.Count, n.Mention = 1, d.mentions(c, m)
	if m.Position != nil {
		n.position = *m.Position
	}
	return n
}

func isOriginal(m demes.MessageView) bool { return m.EditedAt == nil && m.Text != "" }

// isHandledCall reports whether m stands for a call that needs no notification: the user has joined it, or it went on
// as another call.
func isHandledCall(m demes.MessageView) bool {
	return m.Call != nil && (m.Call.Joined || m.Call.Merged)
}

// filterNotices filters notices in place, keeping the events that the user should still be notified of. It drops
// an event if the user has read past it, if its author may not alert the user (for example when blocked), or if
// the user's notification settings for the chat exclude it.
func (d *chatPrefs) filterNotices(c *chat.Chat, notices []notice) []notice {
	standings := map[demes.DeviceID]policy.Standing{}
	read := max(d.readUpTo(c), c.Contents().ClearedPosition())
	return slices.DeleteFunc(notices, func(n notice) bool {
		standing, known := standings[n.author]
		if !known {
			standing = c.Contents().Standing(n.author)
			standings[n.author] = standing
		}
		standing &^= policy.Unaccepted.If(n.isGreeting) | policy.ReadOnly.If(n.Change != nil)
		unread := n.position > read || n.position == 0 && c.Facts().Pending().Get(n.message) != nil
		if !unread || n.isMessage() && c.Outbox().ReadMarks().HasReadAhead(n.message) {
			return true
		}
		return !standing.Allows(policy.Alert) || !d.wantsNotification(n.Mention)
	})
}

// notify raises a single user notification, possibly delayed, for all of the given messages that are new. If an
// edited message was already notified, the existing notification's text is corrected instead.
func (f *Feed) notify(c *chat.Chat, messages []demes.MessageView) {
	var news []notice
	var sent time.Time
	for _, m := range messages {
		if f.prefs.updateIsForUser(c, m) {
			f.scheduleUpdate()
		}
		isNews := f.prefs.claimNotification(c, m)
		f.updateNotices(c, m, isNews)
		if !isNews {
			continue
		}
		n := f.prefs.noticeOf(c, m)
		if n.Mention {
			f.prefs.newestMentions.add(m.ID)
			f.scheduleUpdate()
		}
		if told := &f.prefs.notified; !told.greeted {
			told.greeted, n.isGreeting = true, c.Roster().IsSilent() && f.cfg.IsKnown(m.Author.Account)
		}
		news = append(news, n)
		if len(news) == 1 {
			sent = m.SentAt
		}
	}
	f.sendOrHold(c, sent, news...)
}

// sendOrHold shows one user notification for the given notices, omitting those that are read or muted. If the user
// may have seen them on another device, it delays the notification instead. since is when the notified events
// occurred.
func (f *Feed) sendOrHold(c *chat.Chat, since time.Time, notices ...notice) {
	notices = f.prefs.filterNotices(c, notices)
	switch {
	case len(notices) == 0:
	case f.scheduleHold(c, since):
		f.held.notices = appendNotices(f.held.notices, notices)
	default:
		f.sendNotification(c, notices)
	}
}

// notifyOfApps sends one user notification for the alerts that mini apps (apps embedded in a chat) have raised.
// settled holds the newly committed log entries to scan for alerts.
func (f *Feed) notifyOfApps(c *chat.Chat, settled []journal.Entry) {
	var last notice
	var at time.Time
	for _, entry := range settled {
		if entry.Event == nil || entry.Event.Kind != demes.KindAmend {
			if last.Count > 0 && entry.Position != 0 {
				last.position = min(last.position, entry.Position)
			}
			continue
		}
		notification, wanted := f.prefs.appNotice(c, entry.Event)
		if !wanted {
			continue
		}
		if v, known := f.findByString(c, notification.Message); known && v.App != nil && v.App.Serial >= entry.Index {
			notification.Count += last.Count
			notification.Disappears = v.ExpiresAt != nil
			last, at = notice{NotifyView: notification, author: entry.Event.ID.Device, position: c.Facts().State().Position + 1}, time.UnixMilli(entry.LogMs)
		}
	}
	if last.Count > 0 {
		f.sendOrHold(c, at, last)
	}
}

// notifyOfJoins notifies the user of each member who has joined, according to changes. It does nothing while a new
// chat is still gathering its first members, because the UI then lists them anyway.
func (f *Feed) notifyOfJoins(c *chat.Chat, changes []demes.ChangeView) {
	if c.Facts().Phase() != demes.PhaseLive || !f.prefs.wantsNotification(false) {
		return
	}
	var joined []demes.ChangeView
	for _, change := range changes {
		if change.Kind == demes.ChangeJoined && change.Member.Account != f.cfg.Me.Account.String() && f.prefs.notified.markNotified(change.ID+" "+change.Member.Device) {
			joined = append(joined, change)
		}
	}
	for _, change := range joined[max(0, len(joined)-maxJoinNotifications):] {
		notification := demes.NotifyView{From: change.Member.Name, Text: "joined the chat", Count: 1, Change: &change}
		device, _ := demes.ParseDeviceID(change.Member.Device) // the chat wrote it
		f.sendOrHold(c, change.At, notice{NotifyView: notification, author: device, position: change.AfterPosition + 1})
	}
}

// findByString returns the message with the given textual ID, in its UI form. known is false if the ID is invalid
// or unknown.
func (f *Feed) findByString(c *chat.Chat, message string) (v demes.MessageView, known bool) {
	id, err := demes.ParseEventID(message)
	if err != nil {
		return v, false
	}
	return f.find(c, id)
}

// notified remembers the messages of which the user was notified.
type notified struct {
	known map[string]bool
	order []string // oldest first
	// earlier holds each author's highest sequence number evicted from known. For a message without a position,
	// nothing else shows that it is old.
	earlier map[demes.DeviceID]uint64

	// All messages up to position upTo of this line (log branch) also count as notified, in an earlier run or long
	// ago.
	upTo, line uint64
	resumed    time.Time
	greeted    bool // the chat has had a message

	overtaken map[demes.EventID]bool // were new when they arrived, and stay so although later ones have notified
}

// Resume initializes notification state after a restart: the user counts as already notified of every existing
// message. Otherwise a reaction to an unread message would trigger a second notification.
func (f *Feed) Resume(c *chat.Chat) {
	n := &f.prefs.notified
	n.upTo, n.line, n.resumed = c.Facts().State().Position, c.Facts().State().Head.Line, time.UnixMilli(f.cfg.Now().Wall)
	head, _ := f.messages.head() // after an error, a request may notify once more
	n.greeted = head.Position > 0
	for _, m := range c.Views().Unsettled() {
		if m.Problem == nil {
			n.greeted = true
			n.markNotified(m.ID)
			n.markNotified("@" + m.ID)
		}
	}
}

// markNotified records that the user was notified of id, and reports whether this is the first time.
func (n *notified) markNotified(id string) bool {
	if n.known[id] {
		return false
	}
	if n.known == nil {
		n.known, n.earlier = map[string]bool{}, map[demes.DeviceID]uint64{}
	}
	n.known[id] = true
	n.order = append(n.order, id)
	if len(n.order) > maxRemembered {
		if gone, err := demes.ParseEventID(n.order[0]); err == nil {
			n.earlier[gone.Device] = max(n.earlier[gone.Device], gone.Seq)
		}
		delete(n.known, n.order[0])
		n.order = n.order[1:]
	}
	return true
}

// has reports whether the user was notified of a message since the start.
func (n *notified) has(id demes.EventID) bool {
	return id.Seq <= n.earlier[id.Device] || n.known[id.String()]
}

// isOld reports whether the message at the given log position is too far behind the newest position seen so far to
// trigger a notification. A nil position is never old. logID identifies the log that the position refers to.
func (n *notified) isOld(logID uint64, position *uint64) bool {
	if position == nil {
		return false
	}
	// A different logID means that the chat's log was replaced, so the positions seen so far no longer apply.
	if logID != n.line {
		n.upTo, n.line = 0, logID
	}
	const reach = maxRemembered / 2 // a mention is remembered twice
	n.upTo = max(n.upTo+reach, *position) - reach
	return *position <= n.upTo
}

// claimNotification reports whether the user should be notified of message m, and if so marks m as notified to
// prevent duplicates. It returns true for another person's new message, and for an edit that adds a mention of the
// user.
func (d *chatPrefs) claimNotification(c *chat.Chat, m demes.MessageView) bool {
	setAside := m.Position == nil && m.State == demes.StateSettled // it was shown before
	neverNotifies := setAside || !isWorthNotifying(m) || isHandledCall(m)
	if m.Mine || neverNotifies {
		return false
	}
	n := &d.notified
	id := parseValidEventID(m.ID)
	old := n.isOld(c.Facts().State().Head.Line, m.Position) || id.Seq <= n.earlier[id.Device]
	old = old && !n.overtaken[id]
	editedSince := m.EditedAt != nil && m.EditedAt.After(n.resumed)
	mayAddMention := !old || editedSince
	newMention := mayAddMention && d.mentions(c, m) && n.markNotified("@"+m.ID)
	return !old && n.markNotified(m.ID) || newMention
}

// mentions reports whether a message mentions the user or replies to one of their messages.
func (d *chatPrefs) mentions(c *chat.Chat, m demes.MessageView) bool {
	return m.ReplyTo != "" && c.Roster().IsMine(parseValidEventID(m.ReplyTo).Device) || richtext.Mentions(m.Tree, d.cfg.Me.Account.String())
}

// wantsNotification reports whether the user's mute and notification settings for the chat currently allow a
// notification. mention is true if the message in question mentions the user.
func (d *chatPrefs) wantsNotification(mention bool) bool {
	if d.muted() || d.stored.Notify == demes.NotifyNone {
		return false
	}
	return mention || d.stored.Notify != demes.NotifyMentions
}

func (d *chatPrefs) readUpTo(c *chat.Chat) uint64 {
	return max(c.Outbox().ReadMarks().Read(), d.unread.read)
}

// appNotice extracts the user notification from e, an event sent by an app embedded in the chat. wanted is false
// if e has none for this user, or if the notification should be suppressed.
func (d *chatPrefs) appNotice(c *chat.Chat, e *demes.Event) (notification demes.NotifyView, wanted bool) {
	said, err := wire.OpenContent(e, e.Plain)
	notices := wire.UpdateEndingIn(said.GetAmend().GetAction()).GetNotices()
	if err != nil || len(notices) == 0 {
		return notification, false
	}
	// The sender must be another person, and be allowed to alert the user.
	if c.Roster().IsMine(e.ID.Device) || !c.Contents().Standing(e.ID.Device).Allows(policy.Alert) {
		return notification, false
	}
	app := wire.GetRef(said.GetAmend().GetTarget())
	me := []demes.AccountID{d.cfg.Me.Account, activity.Address(c.Facts().ChatID(), app, d.cfg.Me.Account)}
	for _, n := range notices {
		toAll := len(n.GetAccount()) == 0
		if mine := !toAll && slices.Contains(me, demes.AccountID(n.GetAccount())); !mine && (!toAll || notification.Mention) {
			continue
		}
		notification = demes.NotifyView{
			From: c.Roster().PersonName(e.ID.Device), Text: n.GetText(), Message: app.String(), Mention: !toAll, Count: 1, Kind: demes.NotifyApp,
		}
	}
	// The user's settings treat a notification addressed to this user like a mention.
	return notification, notification.Count > 0 && d.wantsNotification(notification.Mention)
}
