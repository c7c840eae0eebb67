package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/wire"
)

// A letter's order ends at a head that a majority of the voters has signed (spec/log.md#proofs).

// applyOrder applies the settled entries in a letter, as far as that is possible. It returns false if they have to
// wait: for earlier entries, for their proof, or for this device to enter their line.
func (in *inbox) applyOrder(l *letter) (done bool) {
	line, own := l.GetHave().GetHead().GetLine(), in.facts.State().Head.Line
	if line == own || l.GetSide() == nil {
		l.isOfLeftLine = false
		return in.applyInLine(l)
	}
	if in.facts.IsSwitchingLine() {
		in.replication.StepUpToFork(l.from, l.Order)
		return false
	}
	l.isOfLeftLine = !in.sides.isReported(line) // it may still lead to the line to which this device moves
	return in.roster.IsOut(l.from)
}

// applyInLine is applyOrder for this device's line. A false order must not keep the true one from being posted.
func (in *inbox) applyInLine(l *letter) (done bool) {
	verdict := in.replication.StepSigned(l.from, l.Order)
	isOfLine := l.GetHave().GetHead().GetLine() == in.facts.State().Head.Line
	switch {
	case verdict == proof.Fits:
		in.proofs.Add(l.Order.GetSigned())
		if _, isHosted := in.hosts.CurrentHost(); l.isDoubted && !isHosted { // with a host, orders are not compared
			in.backlog.recordOrderPosted(l)
		}
	case verdict != proof.Deferred && isOfLine && !l.isDoubted:
		l.isDoubted = true
		in.backlog.unmarkOrder(max(l.Order.GetFrom(), in.facts.Log().First(), 1) - 1)
	}
	return verdict == proof.Fits || verdict == proof.Refused
}

// acceptStrangersEvents handles the events that a stranger's order may name. Their authors have signed them. It
// ignores this device's own, so that no stranger can make it stop as an old copy.
func (in *inbox) acceptStrangersEvents(l *letter) {
	if l.recorded || l.Order == nil {
		return
	}
	self := in.facts.Self()
	isIgnored := func(raw *wire.Event) bool {
		author := wire.GuessID(raw.GetBody()).Device
		return !in.lacks(raw) || author == self || !in.maySpeakFor(l.from, author)
	}
	fresh := slices.DeleteFunc(slices.Clone(l.Events), isIgnored)
	_ = in.stepEvents(self, &wire.Events{Events: fresh}) // it has accepted the valid ones
}

// maySpeakFor reports whether a stranger may pass on what a device has signed. Anybody can make a key, so a revoked
// device could pose as a stranger. Only one that has revoked it may, as the new phone after a move.
func (in *inbox) maySpeakFor(stranger, signer demes.DeviceID) bool {
	if !in.roster.IsRevoked(signer) {
		return true
	}
	account := in.facts.State().AccountOf(signer)
	by := wire.AccountDevice{Account: account, Device: stranger}
	isByStranger := func(one *wire.Revocation) bool { return wire.Certified(one.GetBy()) == by }
	return !in.roster.HasRevoked(by) && slices.ContainsFunc(in.revocations.of(signer), isByStranger)
}

// mayTakeOrder reports whether a stranger may pass on all the signatures that prove its letter's order.
func (in *inbox) mayTakeOrder(l *letter) bool {
	isBarred := func(ack *wire.SignedHead) bool { return !in.maySpeakFor(l.from, wire.Device(ack.GetDevice())) }
	signed := l.Order.GetSigned()
	return !isBarred(signed) && !slices.ContainsFunc(signed.GetAcks(), isBarred)
}

// joinParts applies the order that the waiting letters add up to.
func (in *inbox) joinParts() {
	all, fresh := in.catchUp.waiting.parts(in.mayTakeOrder)
	if len(fresh) < len(all) { // no outdated part may block the response to a resend request
		in.replication.JoinParts(fresh)
	}
	if len(all) > 0 {
		in.replication.JoinParts(all)
	}
}
