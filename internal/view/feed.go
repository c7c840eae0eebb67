package view

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/feature/anew"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
)

const (
	// batchInterval is how long member and latency changes are batched into one live event, in milliseconds.
	batchInterval = 250
	// unobservedBatchInterval replaces batchInterval while no UI is subscribed: a new subscriber fetches the chat
	// anyway.
	unobservedBatchInterval = 5_000
	// settleDelay is how long the unread count waits for a new message to settle, in milliseconds. If it settles in
	// time, the chat's view is built once instead of twice.
	settleDelay = 100
	// maxEventMessages limits the messages in one live event, so that a catch-up of thousands is sent in parts.
	maxEventMessages = 100
)

// Feed presents one chat to the UI: it builds the chat's view and publishes live events. Only the chat's goroutine
// may use it, except for Last, Hide, Hidden and IsPremature.
type Feed struct {
	cfg        *Config
	all        *Feeds
	id         demes.ChatID
	messages   Messages
	built      func(*chat.Chat) // called after each view
	prefs      chatPrefs
	problem    *demes.ProblemView // the current storage error, or nil
	code       epochCode
	pending    pendingUpdates
	outgoing   outgoing
	held       held
	flood      flood
	shown      shown
	unarrived  int          // how many accounts the last view has left out; see offers.go
	claimsSeen *anew.Claims // from which the last view has its successor
	hidden     atomic.Bool  // the user has deleted the chat, so no events are published
	premature  atomic.Bool  // IsPremature of the last view

	mu   sync.Mutex
	last demes.ChatView // the most recently built view; all that remains of a stopped chat
}

// pendingUpdates are changes that are batched before being published to the UI.
type pendingUpdates struct {
	members bool
	latency bool
	reset   bool  // a live event was lost
	due     int64 // Mono ms at which to publish; 0 if nothing is pending
	next    int64 // earliest Mono ms for the next batch
}

// Messages returns the reader for the chat's messages.
func (f *Feed) Messages() Messages { return f.messages }

// Hide stops publishing UI updates for a chat that the user has deleted. It reports whether the chat was visible
// before the call.
func (f *Feed) Hide() (wasShown bool) {
	wasShown = !f.hidden.Swap(true)
	f.setClaim(anew.Claim{})
	return wasShown
}

// Hidden reports whether the user has deleted the chat.
func (f *Feed) Hidden() bool { return f.hidden.Load() }

// IsPremature reports whether a view shows a lobby that the chat's founding only passes through. The UI does not
// learn of the chat before it has started, however long a kill or a full disk delays that.
func (f *Feed) IsPremature(v *demes.ChatView) bool {
	return v.Phase == demes.PhaseLobby && f.cfg.IsBeingFounded(f.id)
}

// Publish sends the UI the updates and user notifications that result from one step of the chat's state machine.
// out is the step's output: what was persisted, and what has changed.
func (f *Feed) Publish(c *chat.Chat, out *session.Output) {
	var threads []demes.EventID
	if out.Batch != nil {
		threads = f.messages.updateThreads(c, out.Batch)
	}
	f.maybePruneStars(c, out)
	f.ShowNew(c, out)
	defer f.publishChanges(c, out.Notices) // deferred, because changes may be positioned after this step's messages
	settled := map[demes.EventID]*journal.Entry{}
	published := map[demes.EventID]bool{}
	if out.Batch != nil {
		for i, entry := range out.Batch.Settled {
			if entry.Event != nil && entry.Event.Kind == demes.KindMessage {
				settled[entry.Event.ID] = &out.Batch.Settled[i]
			}
		}
		for _, content := range out.Batch.Contents { // an edit is shown before it is settled
			if contents.IsGone(content.Plain) && f.prefs.unread.remove(content.Event) {
				f.scheduleUpdate()
			}
			if target := content.Target; target != nil && !published[*target] {
				published[*target] = true
				f.publishMessage(c, *target, settled)
			}
		}
	}
	if out.Batch != nil {
		defer f.notifyOfApps(c, out.Batch.Settled) // deferred, so that the UI already has the message
		defer f.publishReplyCounts(c, threads)
	}
	for _, notice := range out.Notices {
		switch notice.Kind {
		case session.NoticeMessage:
			if !published[notice.Event] {
				published[notice.Event] = true
				f.publishMessage(c, notice.Event, settled)
			}
		case session.NoticeSettled:
			f.publishSettled(c, notice, settled)
		case session.NoticeMembers:
			f.pending.members = true
			f.scheduleUpdate()
		case session.NoticeLatency:
			f.pending.latency = true
			f.scheduleUpdate()
		case session.NoticeChanges:
		case session.NoticeKnock:
			f.publishKnock(c, notice.Peer)
		case session.NoticeTyping:
			f.ShowTyping(c, notice.Peer)
		case session.NoticeRemoved:
			f.publishChat(c, session.NoticeMembers, notice)
		case session.NoticeCleared:
			f.cfg.Hub.ForgetMessages(f.id.String())
			f.held, f.shown.notices = held{}, nil
			f.publishChat(c, notice.Kind, session.Notice{})
		default:
			f.publishChat(c, notice.Kind, notice)
		}
	}
}

