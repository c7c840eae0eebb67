package joinbox

import (
	"bytes"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// By mail a commit settles days after a member has accepted the request. The log judges an invite by log time, so
// that stands still at the invite's expiry until the accepted guests are in (spec/mail.md#joining-by-mail).

// acceptance is a request that some member has seen in time.
type acceptance struct {
	Invite []byte
	At     int64 // Unix ms when this device learned of it
}

// isLate reports whether an invite has expired, and no member is known to have accepted the device before.
func (b *Boxes) isLate(d demes.DeviceID, used *invite) bool {
	isOnItsWay := b.facts.State().Members[d] != nil || b.membership.JoinServer().IsJoining(d)
	isAccepted := bytes.Equal(b.stored.Acceptances[d].Invite, used.Key)
	return used.NotAfter < b.facts.Now().Wall && !isAccepted && !isOnItsWay
}

// Accept records that this device has found a request valid in time.
func (b *Boxes) Accept(d demes.DeviceID, join MailedJoin) {
	if join.invite != nil && b.addAcceptance(d, join.invite.Key) {
		b.owner.Announce()
	}
}

// MergeAccepted records the acceptances in a member's letter.
func (b *Boxes) MergeAccepted(all []*wire.Acceptance) {
	for _, one := range all {
		if key, ok := wire.Bytes32(one.GetInviteKey()); ok {
			b.addAcceptance(wire.Device(one.GetDevice()), key[:])
		}
	}
}

func (b *Boxes) addAcceptance(d demes.DeviceID, key []byte) (isNew bool) {
	isKnown := b.facts.State().Members[d] != nil || bytes.Equal(b.stored.Acceptances[d].Invite, key)
	if isKnown || len(b.stored.Acceptances) >= membership.MaxWanted {
		return false
	}
	if b.stored.Acceptances == nil {
		b.stored.Acceptances = map[demes.DeviceID]acceptance{}
	}
	b.stored.Acceptances[d] = acceptance{key, b.facts.Now().Wall}
	b.owner.Persist()
	return true
}

// openInvite returns the invite by which an accepted device can still get in, or nil.
func (b *Boxes) openInvite(d demes.DeviceID) *invite {
	state, used := b.facts.State(), b.findInvite(b.stored.Acceptances[d].Invite)
	if used == nil || state.Members[d] != nil || state.Gone[d].Index > used.Index {
		return nil
	}
	isClosed := used.Settled && state.Invites[wire.HashOf(used.Key)] == nil
	if isClosed || used.NotAfter < state.LogMs || b.isTooOld(*used) {
		return nil
	}
	return used
}

// dropAcceptances forgets the devices that are in, or cannot get in. An unknown invite has a week to arrive.
func (b *Boxes) dropAcceptances() {
	before := len(b.stored.Acceptances)
	maps.DeleteFunc(b.stored.Acceptances, func(d demes.DeviceID, a acceptance) bool {
		mayArrive := b.findInvite(a.Invite) == nil && b.facts.Now().Wall-a.At < wire.WeekMs
		return !mayArrive && b.openInvite(d) == nil
	})
	if len(b.stored.Acceptances) < before {
		b.owner.Persist()
	}
}

// Accepted returns the open acceptances, for a letter.
func (b *Boxes) Accepted() (all []*wire.Acceptance) {
	for _, d := range demes.SortedDevices(b.stored.Acceptances) {
		if used := b.openInvite(d); used != nil {
			all = append(all, &wire.Acceptance{Device: d[:], InviteKey: used.Key})
		}
	}
	return all
}

// Hold returns the log time after which an accepted device could not get in, in Unix ms, or 0 if none waits.
func (b *Boxes) Hold() (at int64) {
	for d := range b.stored.Acceptances {
		if used := b.openInvite(d); used != nil {
			at = session.Earlier(at, used.NotAfter)
		}
	}
	return at
}
