package wording

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/console"
)

// Summary is a chat's problem or its state, for a table. demes status --verbose shows both,
// and what to do about the problem.
func Summary(chat demes.ChatView) string {
	if problem := chat.Problem; problem != nil {
		return "! " + problem.Title
	}
	return StateOf(chat)
}

// StateOf says in a few words how a chat is.
func StateOf(chat demes.ChatView) string {
	state := string(chat.Phase)
	switch {
	case chat.Apart != nil:
		state += ", " + ApartAdvice(chat)
	case chat.OffersContinue:
		state += ", a change waits: to go on, run " + commandFor(chat, "chat continue")
	case IsHostStalled(chat):
		state += fmt.Sprintf(", nothing gets through at %s's device: see %s", chat.Host.Name, commandFor(chat, "chat continue"))
	case chat.Phase == demes.PhaseLive && chat.Mode == demes.ModeProvisional:
		state += ", waiting for " + cmp.Or(chat.WaitingText, "members")
		if changes := PendingChanges(chat); changes != "" {
			state += " (" + changes + ")"
		} else if chat.MembersChanging {
			state += " (to change members)"
		}
	}
	if advice := UpdateAdvice(chat); advice != "" {
		state += ". " + advice
	}
	if chat.CatchingUp != nil {
		state += fmt.Sprintf(", catching up: %d of %d", chat.CatchingUp.Done, chat.CatchingUp.Total)
	}
	if len(chat.Knocks) > 0 {
		state += fmt.Sprintf(", %d asking to join (see demes member knocks)", len(chat.Knocks))
	}
	return state + consentState(chat) + anewState(chat) + preferencesState(chat.Desk)
}

// anewState continues a chat's state with the chat that replaces it, or that it asks to replace.
func anewState(chat demes.ChatView) string {
	switch {
	case chat.Successor != "":
		return ", goes on in " + Short(chat.Successor)
	case chat.Anew != nil && chat.Request != nil:
		return ", starts " + Short(chat.Anew.Chat) + " anew"
	}
	return ""
}

// AdminQuestion asks a group's only admin to name a second.
func AdminQuestion(chat demes.ChatView) string {
	role := commandFor(chat, "member role")
	return "You are the only admin of " + console.InQuotes(chat.Title) + ". Without you, nobody could remove a member.\n" +
		"  To name a second: " + role + " NAME admin\n" +
		"  To decline:       " + role + " --only-me"
}

// consentState continues a chat's state with what the user has not agreed to.
func consentState(chat demes.ChatView) string {
	switch {
	case chat.Blocked:
		return ", blocked"
	case chat.Request != nil:
		return ", request from " + chat.Request.Name + " (see demes chat accept)"
	}
	return ""
}

// preferencesState continues a chat's state with what only this user sees.
func preferencesState(prefs demes.DeskView) (words string) {
	if prefs.Pinned {
		words += ", pinned"
	}
	if prefs.MarkedUnread {
		words += ", marked unread"
	}
	if prefs.Archived {
		words += ", archived"
	}
	if prefs.Notify == demes.NotifyNone || prefs.MutedUntil != nil {
		words += ", muted"
	}
	return words
}

// RejoinState says in a few words why this device is not back in a chat yet.
func RejoinState(join demes.JoinView) string {
	switch {
	case IsMailed(join):
		return "rejoining: the request is in the mailbox"
	case join.Problem != nil:
		return "! " + join.Problem.Title
	case join.Waits != "":
		return "rejoining, waiting for " + join.Waits
	}
	return "rejoining"
}

// ApartAdvice says in one line what brings this device and the others of a chat together.
func ApartAdvice(chat demes.ChatView) string {
	all, one := ApartNames(chat.Apart, "and"), ApartNames(chat.Apart, "or")
	switch chat.Apart.Step {
	case demes.ApartMoving:
		return "this device is joining " + all + " by itself: nothing to do"
	case demes.ApartConfirm:
		if len(ApartCosts(chat.Apart)) > 0 {
			return fmt.Sprintf("another copy goes on with %s: to read what joining them would change, run %s", all, commandFor(chat, "chat join-them"))
		}
		return fmt.Sprintf("another copy goes on with %s: if you know them, run %s", all, commandFor(chat, "chat join-them"))
	case demes.ApartKnocking:
		advice := "you joined while some were away: wait for " + one + " to let you in"
		if chat.Apart.Code != "" {
			advice += " (code " + console.Plain(chat.Apart.Code) + ")"
		}
		return advice
	case demes.ApartAskInvite:
		return "the others go on without this device: ask " + one + " for a new invite, then run demes join LINK"
	case demes.ApartInvite:
		return fmt.Sprintf("this device is unknown to %s: send them the link that you get with %s", all, commandFor(chat, "invite"))
	}
	return "another copy goes on with " + all // a step of a newer node
}

