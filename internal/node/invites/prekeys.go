package invites

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A person with prekeys is admitted before the offer is sent, and so reads at the first visit. If a step takes too
// long, the offer becomes an ordinary one (spec/members.md#prekeys).

// waited returns for how many ms an offer has been at its step while the mailbox worked.
func (o *Offers) waited(c Chat, one offer) int64 {
	now := o.cfg.Now().Mono
	if _, hasBegun := o.admitting[one.Link]; !hasBegun || !c.IsRead {
		o.admitting[one.Link] = now
	}
	return now - o.admitting[one.Link]
}

// fetchPrekeys stores a person's prekeys in an offer, once the server has answered.
func (o *Offers) fetchPrekeys(ctx context.Context, c Chat, account demes.AccountID, one offer) {
	found, isAnswered := o.cfg.Chats.Prekeys(ctx, account)
	if !isAnswered && o.waited(c, one) < prekeyTimeout {
		return
	}
	delete(o.admitting, one.Link)
	err := o.edit(one, func(next *offer) {
		next.WantsPrekeys, next.IsPrepared, next.IsComplete, next.Requests = false, len(found.Letters) > 0, found.IsComplete, found.Letters
		for _, letter := range found.Letters {
			next.Prekeys = append(next.Prekeys, wire.PrekeyID(letter))
		}
	})
	if id, _ := demes.ParseChatID(one.Chat); err == nil { // otherwise the next call retries
		o.cfg.Chats.Show(ctx, id)
		o.cfg.Hurry()
	}
}

// admit submits an offer's prekeys, until their person is a member.
func (o *Offers) admit(ctx context.Context, c Chat, account demes.AccountID, one offer) {
	isAdmitted := c.People[account] != Absent
	if o.waited(c, one) < admissionTimeout && !isAdmitted {
		link, _ := wire.GetLink(one.Link) // status has validated it
		o.cfg.Chats.Admit(ctx, link, one.Requests)
		return
	}
	delete(o.admitting, one.Link)
	_ = o.edit(one, func(next *offer) { // the next call retries
		next.Requests, next.IsComplete = nil, next.IsComplete && isAdmitted
	})
}