// send publishes update e to the UI, unless the chat has had a store read error, which may have left e incomplete.
func (f *Feed) send(c *chat.Chat, e demes.LiveEvent) {
	if c.Facts().Err() != nil {
		return
	}
	f.publish(e)
	if e.Message != nil {
		f.reviewStatus(*e.Message)
	}
	f.reviewStatus(e.Messages...)
}

// ShowTyping tells the UI that device d is typing. It does nothing if d may not alert the user, for example
// because d's owner is blocked.
func (f *Feed) ShowTyping(c *chat.Chat, d demes.DeviceID) {
	if c.Contents().Standing(d).Allows(policy.Alert) {
		f.send(c, demes.LiveEvent{Type: string(session.NoticeTyping), Detail: demes.Peer{Device: d.String(), Name: c.Roster().Name(d)}})
	}
}

// publish sends an update about this chat to the UI, unless the chat is deleted or premature.
func (f *Feed) publish(e demes.LiveEvent) {
	if f.hidden.Load() || f.premature.Load() {
		return
	}
	e.Chat = f.id.String()
	f.cfg.Hub.Publish(e)
}

// ShowMembers rebuilds the chat's UI state, including the member list, and sends it to the UI. It is called when
// displayed data that is stored outside the chat has changed.
func (f *Feed) ShowMembers(c *chat.Chat) { f.publishChat(c, session.NoticeMembers, session.Notice{}) }

// ShowFiles republishes a message to the UI after the set of devices holding its files has changed.
func (f *Feed) ShowFiles(c *chat.Chat, id demes.EventID) {
	if view, known := f.find(c, id); known {
		f.send(c, demes.LiveEvent{Type: string(session.NoticeMessage), Message: &view})
	}
}

// publishChat rebuilds the chat's UI state and publishes it as an update of the given kind, with the text of a notice.
func (f *Feed) publishChat(c *chat.Chat, kind session.NoticeKind, notice session.Notice) {
	f.send(c, demes.LiveEvent{Type: string(kind), Detail: f.Build(c), Text: notice.Text, CodedText: notice.Words, LineKind: notice.Line})
}

// ShowNew sends the UI the newly received, uncommitted messages listed in out.Notices, and removes them from that
// list. The user gets one notification for all of them.
func (f *Feed) ShowNew(c *chat.Chat, out *session.Output) {
	arrived := func(n session.Notice) *demes.Event {
		if n.Kind != session.NoticeMessage || n.Event.Device == f.cfg.Me.Device {
			return nil
		}
		return c.Facts().Pending().Get(n.Event)
	}
	count := 0
	for _, n := range out.Notices {
		if arrived(n) != nil {
			count++
		}
	}
	isFlood := f.countArrivals(count)
	var views []demes.MessageView
	out.Notices = slices.DeleteFunc(out.Notices, func(n session.Notice) bool {
		if n.Kind != session.NoticeMessage || n.Event.Device == f.cfg.Me.Device {
			return false
		}
		if e := arrived(n); e != nil && isFlood {
			f.skip(c, journal.Entry{Event: e})
			return true
		}
		view, known := f.messages.pending(c, n.Event)
		if known {
			views = append(views, view)
		}
		return known
	})
	f.publishViews(c, views...)
}

// publishMessage sends a new or changed message to the UI, unless it is in the given map of newly committed log
// entries. publishSettled sends those messages.
func (f *Feed) publishMessage(c *chat.Chat, id demes.EventID, settled map[demes.EventID]*journal.Entry) {
	if entry := settled[id]; entry != nil && entry.Position != 0 {
		return
	}
	if view, known := f.find(c, id); known && !isCleared(c, view) {
		f.publishViews(c, view)
	}
}

// publishViews sends the given messages to the UI, and notifies the user of those that are new. It also schedules
// a refresh of the unread count, and clears the user's draft if one of the messages is that draft.
func (f *Feed) publishViews(c *chat.Chat, views ...demes.MessageView) {
	for i := range views {
		f.send(c, demes.LiveEvent{Type: string(session.NoticeMessage), Message: &views[i]})
	}
	f.notify(c, views)
	f.clearSentDraft(c, views)
	if slices.ContainsFunc(views, func(v demes.MessageView) bool { return v.Position == nil && !v.Mine }) {
		f.scheduleUpdateAfter(settleDelay) // the number of unread messages
	}
}

