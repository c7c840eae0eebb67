package node

import (
	"context"
	"errors"
	"slices"
	"sort"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/files/replicate"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// page is one page of a chat's messages.
type page struct {
	messages []demes.MessageView
	head     demes.PageHead
}

// Messages returns at most limit settled messages, in position order: those right after a
// position, or those right before one. 0 is no bound; without both it returns the newest. If
// the page reaches the last settled message, the unsettled ones follow in provisional order.
// Messages that were set aside come in addition, where this device entered again.
func (cs calls) Messages(ctx context.Context, id demes.ChatID, after, before uint64, limit int) ([]demes.MessageView, demes.PageHead, error) {
	r, err := cs.find(id)
	if err != nil {
		return nil, demes.PageHead{}, err
	}
	p, err := ask(ctx, r, nil, func(c *chat.Chat) (page, error) { return r.feed.messages.page(c, after, before, limit) })
	return p.messages, p.head, err
}

// FindMessage returns one message.
func (cs calls) FindMessage(ctx context.Context, id demes.ChatID, message demes.EventID) (demes.MessageView, error) {
	r, err := cs.find(id)
	if err != nil {
		return demes.MessageView{}, err
	}
	return ask(ctx, r, nil, func(c *chat.Chat) (demes.MessageView, error) { return r.feed.messages.known(c, message) })
}

// PositionBefore returns the position of the last message that settled before a time; 0
// if there is none. Messages settle in order, so a binary search finds it.
func (cs calls) PositionBefore(ctx context.Context, id demes.ChatID, at time.Time) (uint64, error) {
	r, err := cs.find(id)
	if err != nil {
		return 0, err
	}
	return ask(ctx, r, nil, func(*chat.Chat) (uint64, error) { return r.feed.messages.before(at.UnixMilli()) })
}

// SendMessage stores a message on this device and sends it. A repeated call with the same key
// returns the message that the first one stored.
func (cs calls) SendMessage(ctx context.Context, id demes.ChatID, text string, replyTo *demes.EventID, key string) (demes.MessageView, error) {
	return cs.send(ctx, id, key, func(c *chat.Chat, now demes.Now) (demes.EventID, error) {
		return c.Outbox.SendText(now, text, replyTo, key)
	})
}

// SendPoll is SendMessage for a question with options to choose from.
func (cs calls) SendPoll(ctx context.Context, id demes.ChatID, poll demes.NewPoll, key string) (demes.MessageView, error) {
	begin := &wire.Poll{Options: poll.Options, Several: poll.Several, Places: uint32(poll.Limit)}
	return cs.send(ctx, id, key, func(c *chat.Chat, now demes.Now) (demes.EventID, error) {
		return c.Outbox.SendPoll(now, poll.Question, begin, key)
	})
}

// Choose chooses an option of the poll in a message, or gives it back.
func (cs calls) Choose(ctx context.Context, id demes.ChatID, target demes.EventID, choice demes.Choice) error {
	return cs.changeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, v demes.MessageView) error {
		option, known := choice.In(v.Poll)
		if !known {
			return demes.Problem(demes.CodeBadInput, "The message has no such option", "Choose one of the options of a poll, by its text or its number.")
		}
		return c.Outbox.Choose(now, target, option, choice.Back)
	})
}

// send stores a message that write makes, unless the same key has stored one before.
func (cs calls) send(ctx context.Context, id demes.ChatID, key string, write func(*chat.Chat, demes.Now) (demes.EventID, error)) (demes.MessageView, error) {
	r, err := cs.find(id)
	if err != nil {
		return demes.MessageView{}, err
	}
	defer r.followed(ctx)
	var sent demes.EventID // only the chat's goroutine uses it
	return ask(ctx, r, func(c *chat.Chat, now demes.Now) (err error) {
		if seq, known := r.keys.find(key); known {
			sent = demes.EventID{Device: cs.me.Device, Seq: seq}
			return nil
		}
		if sent, err = write(c, now); err != nil {
			return err
		}
		if key != "" {
			r.keys.add(key, sent.Seq)
		}
		return nil
	}, func(c *chat.Chat) (demes.MessageView, error) { return r.feed.messages.show(c, sent) })
}

// EditMessage changes the text of one of this account's messages.
func (cs calls) EditMessage(ctx context.Context, id demes.ChatID, target demes.EventID, text string) error {
	return cs.changeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, v demes.MessageView) error {
		if v.Poll != nil {
			return demes.Problem(demes.CodeNotAllowed, "A poll cannot be edited", "People have answered it as it is. Delete it and send a new one.")
		}
		return c.Outbox.Edit(now, target, text)
	})
}

// DeleteMessage deletes a message on all devices.
func (cs calls) DeleteMessage(ctx context.Context, id demes.ChatID, target demes.EventID) error {
	return cs.changeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, _ demes.MessageView) error { return c.Outbox.Delete(now, target) })
}

// React adds an emoji to a message, or removes it.
func (cs calls) React(ctx context.Context, id demes.ChatID, target demes.EventID, emoji string, on bool) error {
	return cs.changeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, _ demes.MessageView) error {
		return c.Outbox.React(now, target, emoji, on)
	})
}

// changeMessage changes a message after checking that it is here and can be changed. The chat
// itself accepts changes of unknown messages too, because others may send them first.
func (cs calls) changeMessage(ctx context.Context, id demes.ChatID, target demes.EventID, do func(*chat.Chat, demes.Now, demes.MessageView) error) error {
	r, err := cs.find(id)
	if err != nil {
		return err
	}
	return cs.actIn(ctx, id, func(c *chat.Chat, now demes.Now) error {
		v, err := r.feed.messages.known(c, target)
		switch {
		case err != nil:
			return err
		case v.Deleted:
			return demes.Problem(demes.CodeUnknownMessage, "This message was deleted", "It cannot be changed any more.")
		case v.State == demes.StateFailed:
			return demes.Problem(demes.CodeWrongPhase, "This message was not sent", "Only you can see it. Send it again.")
		}
		return do(c, now, v)
	})
}

