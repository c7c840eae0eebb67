package contents

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// An amend is stranded if another device of the user made it, the log lacks it, and it is set aside on this
// device. That is typical of a restored backup whose device was lost before it could send. The user sees a
// stranded amend as done, so this device resubmits it as its own (spec/members.md#restored-chats).

// strandedCache caches the IDs of the stranded amends, so that most turns need not scan all set-aside events.
type strandedCache struct {
	ids     []demes.EventID
	isValid bool
}

// stranded returns the edits, deletions and reactions that the user made on another device but that never reached
// the log, oldest first. Such stranded changes typically come from a restored backup.
func (as *Aside) stranded() (out []amend) {
	cache := &as.events.stranded
	candidates := cache.ids
	if !cache.isValid {
		candidates = as.events.order
	}
	cache.ids, cache.isValid = nil, true
	for _, id := range candidates {
		if !as.events.has(id) || !as.isMissingOwn(id) {
			continue
		}
		entry, known, _ := as.facts.Store().Event(as.facts.ChatID(), id) // an error ends the chat
		if !known {
			cache.ids = append(cache.ids, id) // it is stored with this turn
			continue
		}
		if entry.Event.Kind != demes.KindAmend {
			continue
		}
		for _, a := range amends.Open(journal.Entry{Event: entry.Event}) {
			if as.isRepeatable(a) {
				cache.ids, out = append(cache.ids, id), append(out, a)
			}
		}
	}
	return out
}

// isMissingOwn reports whether an event was written by another device of the user and has not been committed.
func (as *Aside) isMissingOwn(id demes.EventID) bool {
	if id.Device == as.facts.Self() || id.Seq >= firstSpare || !as.roster.IsMine(id.Device) {
		return false
	}
	if member := as.facts.State().Members[id.Device]; member != nil {
		return id.Seq > member.LastSeq
	}
	gone, known := as.facts.State().Gone[id.Device]
	return known && id.Seq > gone.LastSeq
}

// isRepeatable reports whether this device can resend a change (edit, deletion or reaction) on behalf of another
// of the user's devices.
func (as *Aside) isRepeatable(a amend) bool {
	// It cannot if the target message was never sent, or if the change is tied to that device, as a call signal is.
	targetIsUnsent := as.events.has(a.Target()) && as.isMissingOwn(a.Target())
	isOfDevice := a.Says.GetBoard().GetPortrait() != nil || a.Says.GetBoard().GetMailbox() != nil || a.Says.GetAction().GetCallStep() != nil
	return a.Says != nil && !targetIsUnsent && !isOfDevice
}

// Resubmit sends the edits, deletions and reactions that the user's other devices failed to deliver, dropping
// obsolete ones. Pass hasHistory as false while this device is still downloading the chat's history.
func (as *Aside) Resubmit(hasHistory bool) {
	if len(as.events.at) == 0 || as.contents.outbox.CheckWritable() != nil || as.contents.peers.Behind() {
		return
	}
	unstored := as.out.BatchSoFar()
	allAreStored := unstored == nil || len(unstored.Contents) == 0
	knowsAllAmends := hasHistory && !as.views.awaitsContentAfter(0) && allAreStored
	for _, a := range as.stranded() {
		// A deletion is final, so nothing supersedes it. An app's update is not idempotent, so it waits
		// until its device cannot send it any more.
		mayBeSuperseded := !a.Deletes() && !knowsAllAmends
		mayComeTwice := wire.IsOfApp(a.Says.GetAction()) && as.facts.State().IsMember(a.Event.ID.Device)
		if mayBeSuperseded || mayComeTwice {
			continue
		}
		if !as.isSuperseded(a) {
			_ = as.contents.outbox.SubmitAmend(as.asOwn(a.Says)) // if the user has lost the right, the UI reverts to the valid state
		}
		as.drop(a)
	}
}

// asOwn copies another device's change to a message so that this device can send it. An action, such as a poll
// vote, gets this device's certificate.
func (as *Aside) asOwn(a *wire.Amend) *wire.Amend {
	own := proto.CloneOf(a)
	if action := own.GetAction(); action != nil {
		action.Cert = as.facts.Config().Cert
	}
	return own
}

// drop deletes an undelivered edit, deletion or reaction from the store, and notifies the UI.
func (as *Aside) drop(a amend) {
	b := as.out.Batch()
	b.Drop, b.Forget = append(b.Drop, a.Event.ID), append(b.Forget, a.Event.ID)
	delete(as.events.at, a.Event.ID)
	as.events.changed = true
	as.contents.notifyIfChatChanged(a.Event)
	as.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: a.Target()})
}

// isSuperseded reports whether the given change is obsolete, because a later change in the log sets the same
// property, such as the chat's title or a message's text.
func (as *Aside) isSuperseded(a amend) bool {
	subject, isShared := subjectOf(a.Says)
	if subject == "" {
		return false
	}
	var targets []demes.EventID // none for the title
	if a.Says.GetTarget() != nil {
		targets = append(targets, a.Target())
	}
	entries, _ := as.facts.Store().Amends(as.facts.ChatID(), targets) // an error ends the chat
	return slices.ContainsFunc(amends.Open(entries...), func(other amend) bool {
		otherSubject, _ := subjectOf(other.Says)
		isLater := !as.isAside(other.Entry) && other.Event.SentAt > a.Event.SentAt
		mayOverride := isShared || as.roster.IsMine(other.Event.ID.Device)
		return isLater && otherSubject == subject && mayOverride
	})
}

// subjectOf names the property that the given change overwrites, such as "title" or "text". It returns "" if there
// is none. isShared is true if the property is chat-wide rather than per member.
func subjectOf(a *wire.Amend) (subject string, isShared bool) {
	switch {
	case a.GetBoard() != nil:
		return fmt.Sprintf("%T", a.GetBoard().GetKind()), true
	case a.GetTarget() == nil:
		return "title", true
	case a.GetEdit() != "":
		return "text", false
	case a.GetAction().GetChoice() != nil:
		return "choice", false
	}
	return a.GetReact() + a.GetUnreact(), false
}
