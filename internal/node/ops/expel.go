package ops

import (
	"context"
	"errors"
	"math"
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
// the others. The given chat comes last, so that a call that a crash has cut off can be repeated.
func (o *ChatOps) Expel(ctx context.Context, id demes.ChatID, device demes.DeviceID, options ExpelOptions) error {
	if options == (ExpelOptions{}) {
		return o.RemoveMember(ctx, id, device)
	}
	account, err := o.cfg.Chats.Query(ctx, id, nil, func(c *chat.Chat) (demes.AccountID, error) { return personToExpel(c, device) })
	if err != nil {
		return err
	}
	for _, r := range o.cfg.Chats.All() {
		if options.Everywhere && r.ID != id {
			err = errors.Join(err, o.expelFromOther(ctx, r, account, options))
		}
	}
	if failure := o.expelFrom(ctx, id, account, device, options); failure != nil {
		return failure
	}
	return err
}

// personToExpel returns the account of a device, if that is another person's whom the user can remove now.
func personToExpel(c *chat.Chat, device demes.DeviceID) (demes.AccountID, error) {
	state := c.Facts().State()
	account := state.AccountOf(device)
	if account == (demes.AccountID{}) || account == state.AccountOf(c.Facts().Self()) {
		return account, demes.Problem(demes.CodeUnknownMember, "There is no such member", "See who is a member with: demes member list.")
	}
	if err := runner.CheckMember(c); err != nil {
		return account, err
	}
	return account, c.Membership().CheckRemoval(device)
}

// expelFromOther cancels a person's invitations to a further group and removes them from it, as far as the user may.
func (o *ChatOps) expelFromOther(ctx context.Context, r *runner.Runner, account demes.AccountID, options ExpelOptions) error {
	var failure error // only the chat's goroutine writes it
	there, unreadable := r.Query(ctx, func(c *chat.Chat, now demes.Now) error {
		failure = cancelInvitations(c.At(now), account)
		return nil
	}, func(c *chat.Chat) (demes.DeviceID, error) { return removableDevice(c, account), nil })
	switch {
	case unreadable != nil: // a chat that has stopped admits and removes nobody
		return nil
	case there.IsZero():
		return failure
	}
	return errors.Join(failure, o.expelFrom(ctx, r.ID, account, there, options))
}

// cancelInvitations cancels the invites by name for an account, if the chat is a group and the user may do that.
func cancelInvitations(c *chat.Chat, account demes.AccountID) (err error) {
	if c.Roster().IsPrivate() || c.Outbox().CheckWritable() != nil {
		return nil
	}
	for _, invite := range c.Membership().Invites() {
		if invite.Guest == account && c.Membership().MayRevoke(c.Facts().Self(), &invite.Invite) {
			err = errors.Join(err, c.Membership().CancelInvite(invite))
		}
	}
	return err
}

// removableDevice returns a device of the account if the chat is a group from which the user may remove it, and otherwise zero.
func removableDevice(c *chat.Chat, account demes.AccountID) demes.DeviceID {
	state := c.Facts().State()
	me, target := state.Members[c.Facts().Self()], state.FirstDeviceOf(account)
	isGroup := c.Facts().Phase() == demes.PhaseLive && !c.Roster().IsPrivate()
	areMembers := me != nil && target != nil && !target.Leaving
	if !isGroup || !areMembers || !ledger.MayRemove(me, target) {
		return demes.DeviceID{}
	}
	return target.Device
}

// expelFrom removes a person from one chat. The removal and the deletions are stored in one turn, so no crash parts them.
func (o *ChatOps) expelFrom(ctx context.Context, id demes.ChatID, account demes.AccountID, device demes.DeviceID, options ExpelOptions) error {
	if !options.DeleteMessages {
		return o.RemoveMember(ctx, id, device)
	}
	found, err := o.findMessagesOf(ctx, id, account)
	if err != nil {
		return err
	}
	return o.cfg.Chats.Change(ctx, id, func(r *runner.Runner, c *chat.Chat, now demes.Now) error {
		newest, err := scanPage(r, c, account, 0) // some may have arrived since
		if err != nil {
			return err
		}
		if err := c.Remove(now, device); err != nil {
			return err
		}
		targets := slices.Concat(found, newest.theirs)
		slices.SortFunc(targets, demes.EventID.Compare)
		for _, target := range slices.Backward(slices.Compact(targets)) {
			if err := c.Outbox().Delete(target); err != nil {
				return err
			}
		}
		return nil
	})
}

// findMessagesOf returns a person's messages that are not deleted. It reads one page in each turn.
func (o *ChatOps) findMessagesOf(ctx context.Context, id demes.ChatID, account demes.AccountID) (found []demes.EventID, _ error) {
	for before := uint64(0); before != 1; {
		page, err := o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (scan, error) { return scanPage(r, c, account, before) })
		if err != nil {
			return nil, err
		}
		found, before = append(found, page.theirs...), page.oldest
	}
	return found, nil
}

// scan is what a page of messages holds of one person.
type scan struct {
	theirs []demes.EventID
	oldest uint64 // the page's first position; 1 if it has none
}

// scanPage scans the page before a position, or the newest one for 0.
func scanPage(r *runner.Runner, c *chat.Chat, account demes.AccountID, before uint64) (scan, error) {
	found := scan{oldest: 1}
	page, err := r.Messages.Page(c, 0, before, deletionPage, math.MaxInt)
	if err != nil {
		return found, err
	}
	if at := slices.IndexFunc(page.Messages, func(m demes.MessageView) bool { return m.Position != nil }); at >= 0 {
		found.oldest = *page.Messages[at].Position
	}
	for _, m := range page.Messages {
		target, unreadable := demes.ParseEventID(m.ID)
		isTheirs := unreadable == nil && c.Roster().PersonOf(target.Device) == account
		if isTheirs && !m.Deleted && m.State != demes.StateFailed {
			found.theirs = append(found.theirs, target)
		}
	}
	return found, nil
}
