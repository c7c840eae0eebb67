package wording

import (
	"cmp"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/console"
)

// PendingChanges names who is joining a chat and who is being removed. It is empty if nobody is.
func PendingChanges(chat demes.ChatView) string {
	var parts []string
	for _, p := range chat.Joining {
		if IsMember(chat, p) {
			parts = append(parts, p.Name+" is joining with a new device")
		} else {
			parts = append(parts, p.Name+" is joining")
		}
	}
	for _, p := range chat.Removing {
		if isUser(chat, p.Account) {
			parts = append(parts, "you are being removed")
		} else {
			parts = append(parts, p.Name+" is being removed")
		}
	}
	return console.Plain(strings.Join(parts, ", "))
}

// IsMember reports whether a person has a device in a chat.
func IsMember(chat demes.ChatView, p demes.PersonView) bool {
	return slices.ContainsFunc(chat.Members, func(m demes.MemberView) bool { return m.Account == p.Account })
}

func isUser(chat demes.ChatView, account string) bool {
	return slices.ContainsFunc(chat.Members, func(m demes.MemberView) bool { return m.Device == chat.Me && m.Account == account })
}

// Waiting marks a change that has not settled, and says for whom it waits if that is known.
func Waiting(chat demes.ChatView) string {
	if who := cmp.Or(chat.WaitingText, Granter(chat)); who != "" {
		return "waiting for " + who
	}
	return "waiting"
}

// Granter names the admin whose device has yet to grant a requested timer. It is empty if none waits.
func Granter(chat demes.ChatView) string {
	for _, change := range chat.PendingChanges {
		if change.Via != nil {
			return change.Via.Name
		}
	}
	return ""
}

// Role names a member's role, and the one that waits.
func Role(m demes.MemberView) string {
	if m.PendingRole == "" {
		return string(m.Role)
	}
	return string(m.Role) + " (waiting: " + string(m.PendingRole) + ")"
}
