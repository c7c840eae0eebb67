package contents

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// A content with a timer gets its end when it comes to a device, whether it ever settles or not. On
// its author's, it does when it has left. That end can only become earlier (docs/protocol.md#timers).

const (
	// SettleWithin is how long a content may take to settle and still last its whole time from then
	// on, in ms. It covers the election of a host.
	SettleWithin = 3_000
	// ExpireBatch is how many expired contents are deleted in one turn.
	ExpireBatch = 512
)

// timerSeen returns the timer that the author of a content saw, in ms; 0: none. If the content
// does not name it, it is the chat's at the head that the author had.
func (c *Contents) timerSeen(e *demes.Event) int64 {
	if len(e.Plain) <= 1 || e.Kind == demes.KindAmend && wire.Lasts(wire.AmendIn(e.Plain)) {
		return 0
	}
	if c.s.Config().Planted.Has(planted.Belated) {
		return 0
	}
	if after, named := wire.TimerIn(e.Plain); named || e.Kind != demes.KindMessage {
		return after
	}
	head := c.s.State().Head
	if after, known := c.schedule.at(e.Seen.Index); known && e.Seen.Index <= min(head.Index, c.s.Lines().SharedUpTo(e.Seen.Line, head.Line)) {
		return after
	}
	return 0
}

// endOf returns when a settled content expires, in Unix ms; 0: never. The shorter timer counts:
// its author's, or the chat's where it settled.
func (c *Contents) endOf(entry *journal.Entry) int64 {
	after := c.timerSeen(entry.Event)
	if entry.Event.Kind == demes.KindMessage {
		there, _ := c.schedule.at(entry.Index)
		after = session.Earlier(after, there)
	}
	if after == 0 {
		return 0
	}
	return entry.LogMs + after
}

// endUnsettled returns when a content that is here from now on expires at the latest; 0: never.
func (c *Contents) endUnsettled(e *demes.Event) int64 {
	if after := c.timerSeen(e); after > 0 {
		return c.s.Now().Wall + after + SettleWithin
	}
	return 0
}

// expire sets when a content is deleted, unless that is earlier already. If the time is over, it
// deletes the content now. 0 changes nothing.
func (c *Contents) expire(e *demes.Event, atMs int64) {
	switch atMs = session.Earlier(atMs, e.ExpiresMs); {
	case atMs == 0:
	case atMs <= c.s.Now().Wall:
		c.eraseEvent(e, expired)
	case atMs != e.ExpiresMs:
		e.ExpiresMs = atMs
		c.put(e)
	}
}

// left returns what is left of a stored content. If its time is over, that is a marker, even if the
// disk has not let it be deleted.
func (c *Contents) left(e *demes.Event) []byte {
	if e.ExpiresMs != 0 && e.ExpiresMs <= c.s.Now().Wall {
		return expired
	}
	return e.Plain
}

// timePending gives the pending contents their end that an older release has stored without one.
func (c *Contents) timePending() {
	for _, e := range c.s.Pending().InOrder() {
		if e.ExpiresMs == 0 && e.ID.Device != c.s.Self() {
			c.expire(e, c.endUnsettled(e))
		}
	}
}

// TimeOwn begins the time of this device's pending contents as soon as another device has them, or
// none can get them any more. Until then they are not sent, and wait. Call it in each turn.
func (c *Contents) TimeOwn(leftBehind bool) {
	own := c.s.Pending().Logs[c.s.Self()]
	if len(own) == 0 || own[len(own)-1].ID.Seq <= c.timedOwn {
		return
	}
	upTo := own[len(own)-1].ID.Seq
	if !c.outbox.IsClosed() && c.s.Trouble() == nil && !leftBehind {
		upTo = 0
		for _, p := range c.s.Peers() {
			upTo = max(upTo, p.Holds()[c.s.Self()])
		}
	}
	for _, e := range own {
		if e.ID.Seq > upTo {
			break
		}
		if e.ID.Seq > c.timedOwn {
			c.timedOwn = e.ID.Seq
			c.expire(e, c.endUnsettled(e))
		}
	}
}

// ExpiresAt returns when ForgetExpired has something to do, in Unix ms; 0: never.
func (c *Contents) ExpiresAt() int64 {
	next := c.expireMs
	if len(c.outbox.Unsigned()) > 0 && c.outbox.IsClosed() {
		for _, item := range c.outbox.Unsigned() {
			next = session.Earlier(next, c.endUnsent(item))
		}
	}
	return next
}

// endUnsent returns when an item expires that will never be sent; 0: never.
func (c *Contents) endUnsent(item journal.OutboxItem) int64 {
	if !item.Kind.HasContent() || len(item.Payload) <= 1 {
		return 0
	}
	after, named := wire.TimerIn(item.Payload)
	if !named && item.Kind == demes.KindMessage {
		after = c.s.State().Settings.DisappearAfter
	}
	if after == 0 {
		return 0
	}
	return item.SentAt + after
}

// ForgetExpired deletes contents whose time is over. If they are many, the rest is due at once.
func (c *Contents) ForgetExpired() {
	c.forgetUnsent()
	ids, next, err := c.s.Store().Expiring(c.s.ChatID(), c.s.Now().Wall, ExpireBatch)
	if err != nil {
		c.expireMs = c.s.Now().Wall + 1_000
		return
	}
	for _, id := range ids {
		c.erase(id, expired)
		c.s.Notify(session.Notice{Kind: session.NoticeMessage, Event: id})
	}
	if b := c.s.BatchSoFar(); b != nil {
		for _, content := range b.Contents { // the disk does not have these yet
			next = session.Earlier(next, content.ExpiresMs)
		}
	}
	c.expireMs = next
}

// forgetUnsent deletes what will never be sent, if its time is over.
func (c *Contents) forgetUnsent() {
	if !c.outbox.IsClosed() {
		return
	}
	for _, item := range c.outbox.Unsigned() {
		if at := c.endUnsent(item); at != 0 && at <= c.s.Now().Wall {
			c.eraseUnsent(item.Seq, expired)
		}
	}
}

// Expired returns a batch that deletes expired contents of a chat that does not run, with the amends
// of each, and when the next one expires. The batch is nil if there are none.
func Expired(log journal.Log, chat demes.ChatID, nowMs int64) (b *journal.Batch, nextMs int64, err error) {
	ids, nextMs, err := log.Expiring(chat, nowMs, ExpireBatch)
	if err != nil || len(ids) == 0 {
		return nil, nextMs, err
	}
	amends, err := log.Amends(chat, ids)
	if err != nil {
		return nil, 0, err
	}
	for _, about := range amends {
		ids = append(ids, about.Event.ID)
	}
	b = &journal.Batch{Chat: chat}
	for _, id := range ids {
		b.Contents = append(b.Contents, journal.Content{Event: id, Plain: expired})
	}
	return b, nextMs, nil
}
