package ops

import (
	"context"
	"errors"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/node/runner"
)

// deletionPage is how many messages one turn scans for those of a removed person.
const deletionPage = 500

// ExpelOptions says what else a removal does.
type ExpelOptions struct {
	DeleteMessages bool // delete for everyone the person's messages that this device has
	Everywhere     bool // also in the other groups in which the user may remove them
}

// Expel is RemoveMember with options, which apply only to another person. A failure in one further group does not spare
// the others.
func (o *ChatOps) Expel(ctx context.Context, id demes.ChatID, device demes.DeviceID, options ExpelOptions) error {
	if options == (ExpelOptions{}) {
		return o.RemoveMember(ctx, id, device)
	}
	account, err := o.cfg.Chats.Query(ctx, id, nil, func(c *chat.Chat) (demes.AccountID, error) { return c.Facts().State().AccountOf(device), nil })
	if err != nil {
		return err
	}
	if account == (demes.AccountID{}) || account == o.cfg.Me.Account {
		return demes.Problem(demes.CodeUnknownMember, "There is no such member", "See who is a member with: demes member list.")
	}
	if err := o.RemoveMember(ctx, id, device); err != nil {
		return err
	}
	removedFrom := []demes.ChatID{id}
	for _, r := range o.cfg.Chats.All() {
		if !options.Everywhere || r.ID == id {
			continue
		}
		there, unreadable := r.Query(ctx, nil, func(c *chat.Chat) (demes.DeviceID, error) { return removableDevice(c, account), nil })
		if unreadable != nil || there.IsZero() { // a chat that has stopped removes nobody
			continue
		}
		failure := o.RemoveMember(ctx, r.ID, there)
		if failure == nil {
			removedFrom = append(removedFrom, r.ID)
		}
		err = errors.Join(err, failure)
	}
	for _, group := range removedFrom {
		if options.DeleteMessages {
			err = errors.Join(err, o.deleteMessagesOf(ctx, group, account))
		}
	}
	return err
}

// removableDevice returns a device of the account if the chat is a group from which the user may remove it, and otherwise zero.
func removableDevice(c *chat.Chat, account demes.AccountID) demes.DeviceID {
	state := c.Facts().State()
	me, target := state.Members[c.Facts().Self()], state.FirstDeviceOf(account)
	isGroup := c.Facts().Phase() == demes.PhaseLive && !c.Roster().IsPrivate()
	if !isGroup || me == nil || target == nil || target.Leaving || !ledger.MayRemove(me, target) {
		return demes.DeviceID{}
	}
	return target.Device
}

// deleteMessagesOf deletes a person's messages for everyone, newest first.
func (o *ChatOps) deleteMessagesOf(ctx context.Context, id demes.ChatID, account demes.AccountID) error {
	for before := uint64(0); before != 1; {
		next := uint64(1) // only the chat's goroutine writes it
		err := o.cfg.Chats.Change(ctx, id, func(r *runner.Runner, c *chat.Chat, now demes.Now) error {
			page, err := r.Messages.Page(c, 0, before, deletionPage)
			if err != nil {
				return err
			}
			if oldest := slices.IndexFunc(page.Messages, func(m demes.MessageView) bool { return m.Position != nil }); oldest >= 0 {
				next = *page.Messages[oldest].Position
			}
			for _, m := range page.Messages {
				target, unreadable := demes.ParseEventID(m.ID)
				isTheirs := unreadable == nil && c.Roster().PersonOf(target.Device) == account
				if !isTheirs || m.Deleted || m.State == demes.StateFailed {
					continue
				}
				if err := c.At(now).Outbox().Delete(target); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		before = next
	}
	return nil
}
