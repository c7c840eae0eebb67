package session

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Consent exposes the user's privacy choices: blocked people, unaccepted chats and hidden activity
// (spec/members.md#consent). Its results can change between turns.
type Consent interface {
	IsBlocked(account demes.AccountID) bool
	// BlockedAs returns the name that a person had when they were blocked, or "" if it is unknown.
	BlockedAs(account demes.AccountID) string
	// IsRequest reports whether someone else added the user to the chat and the user has not accepted it yet.
	IsRequest(chat demes.ChatID) bool
	// HidesRead reports whether read receipts are withheld from other people.
	HidesRead() bool
	// Unseen returns a counter that is odd while the user hides their last-seen time. See Reads.UnseenOf.
	Unseen() uint64
}

// Blocks reports whether the user has blocked the owner of device d.
func (ro *Roster) Blocks(d demes.DeviceID) bool {
	return ro.facts.config.Consent != nil && ro.facts.config.Consent.IsBlocked(ro.PersonOf(d))
}

// otherPeople reports whether the chat has people other than the user, and whether at least one of them is welcome
// (not blocked by the user).
func (ro *Roster) otherPeople() (some, welcome bool) {
	for d := range ro.facts.state.Members {
		if ro.IsMine(d) {
			continue
		}
		some = true
		if !ro.Blocks(d) {
			return true, true
		}
	}
	return some, false
}

// IsBlocked reports whether the chat has other people and the user has blocked all of them.
func (ro *Roster) IsBlocked() bool {
	some, welcome := ro.otherPeople()
	return some && !welcome
}

// BlockOf returns the restrictions that the user's block list places on device d, or 0 if its owner is not
// blocked.
func (ro *Roster) BlockOf(d demes.DeviceID) policy.Standing {
	if !ro.Blocks(d) {
		return 0
	}
	_, welcome := ro.otherPeople()
	_, reopened := ro.NeedsConsent()
	return policy.Blocked | policy.ShutOut.If(!welcome || reopened)
}

// When someone joins a fully blocked chat, the user must accept the chat again, and its blocked people stay shut
// out until then. Otherwise they could evade the block by inviting someone.

// blockedValue is the storage key written when a commit is applied in a blocked chat. Its value is the log index
// before the commit, followed by a blocked device's ID.
var blockedValue = storekey.NewChat("blocked", storekey.OfChat, storekey.KeptOnRejoin)

// RecordBlocked persistently marks the chat as blocked if the user has blocked everyone else in it. The chat then
// stays blocked even if someone new is invited. Call it before applying an MLS commit, which may add members.
func (ro *Roster) RecordBlocked() {
	if !ro.IsBlocked() {
		return
	}
	members := demes.SortedDevices(ro.facts.state.Members)
	ro.blocked = append(journal.Number(ro.facts.state.Head.Index), members[slices.IndexFunc(members, ro.Blocks)][:]...)
	ro.out.Put(blockedValue, ro.blocked)
}

// NeedsConsent reports whether the user must accept the chat again before taking part. That is required when the
// user had blocked everyone else in it and the membership then changed. It also returns a device of one of the
// blocked people.
func (ro *Roster) NeedsConsent() (d demes.DeviceID, is bool) {
	if len(ro.blocked) < 8 {
		return d, false
	}
	d = wire.Device(ro.blocked[8:])
	// Unblocking that person also reopens the chat.
	return d, ro.Blocks(d)
}

// Accept records that the user agrees to take part in the chat again. It applies when a new person joins a chat in
// which the user had blocked everyone else. The chat then becomes an ordinary group.
func (ro *Roster) Accept() {
	if len(ro.blocked) > 0 {
		ro.blocked = nil
		ro.out.Put(blockedValue, nil)
		ro.out.Notify(Notice{Kind: NoticeMembers})
	}
}

// AcceptByWriting unblocks the chat if committed event e is a message that the user wrote after the chat was
// blocked. Writing implies that the user agrees to take part again.
func (ro *Roster) AcceptByWriting(e *demes.Event) {
	if len(ro.blocked) == 0 {
		return
	}
	isOwnMessage := e.Kind == demes.KindMessage && ro.IsMine(e.ID.Device)
	if isOwnMessage && e.Seen.Index > journal.ReadNumber(ro.blocked) {
		ro.Accept()
	}
}

// IsSilent reports whether the chat must suppress notifications, read receipts and typing indicators because it is
// blocked or not yet accepted.
func (ro *Roster) IsSilent() bool {
	_, reopened := ro.NeedsConsent()
	consent := ro.facts.config.Consent
	if consent == nil {
		return false
	}
	return consent.IsRequest(ro.facts.chatID) || reopened || ro.IsBlocked()
}

// IsSecluded reports whether this device has joined as a request, and its user has not accepted it. It then publishes no
// address, and dials only the devices that MayDial allows (spec/members.md#requests).
func (ro *Roster) IsSecluded() bool {
	if !wire.IsRequest(ro.ownAddresses()) {
		return false
	}
	consent := ro.facts.config.Consent
	isOpen := consent != nil && consent.IsRequest(ro.facts.chatID)
	isDeclined := ro.isDeleted || ro.facts.Gone() || ro.facts.Phase() == demes.PhaseLeft
	return isOpen || isDeclined
}

// MarkDeleted records that the user has deleted the chat. Consent then forgets whether it was a request.
func (ro *Roster) MarkDeleted() { ro.isDeleted = true }

// MayDial reports whether this chat may make a connection to d, which reveals this device's address.
func (ro *Roster) MayDial(d demes.DeviceID) bool {
	if !ro.IsSecluded() {
		return true
	}
	isInviter := wire.IsRequestBy(ro.ownAddresses(), ro.PersonOf(d))
	return isInviter || ro.IsMine(d) || ro.facts.state.Keepers[d] != nil
}

// ownAddresses returns this device's addresses in the log, also after its removal.
func (ro *Roster) ownAddresses() []string {
	if me := ro.facts.state.Members[ro.facts.self]; me != nil {
		return me.Addresses
	}
	return ro.LastAddresses(ro.facts.self)
}

// HidesRead reports whether the user's read receipts are sent only to their own devices.
func (ro *Roster) HidesRead() bool {
	return ro.facts.config.Consent != nil && ro.facts.config.Consent.HidesRead()
}
