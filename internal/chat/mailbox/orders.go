package mailbox

import (
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/wire"
)

// A letter's order ends at a head that a majority of the voters has signed (spec/log.md#proofs).

// signedHead is a head of the local log with its proof. The zero value means none.
type signedHead struct {
	Raw   []byte
	Line  uint64
	Index uint64
}

// provenIndex returns the index up to which this device can post the order.
func (k *storedState) provenIndex() uint64 {
	if k.Signed.Line != k.Line {
		return 0
	}
	return k.Signed.Index
}

// storeProof stores the newest proven head. The first one in each box leads the readers of the box before to it.
func (m *Mailbox) storeProof() {
	k := &m.stored
	if m.isLastHost() {
		m.proofs.SignLog()
	}
	if m.proofs.Proven() <= k.provenIndex() {
		return
	}
	signed, body := m.proofs.Newest(), &wire.HeadBody{}
	_ = wire.Unmarshal(signed.GetBody(), body) // it is verified
	head := wire.GetHead(body.GetHead())
	if head.Index <= k.provenIndex() {
		return
	}
	k.Signed, k.changed = signedHead{wire.Marshal(signed), head.Line, head.Index}, true
	for _, b := range k.Boxes {
		if (b.Proof.Raw == nil || b.Proof.Line != head.Line) && b.Index <= head.Index {
			b.Proof = k.Signed
		}
	}
}

// reviewProofs schedules the order whose proof is complete, and the answers to members who have another one.
func (m *Mailbox) reviewProofs() {
	k, s := &m.stored, &m.schedule
	if proven := m.proofs.Proven(); proven != s.proven {
		s.proven = proven
		if proven > max(k.Order, k.provenIndex()) {
			m.storeProof()
			s.seen = progress{}
		}
	}
	if !m.read {
		return
	}
	if head := m.facts.State().Head; k.Order > head.Index && m.council.Leads() { // nobody has settled more
		m.unmarkOrder(head.Index)
	}
	for _, dispute := range m.proofs.DrainDisputes() {
		m.announce()
		if dispute.Shared != 0 {
			m.readers.recipient(dispute.With).Index = dispute.Shared
			m.repostAfter(dispute.Shared)
		}
	}
}

// applyOrder applies the settled entries in a letter, as far as that is possible. It returns false if they have to
// wait: for earlier entries, for their proof, or for this device to enter their line.
func (m *Mailbox) applyOrder(l *letter) (done bool) {
	line, own := l.GetHave().GetHead().GetLine(), m.facts.State().Head.Line
	if line == own || l.GetSide() == nil {
		l.isOfLeftLine = false
		return m.applyInLine(l)
	}
	if m.facts.Moving() {
		m.replication.StepUpToFork(l.from, l.Order)
		return false
	}
	l.isOfLeftLine = !m.isReported(line) // it may still lead to the line to which this device moves
	return m.roster.IsOut(l.from)
}

// applyInLine is applyOrder for this device's line. A false order must not keep the true one from being posted.
func (m *Mailbox) applyInLine(l *letter) (done bool) {
	verdict := m.replication.StepSigned(l.from, l.Order)
	isOfLine := l.GetHave().GetHead().GetLine() == m.facts.State().Head.Line
	switch {
	case verdict == proof.Fits:
		m.proofs.Add(l.Order.GetSigned())
		if _, isHosted := m.hosts.CurrentHost(); l.isDoubted && !isHosted { // with a host, orders are not compared
			m.recordOrderPosted(l)
		}
	case verdict != proof.Deferred && isOfLine && !l.isDoubted:
		l.isDoubted = true
		m.unmarkOrder(max(l.Order.GetFrom(), m.facts.Log().First(), 1) - 1)
	}
	return verdict == proof.Fits || verdict == proof.Refused
}
