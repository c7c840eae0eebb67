package node

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/journal"
)

const (
	// gatherFor is how long changes of members and round trips are collected into
	// one live event, in milliseconds.
	gatherFor = 250
	// gatherUnheard is the same while no page listens: whoever comes asks for the chat.
	gatherUnheard = 5_000
	// maxShown is how many messages one live event holds: a catch-up of thousands
	// is sent in parts.
	maxShown = 100
)

// feed shows one chat to its user: it builds the chat's view and publishes live events.
// Only the chat's goroutine uses it, except for lastView and hidden.
type feed struct {
	*services
	id       demes.ChatID
	messages messages
	desk     desk
	problem  *demes.ProblemView // why nothing can be stored now; nil: everything can
	code     epochCode
	waiting  waiting
	hidden   atomic.Bool // the user has deleted the chat, and is shown nothing of it

	mu        sync.Mutex
	followers []follower     // as of the last view
	last      demes.ChatView // the view that was built last: all there is of a chat that has stopped
}

// waiting are changes that listeners are told of together.
type waiting struct {
	members bool
	latency bool
	due     int64 // Mono ms when they are told; 0: nothing waits
	next    int64 // Mono ms before which nothing more is told
}

func newFeed(n *services, id demes.ChatID) *feed {
	return &feed{services: n, id: id, messages: messages{n.store, n.drive, id}, desk: openDesk(n, id)}
}

// publish turns what a chat says into live events.
func (f *feed) publish(c *chat.Chat, out *session.Output) {
	f.showNew(c, out)
	defer f.showChanges(c, out.Notices) // behind the messages of this turn, after which they may stand
	settled := map[demes.EventID]*journal.Entry{}
	said := map[demes.EventID]bool{}
	if out.Batch != nil {
		for i, entry := range out.Batch.Settled {
			if entry.Event != nil && entry.Event.Kind == demes.KindMessage {
				settled[entry.Event.ID] = &out.Batch.Settled[i]
			}
		}
		for _, content := range out.Batch.Contents { // an edit shows before it is settled
			if contents.IsGone(content.Plain) && f.desk.unread.remove(content.Event) {
				f.updateSoon()
			}
			if target := content.Target; target != nil && !said[*target] {
				said[*target] = true
				f.showMessage(c, *target, settled)
			}
		}
	}
	if out.Batch != nil {
		defer f.notifyOfApps(c, out.Batch.Settled) // the page knows the message then
	}
	for _, notice := range out.Notices {
		switch notice.Kind {
		case session.NoticeMessage:
			if !said[notice.Event] {
				said[notice.Event] = true
				f.showMessage(c, notice.Event, settled)
			}
		case session.NoticeSettled:
			f.showSettled(c, notice.Ids, settled)
		case session.NoticeMembers:
			f.waiting.members = true
			f.updateSoon()
		case session.NoticeLatency:
			f.waiting.latency = true
			f.updateSoon()
		case session.NoticeChanges:
		case session.NoticeKnock:
			f.showKnock(c, notice.Peer)
		case session.NoticeTyping:
			if !c.IsSilent() && !c.Blocks(notice.Peer) {
				f.send(demes.LiveEvent{Type: string(notice.Kind), Detail: peerOf(c, notice.Peer)})
			}
		case session.NoticeRemoved:
			f.showChat(c, session.NoticeMembers, notice.Text)
		case session.NoticeCleared:
			f.hub.ForgetMessages(f.id.String())
			f.showChat(c, notice.Kind, "")
		default:
			f.showChat(c, notice.Kind, notice.Text)
		}
	}
}

func (f *feed) send(e demes.LiveEvent) {
	if f.hidden.Load() {
		return
	}
	e.Chat = f.id.String()
	f.hub.Publish(e)
}

// showChat publishes the chat as it is now.
func (f *feed) showChat(c *chat.Chat, kind session.NoticeKind, text string) {
	f.send(demes.LiveEvent{Type: string(kind), Detail: f.view(c), Text: text})
}

// showNew publishes the messages of other members that are not settled, with one notification for
// all. It removes their notices from the output.
func (f *feed) showNew(c *chat.Chat, out *session.Output) {
	var views []demes.MessageView
	out.Notices = slices.DeleteFunc(out.Notices, func(n session.Notice) bool {
		if n.Kind != session.NoticeMessage || n.Event.Device == f.me.Device {
			return false
		}
		view, known := f.messages.pending(c, n.Event)
		if known {
			views = append(views, view)
		}
		return known
	})
	f.showViews(c, views...)
}

// showMessage publishes one message that is new or has changed. One that has just got
// its position is left to showSettled.
func (f *feed) showMessage(c *chat.Chat, id demes.EventID, settled map[demes.EventID]*journal.Entry) {
	if entry := settled[id]; entry != nil && entry.Position != 0 {
		return
	}
	view, known, err := f.messages.find(c, id)
	if err != nil || !known || isCleared(c, view) { // a failing disk is reported by the chat's problem
		return
	}
	f.showViews(c, view)
}

func (f *feed) showViews(c *chat.Chat, views ...demes.MessageView) {
	for i := range views {
		f.send(demes.LiveEvent{Type: string(session.NoticeMessage), Message: &views[i]})
	}
	f.notify(c, views)
}

// showSettled publishes messages that got their positions, and settled ones that could
// be decrypted only now.
func (f *feed) showSettled(c *chat.Chat, ids []demes.EventID, settled map[demes.EventID]*journal.Entry) {
	for len(ids) > 0 {
		n := min(len(ids), maxShown)
		views := make([]demes.MessageView, 0, n)
		for _, id := range ids[:n] {
			if entry, here := settled[id]; here {
				f.stats.messages.Add(1)
				f.desk.settled(c, *entry)
				views = append(views, f.messages.view(c, *entry))
			} else if view, known, err := f.messages.find(c, id); known && err == nil && !isCleared(c, view) {
				views = append(views, view)
			}
		}
		if len(views) > 0 {
			f.send(demes.LiveEvent{Type: string(session.NoticeSettled), Messages: views})
			f.notify(c, views)
			f.desk.published = []byte{} // pages count unread messages themselves until they get the desk
			f.updateSoon()
		}
		ids = ids[n:]
	}
}

