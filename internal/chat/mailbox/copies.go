package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// A device signs only when it knows that it is not an old copy of itself (spec/log.md#old-copies). Each device
// names its last event in a letter soon after signing it. So a box that was read to the end can replace a member's
// confirmation, if the device has used the box ever since the last confirmation.

// maxProofs bounds the events that are queued as proof for a device that has used their sequence numbers twice.
const maxProofs = 16

// copyCheck holds the evidence on whether this device, or another, is an old copy of itself.
//
// Invariants:
//   - Vouches begins only once this device is checked. It ends with a copy, or when the box is no longer read.
//   - There are at most maxProofs forks.
type copyCheck struct {
	localLog
	status *session.Status

	voting     *voting.Voting
	proofs     *proof.Proofs
	stepEvents func(from demes.DeviceID, m *wire.Events) error

	signals *signals
	boxes   *Boxes
	catchUp *CatchUp
	phases  *phases

	stored storedCopyCheck

	marked   uint64         // the last event of this device that a member's letter names
	answered bool           // a member has answered this device's request in this run
	forks    []*demes.Event // events whose sequence numbers are also used by different events in letters
}

// storedCopyCheck is the part of copyCheck that survives a restart.
type storedCopyCheck struct {
	Vouches bool   // the box would show if this device were an old copy
	CopyID  string `json:",omitempty"` // the last copyID passed to SetEnabled
}

// checkCopy lets this device sign events and vote in Raft once the messages at the relays show that it is not an
// outdated copy, such as a restored backup. It does nothing until all those messages have been read.
func (cc *copyCheck) checkCopy() {
	facts := cc.facts
	knows := (cc.stored.Vouches || cc.answered) && cc.marked <= cc.lastSeqOf(facts.Self())
	awaitsCheck := !facts.Checked() && facts.FatalError() == nil
	if cc.phases.read && awaitsCheck && knows {
		cc.status.MarkChecked()
		cc.voting.Activate()
	}
}

// checkOwnLetter detects whether this device has lost state, as after a restore from a backup. It compares the
// local state with a letter (mailbox message) that the device posted earlier. On a loss, the device stops voting
// in Raft or stops the chat.
func (cc *copyCheck) checkOwnLetter(l *letter) {
	facts := cc.facts
	if facts.Config().Planted.Has(planted.Unread) {
		return
	}
	// Letters are posted only after a disk sync, so a letter that is ahead of the local state proves a loss.
	head := wire.GetHead(l.GetHave().GetHead())
	if !facts.Checked() && cc.voting.ForgotVote(head) && !cc.proofs.MayHaveAbandoned(head) {
		cc.voting.GiveUpVote()
	}
	if own := markOf(l, facts.Self()); own.Seq > cc.lastSeqOf(own.Device) || cc.conflictingEvent(own) != nil {
		cc.status.StopAsOldCopy(demes.DeviceID{}, &demes.Event{ID: demes.EventID{Device: own.Device, Seq: own.Seq}})
	}
}

// recordCopyEvidence records what another member's letter (store-and-forward message) says about this device.
// checkCopy later uses that to tell whether this device is an outdated copy, such as a restored backup.
func (cc *copyCheck) recordCopyEvidence(l *letter) {
	// The evidence is the last event of this device that the member holds, and whether the letter answers this
	// device's resend request.
	cc.marked = max(cc.marked, markOf(l, cc.facts.Self()).Seq)
	if cc.catchUp.stored.Resend != 0 && slices.Contains(l.GetResent(), cc.catchUp.stored.Resend) {
		cc.catchUp.endResend()
		cc.answered = true
		cc.signals.oweLetter() // it confirms the answer
	}
}

// detectForks checks a letter (mailbox message) for forks: events that have the same ID as a local event but
// differ from it. If this device's own events have forked, it stops the chat.
func (cc *copyCheck) detectForks(l *letter) {
	for _, pair := range cc.conflictsIn(l.Events) {
		raw, mine, id := pair.theirs, pair.mine, pair.mine.ID
		e, err := wire.OpenEvent(raw)
		switch {
		case err != nil || e.ID != mine.ID || e.Chat != mine.Chat:
		case id.Device == cc.facts.Self():
			// A clone of this device exists.
			cc.status.StopAsOldCopy(l.from, e)
		case len(cc.forks) < maxProofs && l.from == id.Device:
			_ = cc.stepEvents(l.from, &wire.Events{Events: []*wire.Event{raw}}) // it reports the event as a fork
			// The next letter carries the local version as proof.
			cc.forks = append(cc.forks, mine)
			cc.signals.scheduleScan(batchDelay, allEvents)
		}
	}
}

// conflict is an unverified event and the different local one that has its ID.
type conflict struct {
	theirs *wire.Event
	mine   *demes.Event
}

// conflictsIn returns the conflicts of some events, in their order. An event names its predecessor by hash, so only the
// last of a run that this device holds is read from the store.
func (cc *copyCheck) conflictsIn(events []*wire.Event) (found []conflict) {
	var named demes.Hash // the predecessor of the last event that equals a local one
	for _, raw := range slices.Backward(events) {
		if id := wire.GuessID(raw.GetBody()); id.Seq > cc.lastSeqOf(id.Device) {
			continue
		}
		e, err := wire.ReadBody(raw.GetBody(), raw.GetSignature())
		if err != nil {
			continue
		}
		if e.Hash == named {
			named = e.Prev
			continue
		}
		switch mine := cc.findEvent(e.ID.Device, e.ID.Seq); {
		case mine == nil:
		case mine.Hash == e.Hash:
			named = e.Prev
		default:
			found = append(found, conflict{raw, mine})
		}
	}
	slices.Reverse(found)
	return found
}

// recordCopyID stores the copyID of SetEnabled, and reports whether it signals a new copy.
func (cc *copyCheck) recordCopyID(copyID string) (isNew bool) {
	if copyID == "" || copyID == cc.stored.CopyID {
		return false
	}
	cc.stored.CopyID = copyID
	if len(cc.boxes.stored.Boxes) > 0 {
		cc.signals.markChanged()
	}
	return true
}

// distrustBox leaves the check to a member's answer to a new resend request.
func (cc *copyCheck) distrustBox() {
	if cc.stored.Vouches || cc.catchUp.stored.Resend != 0 {
		cc.stopVouching()
		cc.catchUp.endResend()
	}
}

func (cc *copyCheck) stopVouching() { cc.stored.Vouches = false }

// reviewVouching records whether this device has used the box ever since it was last checked.
func (cc *copyCheck) reviewVouching() {
	vouches := cc.phases.planned == readsAll && (cc.stored.Vouches || cc.facts.Checked())
	if vouches != cc.stored.Vouches {
		cc.stored.Vouches = vouches
		cc.signals.markChanged()
	}
}

// clearForks records that a letter has carried the proofs of forks.
func (cc *copyCheck) clearForks() { cc.forks = nil }

func (cc *copyCheck) reset() { cc.stored = storedCopyCheck{} }
