package directory

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/node/runner"
)

// SharesAcceptedChat reports whether an account is a member of an active chat that the user has agreed to be in. It does
// not block.
func (d *Directory) SharesAcceptedChat(text string) bool {
	account, err := demes.ParseAccountID(text)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(d.cfg.Chats.Shown(), func(r *runner.Runner) bool {
		s := r.Summary()
		isAccepted := s.IsLive() && !s.IsRequest && !d.cfg.Consent.IsRequest(r.ID)
		return isAccepted && slices.ContainsFunc(s.Members, func(m summary.Member) bool { return m.Account == account && !m.IsKeeper })
	})
}

// IsFromStranger reports whether a chat is a request by somebody with whom the user shares no accepted chat. It does not
// block.
func (d *Directory) IsFromStranger(id demes.ChatID) bool {
	by := d.cfg.Consent.RequestedBy(id)
	return by != nil && !d.SharesAcceptedChat(by.Account)
}

// MayBringChats reports whether a person may have this device join further chats, which connects it to them. They must
// not be known only as a member of somebody else's request.
func (d *Directory) MayBringChats(account demes.AccountID) bool {
	for _, r := range d.cfg.Chats.All() {
		by := d.cfg.Consent.RequestedBy(r.ID)
		isKnown := by == nil || by.Account == account.String() || account == d.cfg.Me.Account
		for m := range r.Summary().People {
			if isKnown && m.Account == account {
				return true
			}
		}
	}
	return false
}
