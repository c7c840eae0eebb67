package join

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// By mail, joining an offered private chat takes another visit of its founder. It is shown meanwhile, so that the user
// does not begin a second one (spec/members.md#offers).

// inviter returns the account that has made the join's link.
func (j *join) inviter() demes.AccountID { return demes.AccountID(wire.HashOf(j.link.GetAccount())) }

func (j *join) isPrivateOffer() bool { return j.offered && j.link.GetPrivate() }

func (j *join) isBlockedOffer() bool { return j.offered && j.joins.cfg.Consent.IsBlocked(j.inviter()) }

// privatePartner returns who has offered this private chat, or nil for any other join. It prefers the name that the
// user knows to the link's.
func (j *join) privatePartner() *demes.PersonView {
	if !j.isPrivateOffer() {
		return nil
	}
	account := j.inviter().String()
	if by := j.joins.cfg.Consent.RequestedBy(j.chat); by != nil && by.Account == account {
		return by
	}
	return &demes.PersonView{Account: account, Name: cmp.Or(j.view.InvitedBy, account[:8])}
}

// isSamePrivateOffer reports whether both joins follow offers of one private chat, as after a renewal.
func (j *join) isSamePrivateOffer(other *join) bool {
	return j.isPrivateOffer() && other.isPrivateOffer() && j.chat == other.chat
}

// shown returns the waiting joins that the user sees. It omits the offers of blocked people, those of a private chat
// whose maker is revoked, and all but the newest of one private chat.
func (s *Joins) shown() (out []*join) {
	for _, j := range s.waiting() {
		isVoid := j.isPrivateOffer() && s.cfg.Revoked.Has(j.inviter(), wire.Device(j.link.GetContacts()[0].GetDevice()))
		if !j.isBlockedOffer() && !isVoid {
			out = append(slices.DeleteFunc(out, j.isSamePrivateOffer), j)
		}
	}
	return out
}

// OfferedChats returns the private chats that others have begun with the user, and that this device is still joining.
func (s *Joins) OfferedChats() []demes.JoinView {
	return views(slices.DeleteFunc(s.shown(), func(j *join) bool { return !j.isPrivateOffer() }))
}

// PublishOffers notifies the UI of the joins that an account has offered, after it was blocked or unblocked.
func (s *Joins) PublishOffers(by demes.AccountID) {
	for _, j := range s.waiting() {
		if j.offered && j.inviter() == by {
			j.publish()
		}
	}
}
