package session

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Status lets components halt or enable this device in the chat. They read the result from Facts.
type Status struct {
	facts  *Facts
	out    *Turn
	roster *Roster
}

// Storage keys that other components also use.
var (
	ValueDismissed = storekey.NewChat("dismissed", storekey.OfChat, storekey.DeletedOnRejoin)
	// why this device is an old copy
	ValueStale = storekey.NewChat("stale", storekey.OfDevice, storekey.DeletedOnRejoin)
	// the chat was restored from a backup, and this device has not been admitted yet
	ValueRestored = storekey.NewChat("restored", storekey.OfDevice, storekey.DeletedOnRejoin)
)

// MarkChecked records that this device's local data is not an outdated copy, which allows it to sign events and
// vote. Call it once members have confirmed that the device remembers every event it has signed.
func (s *Status) MarkChecked() { s.facts.checked = true }

// SetMail records the status of the mailbox (store-and-forward queue at relays), for the chat's other components
// to read.
func (s *Status) SetMail(m Mail) { s.facts.mail = m }

// SetSwitchingLine sets whether this device is in the middle of switching to another fork of the chat's log.
func (s *Status) SetSwitchingLine(isSwitchingLine bool) { s.facts.isSwitchingLine = isSwitchingLine }

// expelledValue is stored under ValueDismissed if the device was removed, and did not leave.
var expelledValue = []byte{2}

// Expel persists that this device was removed, in a part of the log that it will never get.
func (s *Status) Expel() {
	s.facts.dismissed, s.facts.expelled = true, true
	s.out.Put(ValueDismissed, expelledValue)
}

// Dismiss persists that this device has finished leaving the chat, as another member has confirmed.
func (s *Status) Dismiss() {
	s.facts.dismissed = true
	s.out.Put(ValueDismissed, []byte{1})
	s.out.MakeStrict() // no later step would sync it
}

// Halt stops the chat on this device because its data is inconsistent, as described by err, and notifies the UI.
func (s *Status) Halt(err error) {
	s.facts.isSwitchingLine = false
	s.facts.fatalError = demes.ProblemOf(demes.CodeInternal, "This chat cannot continue on this device",
		demes.Wordsf("Its data does not match what the other members agreed on (%s). Leave the chat and ask a member for a new invite.", err.Error())).View()
	s.out.Notify(Notice{Kind: NoticeMembers})
}

// StopAsOldCopy permanently stops this device from signing and voting because its data is an old copy, such as a
// restored backup (spec/log.md#old-copies).
//
// e is the evidence: an event that this device signed but has no record of. from is the peer that sent e, or the
// zero ID if e came from the committed log.
func (s *Status) StopAsOldCopy(from demes.DeviceID, e *demes.Event) {
	if s.facts.fatalError != nil {
		return
	}
	s.facts.checked = false
	var who any = demes.Words("The chat")
	if !from.IsZero() {
		who = s.roster.Name(from)
	}
	s.facts.fatalError = OldCopyProblem(demes.Wordsf("%s has something that this device wrote (number %d) but does not remember. Either a backup was restored, or a second copy is running. Stop the other copy, then run: demes device renew. That makes this a new device of yours, and keeps the messages.",
		who, e.ID.Seq))
	s.out.Put(ValueStale, []byte(s.facts.fatalError.Detail)) // otherwise undetectable after a restart: the event is stored by then, and its message key is usable again
	if s.facts.raft.group != nil {
		s.facts.raft.group.Freeze()
	}
	s.out.Notify(Notice{Kind: NoticeMembers})
}

// OldCopyProblem returns the user-facing error for a device whose data is an old copy, such as a restored backup.
func OldCopyProblem(detail demes.Words) *demes.ProblemView {
	return demes.ProblemOf(demes.CodeStaleCopy, "This device's copy of the chat is old", detail).View()
}

// RestoredProblem returns the user-facing error for a chat that was restored from a backup. It is shown until a
// member readmits this device.
func RestoredProblem() *demes.ProblemView {
	return demes.Problem(demes.CodeRestored, "This chat was restored from a backup",
		"You can write here again as soon as a member lets this device back in. If that does not happen, ask one for an invite link. If your old device is lost, remove it: a chat of two may be waiting for it. If nobody is left, you can still read and search it.").View()
}

// SetFirst sets and persists the index of the first entry in the local log.
func (s *Status) SetFirst(index uint64) {
	s.facts.log.first = index
	s.out.Put(ValueFirst, wire.Marshal(wire.PutHead(demes.Head{Index: index - 1})))
}