// notify publishes a notification about new messages, if the user wants one.
func (f *feed) notify(c *chat.Chat, messages []demes.MessageView) {
	if note, wanted := f.desk.notification(c, messages); wanted {
		f.sendNote(c, note)
	}
}

// notifyOfApps publishes what mini apps want the user to know, of updates that have just settled.
func (f *feed) notifyOfApps(c *chat.Chat, settled []journal.Entry) {
	var last demes.NotifyView
	for _, entry := range settled {
		if entry.Event == nil || entry.Event.Kind != demes.KindAmend {
			continue
		}
		note, wanted := f.desk.appNotice(c, entry.Event)
		if !wanted {
			continue
		}
		target, err := demes.ParseEventID(note.Message)
		if err != nil {
			continue
		}
		if v, known, err := f.messages.find(c, target); known && err == nil && v.App != nil && v.App.Serial >= entry.Index {
			note.Count += last.Count
			note.Disappears = v.ExpiresAt != nil
			last = note
		}
	}
	if last.Count > 0 {
		f.sendNote(c, last)
	}
}

// sendNote publishes a notification. An archived chat returns to the list with it.
func (f *feed) sendNote(c *chat.Chat, note demes.NotifyView) {
	if c.IsSilent() {
		return
	}
	if note.Title = f.lastView().Title; note.Title == "" {
		note.Title = c.State.Title
	}
	f.send(demes.LiveEvent{Type: eventNotify, Detail: note})
	if f.desk.unarchive() {
		f.updateSoon()
	}
}

func (f *feed) showKnock(c *chat.Chat, device demes.DeviceID) {
	for _, k := range c.View().Knocks {
		if k.Device == device.String() {
			f.send(demes.LiveEvent{Type: string(session.NoticeKnock), Detail: k})
		}
	}
}

func peerOf(c *chat.Chat, d demes.DeviceID) demes.Peer {
	p := demes.Peer{Device: d.String(), Name: d.Short()}
	if m := c.State.Members[d]; m != nil {
		p.Name = m.Name
	}
	return p
}

// updateSoon has the chat's view built again shortly, and waiting changes published.
func (f *feed) updateSoon() {
	if f.waiting.due == 0 {
		f.waiting.due = max(f.now().Mono, f.waiting.next)
	}
}

// update publishes the waiting changes once they are due.
func (f *feed) update(c *chat.Chat) {
	now := f.now().Mono
	if f.waiting.due == 0 || now < f.waiting.due || c == nil {
		return
	}
	before := f.waiting
	f.waiting = waiting{next: now + gatherUnheard}
	if f.hub.Heard() {
		f.waiting.next = now + c.Calm(gatherFor)
	}
	view := f.view(c)
	if before.members {
		f.send(demes.LiveEvent{Type: string(session.NoticeMembers), Detail: view})
	}
	if before.latency {
		f.send(demes.LiveEvent{Type: string(session.NoticeLatency), Detail: view})
	}
}

// showMembers tells pages of changes that this node made outside the chat.
func (r *runner) showMembers(ctx context.Context) {
	_, _ = ask(ctx, r, nil, func(c *chat.Chat) (bool, error) { // fails only if the chat has ended
		r.feed.showChat(c, session.NoticeMembers, "")
		return true, nil
	})
}

// view builds what the user sees of the chat: its own view, and what this node knows
// besides. The desk is published if it has changed.
func (f *feed) view(c *chat.Chat) demes.ChatView {
	v := c.View()
	if f.problem != nil {
		v.Problem = f.problem
	}
	v.EpochCode = f.code.of(c)
	v.Invited = f.offers.of(f.id)
	if v.Title == "" { // nobody else is here yet
		v.Title = cmp.Or(demes.NamesTitle(v.Invited), f.me.Name())
	}
	f.verified.Show(&v)
	f.showConsent(c, &v)
	f.lastSeen.look(f.now(), &v)
	f.showPaths(&v)
	if f.desk.show(c, &v) {
		f.send(demes.LiveEvent{Type: eventDesk, Detail: v.Desk})
	}
	f.keep(v)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.followers = followersOf(c)
	return v
}

// lastFollowers returns the user's devices that have yet to come back. Any goroutine may call it.
func (f *feed) lastFollowers() []follower {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.followers
}

// keep stores a view for lastView.
func (f *feed) keep(v demes.ChatView) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.last = v
	f.stats.views.Add(1)
}

// lastView returns the view that was built last. Any goroutine may call it.
func (f *feed) lastView() demes.ChatView {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.last
}

// stop publishes that the chat has stopped, and why.
func (f *feed) stop(why *demes.ProblemView) {
	v := f.lastView()
	v.Problem = why
	f.keep(v)
	f.send(demes.LiveEvent{Type: string(session.NoticeMembers), Detail: v})
}

// epochCode is the code by which members compare the chat's keys. Computing it takes
// some milliseconds, so it is computed once for an epoch.
type epochCode struct {
	secret []byte
	digits string
}

func (e *epochCode) of(c *chat.Chat) string {
	_, secret := c.Keys.Authenticator()
	if len(secret) == 0 {
		return ""
	}
	if !bytes.Equal(secret, e.secret) {
		*e = epochCode{secret: secret, digits: identity.Code(secret)}
	}
	return e.digits
}
