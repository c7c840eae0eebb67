package session

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// HasAdminRights reports whether the given device was the chat's founder or an admin at the given log index. An
// index of 0 means now. Losing the role thus does not invalidate the device's earlier events.
func (ro *Roster) HasAdminRights(by demes.DeviceID, index uint64) bool {
	m := ro.facts.state.Members[by]
	isAdmin := m != nil && m.Role != demes.RoleMember
	wasAdmin := index != 0 && index <= ro.devices[by].GetLedUntil()
	return isAdmin || wasAdmin
}

// MayPin reports whether the given device may pin and unpin messages. That requires admin rights, except in a chat
// created without a title. index is the log index of the event being authorized, or 0 if it is uncommitted.
func (ro *Roster) MayPin(by demes.DeviceID, index uint64) bool {
	return ro.facts.state.Title == "" || ro.HasAdminRights(by, index)
}

// MayChooseRelays reports whether the given device may turn offline delivery through relays on and off. That
// requires admin rights, except in a chat of two. index is the log index of the event being authorized, or 0 if it
// is uncommitted.
func (ro *Roster) MayChooseRelays(by demes.DeviceID, index uint64) bool {
	return ro.HasAdminRights(by, index) || len(ro.facts.state.People()) <= 2
}

// IsPrivate reports whether the chat was created without a title, and has at most two people.
func (ro *Roster) IsPrivate() bool {
	return ro.facts.state.Title == "" && len(ro.facts.state.People()) <= 2
}

// MaySetTimer reports whether the given device may change the chat's timer. That requires admin rights, except in a
// private chat. index is the log index of the event being authorized, or 0 if it is uncommitted.
func (ro *Roster) MaySetTimer(by demes.DeviceID, index uint64) bool {
	return ro.HasAdminRights(by, index) || ro.IsPrivate()
}

// mayChangeBoard reports whether the given device may make the given change to the chat's board (shared metadata,
// such as pins and the picture). Its rights are checked as of the given log index.
func (ro *Roster) mayChangeBoard(by demes.DeviceID, a *wire.Amend, index uint64) bool {
	// Anyone may change their own profile picture or renew the secret for offline delivery.
	switch {
	case a.GetBoard().GetPortrait() != nil || a.GetBoard().GetMailbox().GetRenews() || ro.facts.config.Planted.Has(planted.Usurped):
		return true
	case wire.IsPin(a):
		return ro.MayPin(by, index)
	case a.GetBoard().GetMailbox() != nil:
		return ro.MayChooseRelays(by, index)
	case wire.IsTimerRequest(a):
		return ro.MaySetTimer(by, index)
	}
	return ro.HasAdminRights(by, index)
}
