package apitest

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

// DeleteChat implements api.Node.
func (f *Node) DeleteChat(ctx context.Context, id demes.ChatID) error {
	if err := f.LeaveChat(ctx, id); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.chats = slices.DeleteFunc(f.chats, func(c *room) bool { return c.view.ID == id.String() })
	return nil
}

// AcceptChat implements api.Node.
func (f *Node) AcceptChat(_ context.Context, id demes.ChatID) error {
	return f.onChat(id, func(c *room) error { c.view.Request = nil; return nil })
}

// Blocked implements api.Node.
func (f *Node) Blocked(context.Context) []demes.BlockedView {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.blocked)
}

// SetBlocked implements api.Node.
func (f *Node) SetBlocked(_ context.Context, account demes.AccountID, blocked bool) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.blocked = slices.DeleteFunc(f.blocked, func(one demes.BlockedView) bool { return one.Account == account.String() })
	if blocked {
		f.blocked = append(f.blocked, demes.BlockedView{Account: account.String(), Name: "Bo", Since: time.Now().UTC()})
	}
	return f.Fail
}
