package view

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Offers says how far a chat's invitations by name have got; see invites.Progress.
type Offers struct {
	AreMailed     bool
	HasUnmailable bool
	IsPosting     bool
	NeedsAuthor   bool
	Prepared      []string
}

// A prekey admits people who have not heard of it, and who may have blocked the user. They are shown as invited,
// without a line about their join, until they give a sign of life.

// addInvited sets the people who are invited by name, and takes those who are admitted in advance out of the members.
func (f *Feed) addInvited(c *chat.Chat, v *demes.ChatView) {
	offers := f.cfg.Offers(f.id)
	unarrived := unarrivedOf(c, offers)
	v.Members = slices.DeleteFunc(v.Members, func(m demes.MemberView) bool { return slices.Contains(unarrived, m.Account) })
	v.Invited = slices.DeleteFunc(f.cfg.Invited(f.id), func(p demes.PersonView) bool {
		return slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Account == p.Account })
	})
	v.InvitedByMail = len(v.Invited) > 0 && offers.AreMailed
	addInvitedByOthers(c, v)
	if len(unarrived) < f.unarrived {
		f.send(c, demes.LiveEvent{Type: string(session.NoticeChanges)})
	}
	f.unarrived = len(unarrived)
}

// addInvitedByOthers adds the guests of the open invites by name. They read what is written from now on.
func addInvitedByOthers(c *chat.Chat, v *demes.ChatView) {
	if c.Facts().Gone() {
		return
	}
	for _, i := range slices.Concat(c.Membership().Invites(), c.Membership().OthersPendingInvites()) {
		if !i.IsByName() || i.Author == c.Facts().Self() || !c.Facts().State().IsHonoured(&i.Invite) {
			continue
		}
		account := i.Guest.String()
		isMember := c.Facts().State().DevicesOf(i.Guest) > 0
		if !isMember && !slices.ContainsFunc(v.Invited, func(p demes.PersonView) bool { return p.Account == account }) {
			v.Invited = append(v.Invited, demes.PersonView{Account: account, Name: cmp.Or(wire.GetLine(i.GuestName), account[:8])})
		}
	}
}

// unarrivedOf returns the accounts that were admitted by prekeys, and from which nothing has come.
func unarrivedOf(c *chat.Chat, offers Offers) []string {
	return slices.DeleteFunc(slices.Clone(offers.Prepared), func(account string) bool {
		for d, m := range c.Facts().State().Members {
			if m.Account.String() == account && c.HasHeardFrom(d) {
				return true
			}
		}
		return false
	})
}

// WithoutUnarrived deletes the system messages about people who are only admitted in advance.
func (f *Feed) WithoutUnarrived(c *chat.Chat, changes []demes.ChangeView) []demes.ChangeView {
	if len(changes) == 0 {
		return changes
	}
	unarrived := unarrivedOf(c, f.cfg.Offers(f.id))
	return slices.DeleteFunc(changes, func(change demes.ChangeView) bool {
		return change.Member != nil && slices.Contains(unarrived, change.Member.Account)
	})
}
