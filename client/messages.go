package client

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/demes-chat/demes"
	local "github.com/demes-chat/demes/internal/api/client"
)

const (
	// pageSize is the most messages that the API returns at once.
	pageSize = 1000
	// lookBack is how many of a chat's latest messages are marked as seen at the beginning. They get new positions if
	// members who were apart come together, and must not count as new then.
	lookBack = 100
)

// errStopped says that the caller has left its loop.
var errStopped = errors.New("no more messages are wanted")

// Messages yields the messages of other people, in all chats, that arrive after this call. Each
// comes once, as soon as the chat shows it, and not again when it settles, is edited or gets a reaction. Its
// Position is nil if it has not settled yet.
// One that the node can decrypt only later comes then. Left out are the user's own messages,
// deleted and unreadable ones, and what was written in a chat before this device joined it.
//
// While the node is stopped or locked, Messages waits for it, and then yields what came
// meanwhile. The sequence ends when ctx does, without an error. Any other end is an error, which
// is the last thing that it yields.
//
// A further loop over the same sequence goes on where the last one ended. Two loops must not
// run over it at once.
func (c *Client) Messages(ctx context.Context) iter.Seq2[demes.MessageView, error] {
	var f *follower
	failed := c.retry(ctx, func(node *local.Client) (err error) {
		f, err = newFollower(ctx, node)
		return err
	})
	return func(yield func(demes.MessageView, error) bool) {
		err := failed
		if err == nil {
			f.yield = yield
			err = c.retry(ctx, func(node *local.Client) error { return f.follow(ctx, node) })
		}
		if err != nil && !errors.Is(err, errStopped) && ctx.Err() == nil {
			yield(demes.MessageView{}, err)
		}
	}
}

// follower finds the new messages in a node's live events, and in its pages where events
// are missing.
type follower struct {
	cursors map[string]*cursor // by chat; nil for a chat that was there at the beginning, but could not be read
	yield   func(demes.MessageView, error) bool
}

// newFollower takes all that has arrived so far as old.
func newFollower(ctx context.Context, node *local.Client) (*follower, error) {
	chats, err := node.Chats(ctx)
	if err != nil {
		return nil, err
	}
	f := &follower{cursors: map[string]*cursor{}}
	for _, chat := range chats {
		f.cursors[chat.ID], err = cursorAtEnd(ctx, node, chat)
		if err != nil && !concernsOnly(chat, err) {
			return nil, err
		}
	}
	return f, nil
}

// concernsOnly reports whether an error is no reason to give up the other chats: this one was
// deleted a moment ago, or has stopped with a problem that its user is shown.
func concernsOnly(chat demes.ChatView, err error) bool {
	stopped := chat.Problem != nil && !isAway(err) && errors.As(err, new(local.Status))
	return stopped || hasCode(err, demes.CodeUnknownChat)
}

// follow yields messages until ctx ends or the node is away. It reads the pages after the
// stream has begun, so that nothing is missed in between.
func (f *follower) follow(ctx context.Context, node *local.Client) error {
	begun := false
	for event, err := range node.Live(ctx) {
		switch {
		case errors.As(err, new(*demes.Error)):
		case err != nil:
			err = &demes.Error{Code: demes.CodeUnreachable, Title: "The live events broke off", Cause: err}
		case !begun || event.Type == "reset":
			begun = true
			err = f.catchUp(ctx, node)
		case event.Type == "settled":
			err = f.handleMessages(ctx, node, event.Chat, event.Messages)
		case event.Type == "message" && event.Message != nil && isUnsettled(*event.Message):
			err = f.handleMessages(ctx, node, event.Chat, []demes.MessageView{*event.Message})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// handleMessages yields the new messages of a live event.
func (f *follower) handleMessages(ctx context.Context, node *local.Client, chat string, messages []demes.MessageView) error {
	at := f.cursors[chat]
	if at == nil { // the chat is new, or can be read at last
		return f.catchUp(ctx, node)
	}
	// Settled without a position, it is from an earlier membership and has only become readable.
	unplaced := func(m demes.MessageView) bool { return m.Position == nil && !isUnsettled(m) && !at.awaits(m) }
	return f.yieldNew(ctx, at, slices.DeleteFunc(messages, unplaced))
}

// catchUp reads all chats.
func (f *follower) catchUp(ctx context.Context, node *local.Client) error {
	chats, err := node.Chats(ctx)
	if err != nil {
		return err
	}
	for _, chat := range chats {
		if err := f.read(ctx, node, chat); err != nil && !concernsOnly(chat, err) {
			return err
		}
	}
	return nil
}

// read reads a chat from its cursor's floor. It cannot go on from the last position that it
// has seen: the messages before that may be others by now.
func (f *follower) read(ctx context.Context, node *local.Client, chat demes.ChatView) (err error) {
	at, known := f.cursors[chat.ID]
	switch {
	case !known:
		at = newCursor(chat.JoinedAfter)
	case at == nil:
		at, err = cursorAtEnd(ctx, node, chat)
	default:
		at.floor = min(at.floor, chat.Position) // the order may have been taken back
	}
	if err != nil {
		return err
	}
	f.cursors[chat.ID] = at
	for after := at.floor; ; {
		page, err := node.Messages(ctx, chat.ID, fmt.Sprintf("after=%d&limit=%d", after, pageSize))
		if err != nil {
			return err
		}
		if err := f.yieldNew(ctx, at, page.Messages); err != nil {
			return err
		}
		read := positions(page)
		if len(read) == 0 || slices.Max(read) >= page.Head.Position {
			return nil
		}
		after = slices.Max(read)
	}
}

// yieldNew yields the messages that the cursor has not seen. It returns errStopped if ctx ends or the caller
// leaves its loop.
func (f *follower) yieldNew(ctx context.Context, at *cursor, messages []demes.MessageView) error {
	for _, m := range messages {
		if ctx.Err() != nil || at.advance(m) && !f.yield(m, nil) {
			return errStopped
		}
	}
	return nil
}

// cursorAtEnd returns a cursor behind all that a chat shows.
func cursorAtEnd(ctx context.Context, node *local.Client, chat demes.ChatView) (*cursor, error) {
	page, err := node.Messages(ctx, chat.ID, fmt.Sprintf("limit=%d", lookBack))
	if err != nil {
		return nil, err
	}
	at := newCursor(chat.Position)
	if read := positions(page); len(read) > 0 {
		at.floor = slices.Min(read) - 1
	}
	for _, m := range page.Messages {
		at.markSeen(m)
		if isUnsettled(m) {
			at.early[m.ID] = true
		}
	}
	return at, nil
}

func positions(page demes.PageView) (all []uint64) {
	for _, m := range page.Messages {
		if m.Position != nil {
			all = append(all, *m.Position)
		}
	}
	return all
}
