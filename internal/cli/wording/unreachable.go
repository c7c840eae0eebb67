package wording

import (
	"slices"

	"github.com/demes-chat/demes"
)

// UnreachableState takes the place of "offline" for a device whose network cannot connect to this one.
const UnreachableState = "your networks cannot connect"

// ConnectionAdvice says what helps a call or a large file to pass between networks that cannot connect.
const ConnectionAdvice = "Calls and large files need another network, such as a home Wi-Fi, or your own server (demes invite --keeper)."

const tryAnotherNetwork = "Try another network, such as a home Wi-Fi."

// unreachableDevices returns the devices that cannot connect, of other people who have none online.
func unreachableDevices(chat demes.ChatView) []demes.MemberView {
	isHere := map[string]bool{}
	for _, m := range chat.Members {
		isHere[m.Account] = isHere[m.Account] || m.Online && !m.Keeper
	}
	return slices.DeleteFunc(slices.Clone(chat.Members), func(m demes.MemberView) bool {
		isOut := m.Keeper || m.Revoked || m.Leaving
		return !m.Unreachable || isOut || isHere[m.Account]
	})
}

// Unreachable names the people of a chat whose networks cannot connect to this one. It is empty if there are none.
// They may have gone offline since, so it speaks only of the networks.
func Unreachable(chat demes.ChatView) string {
	var accounts, names []string
	for _, m := range unreachableDevices(chat) {
		if !slices.Contains(accounts, m.Account) {
			accounts, names = append(accounts, m.Account), append(names, m.Name)
		}
	}
	switch len(names) {
	case 0:
		return ""
	case 1:
		return "Your network and " + names[0] + "'s cannot connect"
	}
	return "Your network cannot connect to those of " + listNames(names)
}

// UnreachableAdvice says what still arrives between networks that cannot connect, and what helps. hasAgreed: this
// device uses mailboxes. mayChange: the user may turn on the chat's mailbox.
//
// Members learn of a new mailbox or keeper only over a connection, so neither helps before there has been one.
func UnreachableAdvice(chat demes.ChatView, hasAgreed, mayChange bool) string {
	const later = tryAnotherNetwork + " Once you have connected there, a mailbox or your own server keeps you in touch. "
	// A chat also counts as having a mailbox while the choice of one has reached nobody.
	allRead := !slices.ContainsFunc(unreachableDevices(chat), func(m demes.MemberView) bool { return m.NoMailbox || !m.ByMail })
	switch {
	case chat.Mailbox && !hasAgreed:
		return tryAnotherNetwork + " " + ConsentAdvice
	case chat.Mailbox && allRead:
		return "Texts and small files arrive by mailbox. " + ConnectionAdvice
	case chat.Mailbox:
		return tryAnotherNetwork + " The mailbox helps only once both sides have heard of it and agreed to it."
	case mayChange:
		return later + "To turn on the mailbox: " + commandFor(chat, "chat mailbox on")
	}
	return later + "The founder or an admin can turn on the mailbox."
}

// GuestAdvice is UnreachableAdvice for the inviter of a guest who cannot connect. A link tells the guest of a mailbox.
func GuestAdvice(chat demes.ChatView, hasAgreed, mayChange bool) string {
	const otherwise = "Try another network, or "
	turnOn := commandFor(chat, "chat mailbox on")
	switch {
	case chat.Mailbox:
		turnOn = "demes node network --mailboxes on"
	case !mayChange:
		return otherwise + "ask the founder or an admin to turn on the mailbox, and send a new link."
	case !hasAgreed:
		turnOn = "demes node network --mailboxes on, and then: " + turnOn
	}
	return otherwise + "send a new link after you have turned on the mailbox: " + turnOn
}

// IsCutOff reports whether a file waits for a connection that the networks do not allow.
func IsCutOff(chat demes.ChatView, f demes.FileView) bool {
	switch {
	case f.Waits != demes.WaitsForConnection:
		return false
	case f.WaitsFor == nil:
		return Unreachable(chat) != ""
	}
	return slices.ContainsFunc(chat.Members, func(m demes.MemberView) bool { return m.Unreachable && m.Device == f.WaitsFor.Device })
}
