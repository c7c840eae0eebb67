// Package rollback decides whether a device may take back settled entries (spec/log.md#rolling-back).
//
// Every path that leaves a settled order describes it in a Proposal, and Decide says whether the user has to agree.
// That keeps promise S13: no removal, revocation or change of role is undone unasked.
//
//	changes.go  the changes that S13 protects, and how those of two orders are compared
//	between.go  finds them as the difference between two states of the ledger, whatever users are shown
//	scan.go     replays this device's log to find them
//	gate.go     the user's consent, and the permit for a rollback
package rollback

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
)

// Proposal describes leaving the settled order for another one.
type Proposal struct {
	Line         uint64           // of the other order
	With         []demes.DeviceID // the devices that are known to have the other order
	IsUnverified bool             // it is higher only by their own word
	Overruled    []demes.DeviceID // the voters here, if most of them still come and have not gone there
	Undone       []Change         // the changes here that the other order is not known to have
	Carried      []Change         // those that it will get again: see Gate.CarryOver
}

// Decider describes the device that decides.
type Decider struct {
	Consent           Proposal // the last one that the user has agreed to
	IsKeeper          bool
	Followers, People int // of a keeper: how many of the chat's people have the other order, and how many there are
	Planted           planted.Bugs
}

// Decide reports whether a device may go over to another order now. Otherwise its user has to agree first.
func Decide(p Proposal, d Decider) bool {
	if d.IsKeeper && (2*d.Followers > d.People || d.Planted.Has(planted.Docile)) {
		return true
	}
	agreed := d.Consent
	if agreed.Line != p.Line {
		agreed = Proposal{}
	}
	isTrusted := slices.ContainsFunc(p.With, func(device demes.DeviceID) bool { return slices.Contains(agreed.With, device) })
	overrules := len(p.Overruled) > 0 && !d.Planted.Has(planted.Swayed)
	if (p.IsUnverified || overrules) && !isTrusted {
		return false
	}
	return len(Missing(p.Undone, agreed.Undone)) == 0 || d.Planted.Has(planted.Revisionist)
}
