package wording

import (
	"slices"
	"strings"

	"github.com/demes-chat/demes"
)

// maxNames is how many people a mailbox status line names.
const maxNames = 3

// RemovalSign takes the place of any promise of delivery while the user's own removal waits.
const RemovalSign = "You are being removed from this chat. What you write may reach nobody"

// ConsentAdvice is for a device that does not use its chat's mailbox.
const ConsentAdvice = "This chat has a mailbox, which this device does not use. To agree: demes node network --mailboxes on"

// What a mailbox lacks, or may still get.
const (
	UnpostedSign   = "Not sent to everybody yet. Keep DeMes open"
	RevocationSign = "A mailbox does not have the news of a revoked device yet. Keep DeMes open"
	ClosingSign    = "The mailbox is being turned off. Until the members have been told through it, messages may still be left there"
)

// IsWorking reports whether a relay is known to take messages.
func IsWorking(relay demes.RelayView) bool {
	return relay.State == demes.RelayReady || relay.State == demes.RelayIdle || relay.State == demes.RelayLimited
}

// MayWork reports whether a relay is not known to fail.
func MayWork(relay demes.RelayView) bool {
	return relay.State != demes.RelayUnreachable && relay.State != demes.RelayRefused
}

// RelayState says whether a relay works, and why not.
func RelayState(relay demes.RelayView) string {
	switch {
	case relay.Reason == demes.RelayKeepsMessages:
		return string(relay.State) + ": It may keep messages for ever."
	case relay.State == demes.RelayReady, relay.Detail == "":
		return string(relay.State)
	}
	return string(relay.State) + ": " + relay.Detail
}

// IsUnsent reports whether neither a relay nor another device is known to have a message.
func IsUnsent(m demes.MessageView) bool {
	return !m.Mailed && (m.State == demes.StatePending || m.OnlyHere)
}

// mailedSign says who gets a message that a relay has. It promises nothing for people who may never read the mailbox.
func mailedSign(chat demes.ChatView) string {
	var sentences []string
	readers, rest := otherPeople(chat)
	if len(readers)+len(rest) == 0 && len(chat.Removing) > 0 {
		return withClosing(chat, "")
	}
	if len(readers) > 0 && areAllLongAway(chat) {
		sentences = append(sentences, withClosing(chat, "Nothing has come from "+listNames(readers)+" for weeks. This is kept for them"))
	} else if len(readers) > 0 || len(rest) == 0 {
		sentences = append(sentences, withClosing(chat, "Waiting for "+listNames(readers)))
	}
	when := "when you are online together"
	if Unreachable(chat) != "" {
		when = "when you can connect"
	}
	if len(rest) > maxNames {
		sentences = append(sentences, "Some may get this only "+when)
	} else if len(rest) > 0 {
		sentences = append(sentences, "It may reach "+listNames(rest)+" only "+when)
	}
	return strings.Join(sentences, ". ")
}

// areAllLongAway reports whether all other devices that use the mailbox are long away.
func areAllLongAway(chat demes.ChatView) bool {
	return !slices.ContainsFunc(chat.Members, func(m demes.MemberView) bool {
		return m.Device != chat.Me && !m.Keeper && !m.NoMailbox
	})
}

// BehindSign says that a chat lacks messages which the mailbox no longer has, and what to do. Both are empty otherwise.
func BehindSign(chat demes.ChatView) (sign, advice string) {
	switch chat.Behind {
	case demes.BehindKnown:
		return "Some messages are missing", "They come after another member has opened DeMes. Look again in a few days."
	case demes.BehindPossible:
		return "You were away for long, so messages may be missing", "Look again in a few days."
	}
	return "", ""
}

// otherPeople returns the names of a chat's other people who stay: those with a device that reads the mailbox, and the
// rest.
func otherPeople(chat demes.ChatView) (readers, rest []string) {
	seen, reads := map[string]bool{}, map[string]bool{}
	for _, p := range chat.Removing {
		seen[p.Account] = true
	}
	for _, m := range chat.Members {
		seen[m.Account] = seen[m.Account] || m.Device == chat.Me
		usesMail := m.LongAway || !m.NoMailbox && !m.Keeper
		reads[m.Account] = reads[m.Account] || usesMail
	}
	for _, m := range chat.Members {
		if m.Keeper || seen[m.Account] {
			continue
		}
		seen[m.Account] = true
		if reads[m.Account] {
			readers = append(readers, m.Name)
		} else {
			rest = append(rest, m.Name)
		}
	}
	return readers, rest
}

// listNames joins a few names, and calls more "the others".
func listNames(names []string) string {
	switch last := len(names) - 1; {
	case last < 0 || last >= maxNames:
		return "the others"
	case last == 0:
		return names[0]
	default:
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
}

// IsMailed reports whether a join waits with its request at a relay.
func IsMailed(join demes.JoinView) bool {
	return join.Mailed && join.State == demes.JoinConnecting
}

// mailedJoin returns the node's words on whom a request at a relay waits for, as a line of progress.
func mailedJoin(join demes.JoinView) string {
	if join.Problem == nil || join.Problem.Detail == "" {
		return "the request is in the mailbox"
	}
	detail := strings.TrimSuffix(join.Problem.Detail, ". You can close DeMes.")
	return strings.ToLower(detail[:1]) + detail[1:]
}