// publishSettled sends the committed messages of a notice to the UI, in batches. It takes each message from the given
// map of newly committed log entries if it is there, and otherwise reads it from the store.
func (f *Feed) publishSettled(c *chat.Chat, n session.Notice, settled map[demes.EventID]*journal.Entry) {
	isFlood := f.countArrivals(len(n.Ids))
	var views []demes.MessageView
	for i, id := range n.Ids {
		entry := settled[id]
		if entry != nil {
			f.all.settled.Add(1)
			f.prefs.recordSettled(c, *entry)
		}
		isSkipped := isFlood && id.Device != f.cfg.Me.Device
		switch {
		case isSkipped && n.Opened != nil:
			f.skip(c, n.Opened[i])
		case isSkipped && entry != nil:
			f.skip(c, *entry)
		case entry != nil:
			views = append(views, f.messages.view(c, *entry))
		default:
			if view, known := f.find(c, id); known && !isCleared(c, view) {
				views = append(views, view)
			}
		}
	}
	for part := range slices.Chunk(views, maxEventMessages) {
		f.send(c, demes.LiveEvent{Type: string(session.NoticeSettled), Messages: part})
		f.notify(c, part)
		f.clearSentDraft(c, part)
		f.prefs.published = []byte{} // the UI counts unread messages itself until it receives the preferences again
		f.scheduleUpdate()
	}
}

// publishChanges sends the UI the chat's new system messages, such as a member joining or leaving, which it takes
// from the given notices. It also notifies the user of new members.
func (f *Feed) publishChanges(c *chat.Chat, notices []session.Notice) {
	var fresh []demes.ChangeView
	all := false
	for _, n := range notices {
		if n.Kind == session.NoticeChanges {
			fresh, all = append(fresh, c.Roster().MaskBlockedNames(n.Changes)...), all || n.Changes == nil
		}
	}
	fresh = f.WithoutUnarrived(c, fresh)
	// If a notice asks for a full reload or there are too many changes, an event without details makes the UI refetch
	// them.
	switch {
	case all || len(fresh) > maxEventMessages:
		f.send(c, demes.LiveEvent{Type: string(session.NoticeChanges)})
	case len(fresh) > 0:
		f.send(c, demes.LiveEvent{Type: string(session.NoticeChanges), Detail: demes.ChangesView{Changes: fresh}})
	}
	f.notifyOfJoins(c, fresh)
	if slices.ContainsFunc(fresh, func(ch demes.ChangeView) bool { return ch.Kind == demes.ChangeLeft || ch.Kind == demes.ChangeRemoved }) {
		for _, id := range slices.SortedFunc(maps.Keys(f.messages.openLists), demes.EventID.Compare) {
			delete(f.messages.openLists, id) // re-added if it is still open
			f.publishMessage(c, id, nil)
		}
	}
}

// publishKnock sends the UI a device's pending request to join without an invite, if there is one.
func (f *Feed) publishKnock(c *chat.Chat, device demes.DeviceID) {
	for _, k := range c.View().Knocks {
		if k.Device == device.String() {
			f.send(c, demes.LiveEvent{Type: string(session.NoticeKnock), Detail: k})
		}
	}
}

// scheduleUpdate schedules a rate-limited rebuild of the chat's UI state. Pending member and latency changes are
// sent to the UI at that time.
func (f *Feed) scheduleUpdate() { f.scheduleUpdateAfter(0) }

// scheduleUpdateAfter is like scheduleUpdate, for a change that can wait delayMs.
func (f *Feed) scheduleUpdateAfter(delayMs int64) {
	f.pending.due = session.Earlier(f.pending.due, max(f.cfg.Now().Mono+delayMs, f.pending.next))
}

// Due returns the time at which the next batched UI update or delayed notification is due, in monotonic ms, or 0
// if there is none. The Update method must be called at that time.
func (f *Feed) Due() int64 {
	return session.Earlier(session.Earlier(f.pending.due, f.held.due), f.flood.due())
}

// Update sends the UI the batched updates and delayed user notifications that are due. It also corrects or
// withdraws the chat's on-screen notification if that has become out of date.
func (f *Feed) Update(c *chat.Chat) {
	if c == nil {
		return
	}
	defer f.refreshNotification(c)
	f.notifyOfSkipped(c)
	f.reloadAfterSkipped()
	f.releaseHeld(c)
	f.refreshSuccessor(c)
	now := f.cfg.Now().Mono
	if f.pending.due == 0 || now < f.pending.due {
		return
	}
	before := f.pending
	f.pending = pendingUpdates{next: now + unobservedBatchInterval}
	if f.cfg.Hub.HasListeners() {
		f.pending.next = now + c.Facts().ScaledInterval(batchInterval)
	}
	view := f.Build(c)
	if before.reset && !f.Hidden() {
		f.cfg.Hub.Publish(demes.LiveEvent{Type: eventReset})
	}
	if before.members || f.pending.members { // Build sets it for a new status
		f.pending.members = false
		f.publishCompleted(c)
		f.send(c, demes.LiveEvent{Type: string(session.NoticeMembers), Detail: view})
	}
	if before.latency {
		f.send(c, demes.LiveEvent{Type: string(session.NoticeLatency), Detail: view})
	}
}
