package replication

import (
	"errors"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Letters and keepers bring the settled order while no host is online. Neither is trusted: the order comes with the
// signatures of a majority of the voters (spec/log.md#proofs).

var (
	errUnproven   = fmt.Errorf("too few voters have signed it: %w", wire.ErrInvalid)
	errOtherOrder = fmt.Errorf("it is not the signed order: %w", wire.ErrInvalid)
)

// signedHead is the head to which an order leads, with the acks that may prove it.
type signedHead struct {
	head  demes.Head
	offer proof.Offer
}

// verifySignedHead returns the zero value if m is nil, or is no valid signature of a settled head.
func (u *catchUp) verifySignedHead(m *wire.SignedHead) signedHead {
	body, err := u.facts.Checker().OpenAck(m, u.facts.ChatID())
	if err != nil || body.GetUnsettled() > 0 {
		return signedHead{}
	}
	return signedHead{wire.GetHead(body.GetHead()), u.proofs.Offer(m)}
}

// StepSigned applies the order in a letter, as far as it is proven. The caller retries one that is deferred or doubted.
func (u *catchUp) StepSigned(from demes.DeviceID, m *wire.Settled) proof.Verdict {
	signed := u.verifySignedHead(m.GetSigned())
	isHere := func() bool { return m.GetFrom()+uint64(len(m.GetEntries())) <= u.facts.State().Head.Index+1 }
	host, isHosted := u.hosts.CurrentHost()
	switch {
	case m.GetFrom() == 0 || signed.head.Index == 0 || signed.head.Line != u.facts.State().Head.Line:
		return proof.Refused
	case isHere() && (isHosted || u.proofs.HasSettled(signed.head)):
		return proof.Fits
	case isHosted && host == u.facts.Self(): // it may have been replaced while it was suspended
		if u.facts.Config().Planted.Has(planted.Drowsy) {
			return proof.Refused
		}
		return proof.Doubted
	case isHosted:
		return proof.Deferred
	}
	canCompare := u.facts.IsDurable()
	if canCompare {
		if verdict := u.proofs.Compare(from, m, signed.head); verdict != proof.Fits || isHere() {
			return verdict
		}
	}
	followsPart := u.hasPartsOf(from)
	err := u.extendByLetter(from, m, signed)
	switch {
	case errors.Is(err, errUnproven):
		return proof.Doubted
	case errors.Is(err, errOtherOrder) && followsPart: // the earlier part may be the false one
		return proof.Doubted
	case errors.Is(err, errOtherOrder) && canCompare:
		return proof.Refused
	case u.proofs.HasSettled(signed.head):
		return proof.Fits
	}
	return proof.Deferred
}

// extendByLetter is extendChain for a letter. One with another order does not discredit its sender's next letter.
func (u *catchUp) extendByLetter(from demes.DeviceID, m *wire.Settled, signed signedHead) error {
	sender := u.progress.Of(from)
	wasDistrusted := sender.distrusted
	u.signed, sender.distrusted = signed, false
	err := u.extendChain(from, m)
	sender.distrusted = wasDistrusted
	if err != nil {
		u.chain = nil // its letters are retried
	}
	u.hosts.Raft().ReleaseSnapshot(u.facts.Now(), u.facts.State().Head.Index)
	return err
}

// StepUpToFork applies the entries of a letter from another line that this device needs to move there: those up to
// where that line begins. Its continuation proves them.
func (u *catchUp) StepUpToFork(from demes.DeviceID, m *wire.Settled) {
	if m.GetFrom() != 0 {
		u.signed = signedHead{}
		_ = u.extendChain(from, m) // it has applied what it could
	}
}

// applyProven applies the next entries as far as the evidence proves them, or all if that is nil. No entry of a letter
// or keeper reaches the ledger in another way.
func (u *catchUp) applyProven(from demes.DeviceID, entries []*wire.SettledEntry, evidence *proof.Evidence) error {
	if evidence == nil {
		return u.applyAll(from, entries, func(*ledger.Entry) error { return nil })
	}
	start := u.facts.State().Head.Index
	err := u.applyAll(from, entries, func(s *ledger.Entry) error {
		isProven := u.proofs.Accepts(*evidence, s.Record)
		if !isProven && u.proofs.Follows(from) {
			u.proofs.SignOrder(evidence, u.acceptable(entries[u.facts.State().Head.Index-start:]))
			isProven = u.proofs.Accepts(*evidence, s.Record)
		}
		if !isProven {
			return errUnproven
		}
		u.proofs.ApplySignedID(*evidence, s)
		u.audit.MarkUnconfirmed() // a liar among the signers may have signed another order too
		return nil
	})
	u.proofs.Keep(*evidence)
	return err
}

// acceptable decodes the next entries, up to the first with a commit that this voter cannot process yet.
func (u *catchUp) acceptable(entries []*wire.SettledEntry) (out []ledger.Entry) {
	for i, opened := range u.verifier.OpenEntries(entries) {
		s, err := u.decodeEntry(entries[i], opened)
		if err != nil {
			break
		}
		if s.Event != nil && !u.audit.Accepts(s.Event, i == 0) {
			break
		}
		out = append(out, s)
	}
	return out
}