// messages reads the stored messages of one chat. Only the chat's goroutine uses it.
type messages struct {
	store Store
	drive *replicate.Drive // nil: the node has no files
	chat  demes.ChatID
}

// view returns a stored message as the page shows it.
func (m messages) view(c *chat.Chat, entry journal.Entry) demes.MessageView {
	return m.withFiles(c.Contents.Message(entry))
}

// withFiles adds to a message who has its files.
func (m messages) withFiles(v demes.MessageView) demes.MessageView {
	for i := range v.Files {
		f := &v.Files[i]
		if id, err := demes.ParseHash(f.ID); err == nil && m.drive != nil {
			kept := m.drive.Copies(m.chat, id)
			f.Here, f.Copies, f.Keepers = kept.Here, kept.Members, kept.Keepers
		}
	}
	return v
}

// page returns one page of messages: see chats.Messages.
func (m messages) page(c *chat.Chat, after, before uint64, limit int) (page, error) {
	cleared := c.Contents.ClearedPosition()
	if after != 0 {
		after = max(after, cleared)
	}
	entries, err := m.store.Messages(m.chat, after, before, limit)
	if err != nil {
		return page{}, err
	}
	entries = slices.DeleteFunc(entries, func(e journal.Entry) bool { return e.Position <= cleared })
	head, err := m.head()
	if err != nil {
		return page{}, err
	}
	p := page{messages: make([]demes.MessageView, 0, len(entries)), head: head}
	for _, entry := range entries {
		p.messages = append(p.messages, m.view(c, entry))
	}
	reachesEnd := before == 0 && (len(entries) == 0 || entries[len(entries)-1].Position == head.Position)
	// What was set aside stands before the first message that settled after it, or last if there is none.
	for _, aside := range slices.Backward(c.Contents.AsidePositions()) {
		at := slices.IndexFunc(entries, func(e journal.Entry) bool { return e.Position == aside+1 })
		if reachesEnd && head.Position <= aside {
			at = len(entries)
		}
		if at < 0 {
			continue
		}
		views, err := c.Contents.AsideAfter(aside)
		if err != nil {
			return page{}, err
		}
		views = slices.DeleteFunc(views, func(v demes.MessageView) bool { return v.DeletedHere })
		for i := range views {
			views[i] = m.withFiles(views[i])
		}
		p.messages = slices.Insert(p.messages, at, views...)
	}
	if reachesEnd {
		for _, v := range c.Contents.Unsettled() {
			p.messages = append(p.messages, m.withFiles(v))
		}
	}
	return p, nil
}

// head returns the last settled position, and the running hash after it.
func (m messages) head() (demes.PageHead, error) {
	newest, err := m.store.Messages(m.chat, 0, 0, 1)
	if err != nil || len(newest) == 0 {
		return demes.PageHead{Hash: demes.Hash{}.String()}, err
	}
	last := newest[0]
	return demes.PageHead{Generation: last.Line, Position: last.Position, Hash: last.Hash.String()}, nil
}

// before returns the position of the last message that settled before a time in Unix ms.
func (m messages) before(ms int64) (uint64, error) {
	newest, err := m.store.Messages(m.chat, 0, 0, 1)
	if err != nil || len(newest) == 0 {
		return 0, err
	}
	// settled says when the message at a position settled; 0 if this device does not hold it.
	settled := func(position uint64) (ms int64, err error) {
		found, err := m.store.Messages(m.chat, 0, position+1, 1)
		if len(found) > 0 {
			ms = found[0].LogMs
		}
		return ms, err
	}
	var failed error
	position := sort.Search(int(newest[0].Position), func(i int) bool {
		at, err := settled(uint64(i) + 1)
		failed = errors.Join(failed, err)
		return at >= ms
	})
	return uint64(position), failed
}

// find returns a message that is settled, held or still to be sent. known is false if
// there is none with that id.
func (m messages) find(c *chat.Chat, id demes.EventID) (v demes.MessageView, known bool, err error) {
	if v, known = m.pending(c, id); known {
		return v, true, nil
	}
	entry, known, err := m.store.Event(m.chat, id)
	if err != nil || !known || entry.Event.Kind != demes.KindMessage {
		return demes.MessageView{}, false, err
	}
	return m.view(c, entry), true, nil
}

// pending returns a message that is not settled; known is false if there is none with this id.
func (m messages) pending(c *chat.Chat, id demes.EventID) (v demes.MessageView, known bool) {
	if v, known = c.Contents.Find(id); known {
		v = m.withFiles(v)
	}
	return v, known
}

// known is find for a message that the user named.
func (m messages) known(c *chat.Chat, id demes.EventID) (demes.MessageView, error) {
	v, known, err := m.find(c, id)
	if err == nil && !known {
		err = demes.Problem(demes.CodeUnknownMessage, "There is no such message", "Open the chat again.")
	}
	return v, err
}

// show is find for a message that must be there.
func (m messages) show(c *chat.Chat, id demes.EventID) (demes.MessageView, error) {
	v, known, err := m.find(c, id)
	if err == nil && !known {
		err = demes.Problem(demes.CodeInternal, "The message is not here any more", "Open the chat again.")
	}
	return v, err
}
