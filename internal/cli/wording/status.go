package wording

import (
	"slices"

	"github.com/demes-chat/demes"
)

const closeSign = "You can close DeMes"

var statusSigns = map[demes.StatusCause]string{
	demes.StatusRemoved:       RemovalSign,
	demes.StatusStalled:       "Nothing gets through at the host's device",
	demes.StatusNoKeys:        "This device gets new keys when the missing members are back",
	demes.StatusAwaitsMember:  "Not sent yet. It goes out when another member has opened DeMes, and you open it again",
	demes.StatusPosting:       "Not sent yet. Keep DeMes open",
	demes.StatusPartlyPosted:  UnpostedSign,
	demes.StatusOverdue:       "A change waits for members who are away",
	demes.StatusUnsent:        "Not sent yet. It goes out when another member is online",
	demes.StatusConsent:       "This chat has a mailbox, which this device does not use",
	demes.StatusFilesLater:    "Files go out over the next days, when DeMes is open: the mailbox has a daily limit",
	demes.StatusFilesTomorrow: "A file goes out tomorrow, when DeMes is open: today's limit for the mailbox is reached",
}

// Status words a chat's status. It is empty if there is none. The messages only add the progress of their files.
func Status(chat demes.ChatView, messages ...demes.MessageView) string {
	cause := chat.StatusCause()
	switch cause {
	case demes.StatusInvited:
		return invitedSign(chat)
	case demes.StatusIncompatible:
		return UpdateAdvice(chat) + ". Messages may wait until then"
	case demes.StatusUnreachable:
		return Unreachable(chat)
	case demes.StatusBehind:
		sign, _ := BehindSign(chat)
		return sign
	case demes.StatusMailed:
		return mailedSign(chat)
	case demes.StatusStored:
		return withClosing(chat, "The server has it for the others")
	case demes.StatusPartlyDelivered:
		return "Everyone but " + demes.NamesTitle(chat.Status.Lacking) + " has your last message"
	case demes.StatusChange:
		return "A change of members waits for " + chat.WaitingText
	case demes.StatusKnocks, demes.StatusInvite:
		return "Guests have to wait for " + chat.WaitingText
	}
	if cause == demes.StatusUnsent && chat.Status.Expires {
		return statusSigns[cause] + ", unless it has disappeared by then"
	}
	if cause == demes.StatusPosting && anyFileWaits(messages, demes.WaitsForPosting) {
		return statusSigns[cause] + ": " + postingProgress(messages)
	}
	return statusSigns[cause]
}

// UpdateAdvice says who has to update before all devices of a chat can connect. It is empty if nobody has to.
func UpdateAdvice(chat demes.ChatView) string {
	var older []demes.Peer
	for _, m := range chat.Members {
		if m.Incompatible && m.Release == demes.ReleaseNewer {
			return "You have to update DeMes"
		}
		if m.Incompatible {
			older = append(older, demes.Peer{Device: m.Device, Name: m.Name})
		}
	}
	if len(older) == 0 {
		return ""
	}
	if slices.ContainsFunc(older, func(p demes.Peer) bool { return p.Name != older[0].Name }) {
		return Sentence(older) + " have to update DeMes"
	}
	return Sentence(older) + " has to update DeMes"
}

// AwaitsUpdate reports whether a chat has no host, and a voter that cannot connect before an update.
func AwaitsUpdate(chat demes.ChatView) bool {
	return chat.Host == nil && slices.ContainsFunc(chat.Members, func(m demes.MemberView) bool { return m.Council && m.Incompatible })
}

func invitedSign(chat demes.ChatView) string {
	sign := "Waiting for " + demes.NamesTitle(chat.Invited)
	if chat.Status.ComeBack {
		return sign + " to join. You can close DeMes, but have to come back"
	}
	return withClosing(chat, sign+" to open DeMes")
}

// withClosing adds to a sign that DeMes can be closed, if the chat's status says so.
func withClosing(chat demes.ChatView, sign string) string {
	if !chat.Status.CanClose {
		return sign
	}
	if sign == "" {
		return closeSign
	}
	return sign + ". " + closeSign
}

// HasUnsent reports whether a chat's status is that something has yet to leave this device.
func HasUnsent(chat demes.ChatView) bool {
	if chat.StatusCause() == demes.StatusInvited {
		return chat.Status.ComeBack
	}
	return slices.Contains([]demes.StatusCause{
		demes.StatusAwaitsMember, demes.StatusPosting, demes.StatusPartlyPosted, demes.StatusUnsent,
		demes.StatusFilesLater, demes.StatusFilesTomorrow,
	}, chat.StatusCause())
}
