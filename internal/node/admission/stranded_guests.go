package admission

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/runner"
)

// A guest can be admitted before its device has heard of the chat. If the inviter's device is gone before that, the
// log still says who has to be told, and any member does so (spec/members.md#offers).

// strandedGuests returns the people who were added by name and have given no sign of life, if a device has gone since.
func strandedGuests(c *chat.Chat) (people []demes.AccountID) {
	state := c.Facts().State()
	var lastLoss uint64
	for _, gone := range state.Gone {
		if !gone.Keeper {
			lastLoss = max(lastLoss, gone.Index)
		}
	}
	for _, m := range state.Members {
		isRequest := m.LastSeq == 0 && m.IsRequested() && !c.Roster().IsMine(m.Device)
		if isRequest && m.SinceIndex < lastLoss && !slices.Contains(people, m.Account) {
			people = append(people, m.Account)
		}
	}
	if len(people) == 0 {
		return nil
	}
	presence := offeredChat(c).People
	return slices.DeleteFunc(people, func(p demes.AccountID) bool { return presence[p] == invites.Entered })
}

// AdoptStrandedGuests takes over the offers for such people, unless another member has.
func (f *Founder) AdoptStrandedGuests(ctx context.Context) {
	for _, r := range f.cfg.Chats.All() {
		if !r.Part[*founderPart]().hasStrandedGuest.Load() {
			continue
		}
		people, _ := r.Query(ctx, nil, func(c *chat.Chat) ([]demes.AccountID, error) { return unattendedGuests(r, c), nil }) // the next round retries
		for _, account := range people {
			if f.checkCanInviteDirectly(account) != nil {
				continue
			}
			if err := f.cfg.Offers.Inherit(r.ID, demes.PersonView{Account: account.String(), Name: f.cfg.Directory.NameOf(account)}); err != nil {
				f.cfg.Log.Warn("a guest is not told of a chat yet", "chat", r.ID.Short(), "err", err)
			}
		}
	}
}

// unattendedGuests returns the stranded guests for whom this device has to write an invite.
func unattendedGuests(r *runner.Runner, c *chat.Chat) []demes.AccountID {
	people := strandedGuests(c)
	r.Part[*founderPart]().hasStrandedGuest.Store(len(people) > 0)
	hasHeardAll := !c.Mailbox().Boxes().IsOn() || c.Mailbox().IsRead()
	if !hasHeardAll || runner.CheckMember(c) != nil || !c.Facts().State().MayInvite(c.Facts().Self()) {
		return nil
	}
	return slices.DeleteFunc(people, func(p demes.AccountID) bool { return hasInviteFor(c, p) })
}