// ApartCosts returns the lines that say what joining another copy would undo, and whom it would overrule.
func ApartCosts(apart *demes.ApartView) (lines []string) {
	if len(apart.Overruled) > 0 {
		lines = append(lines, "The votes in this copy are with "+Sentence(apart.Overruled)+".",
			"Unless those devices are gone for good, do nothing: the others come back by themselves.")
	}
	if len(apart.Undone) > 0 {
		lines = append(lines, "Joining "+ApartNames(apart, "and")+" may undo these changes:")
	}
	for _, change := range apart.Undone {
		lines = append(lines, "  "+console.Plain(Change(change)))
	}
	return lines
}

// ApartNames lists the members who go on in another branch of a chat.
func ApartNames(apart *demes.ApartView, conjunction string) string {
	return cmp.Or(nameList(apart.People, conjunction), "other members")
}

// commandFor is a command about one chat, ready to be copied.
func commandFor(chat demes.ChatView, command string) string {
	return "demes " + command + " -c " + Short(chat.ID)
}

// IsHostStalled reports whether the chat has a host that has long done nothing for this device.
func IsHostStalled(chat demes.ChatView) bool {
	return chat.Host != nil && CanContinueWithout(chat, chat.Host.Device)
}

// CanContinueWithout reports whether the node offers to continue a chat without a device.
func CanContinueWithout(chat demes.ChatView, device string) bool {
	return slices.ContainsFunc(chat.CanContinue, func(p demes.Peer) bool { return p.Device == device })
}

// JoinProgress says in one line how far a join is. It is empty when the join failed.
func JoinProgress(join demes.JoinView) string {
	line := map[demes.JoinState]string{
		demes.JoinConnecting: "connecting",
		demes.JoinKnocking:   "waiting for a member to let you in",
		demes.JoinWaiting:    "accepted; waiting for members to come online",
		demes.JoinJoined:     "joined",
	}[join.State]
	switch {
	case line == "":
		return ""
	case IsMailed(join):
		line = mailedJoin(join)
	case join.Problem != nil:
		line = join.Problem.Title + ": " + join.Problem.Detail
	case join.State == demes.JoinKnocking && join.NeedsApproval:
		line = "waiting for an admin to let you in"
	case join.State == demes.JoinWaiting && join.Waits != "":
		line = "accepted; waiting for " + join.Waits
	}
	for _, device := range join.AwaitedDevices {
		line = strings.TrimSuffix(line, ".") + ". Only if it is lost: demes device revoke " + Short(device)
	}
	if join.Code != "" {
		line += "; both of you must see the code " + join.Code
	}
	return console.Plain(line)
}

// JoinSummary is JoinProgress for a table.
func JoinSummary(join demes.JoinView) string {
	switch {
	case join.PrivateWith != nil && IsMailed(join):
		return join.PrivateWith.Name + " has begun a chat with you: it opens after their next visit"
	case join.PrivateWith != nil && !join.Unreachable:
		return join.PrivateWith.Name + " has begun a chat with you: connecting"
	case IsMailed(join), join.State == demes.JoinWaiting && join.Waits == "":
		return JoinProgress(join)
	case join.Unreachable && join.Problem != nil:
		return join.Problem.Title
	case join.State == demes.JoinConnecting && join.Waits != "":
		return "waiting for " + join.Waits
	case join.State == demes.JoinConnecting && join.Problem != nil:
		return join.Problem.Title
	}
	join.Problem = nil
	return JoinProgress(join)
}

// DismissJoin says how to remove a failed join from the lists.
func DismissJoin(join demes.JoinView) string {
	return "To dismiss this: demes chat joins cancel " + Short(join.Join)
}
