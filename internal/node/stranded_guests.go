package node

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/invites"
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

// adoptStrandedGuests takes over the offers for such people, unless another member has.
func (cs *chats) adoptStrandedGuests(ctx context.Context) {
	for _, r := range cs.runners() {
		if !r.hasStrandedGuest.Load() {
			continue
		}
		people, _ := submitToRunner(ctx, r, nil, r.unattendedGuests) // the next round retries
		for _, account := range people {
			if cs.checkCanInviteDirectly(account) != nil {
				continue
			}
			if err := cs.offers.Inherit(r.id, demes.PersonView{Account: account.String(), Name: cs.nameOf(account.String())}); err != nil {
				cs.log.Warn("a guest is not told of a chat yet", "chat", r.id.Short(), "err", err)
			}
		}
	}
}

// unattendedGuests returns the stranded guests for whom this device has to write an invite.
func (r *runner) unattendedGuests(c *chat.Chat) ([]demes.AccountID, error) {
	people := strandedGuests(c)
	r.hasStrandedGuest.Store(len(people) > 0)
	hasHeardAll := !c.Mailbox().Boxes().IsOn() || c.Mailbox().IsRead()
	if !hasHeardAll || checkMember(c) != nil || !c.Facts().State().MayInvite(c.Facts().Self()) {
		return nil, nil
	}
	return slices.DeleteFunc(people, func(p demes.AccountID) bool { return hasInviteFor(c, p) }), nil
}
