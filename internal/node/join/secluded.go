package join

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A join into a chat that the user has not accepted shows no stranger where this device is (spec/members.md#requests).

// requestedBy returns who has added the user to the chat, if the user has not accepted it.
func (j *join) requestedBy() (account demes.AccountID, isRequest bool) {
	if !j.offered && !j.returns {
		return account, false
	}
	by := j.joins.cfg.Consent.RequestedBy(j.chat)
	if by == nil {
		return account, false
	}
	account, _ = demes.ParseAccountID(by.Account) // it was checked
	return account, true
}

// isSecluded reports whether the user has not accepted the chat.
func (j *join) isSecluded() bool {
	_, isRequest := j.requestedBy()
	return isRequest
}

// dialable returns the contacts to which the join may connect.
func (j *join) dialable() contacts {
	if !j.isSecluded() {
		return j.currentContacts()
	}
	return slices.DeleteFunc(slices.Clone(j.currentContacts()), j.isStranger)
}

// isStranger reports whether a contact is neither the inviter's, a keeper, the user's, nor known from another chat.
func (j *join) isStranger(c *wire.Contact) bool {
	device := wire.Device(c.GetDevice())
	isInviter := j.link != nil && device == wire.Device(j.link.GetContacts()[0].GetDevice())
	isOwn := j.returns && !j.offered && c.GetName() == ""
	return !isInviter && !isOwn && !c.GetKeeper() && !j.joins.cfg.Chats.IsDialled(device)
}
