package proof

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// maySign reports whether this device has or has had a vote.
func (p *Proofs) maySign() bool {
	self := p.facts.Self()
	hasVoted := p.hosts.Raft().Group() != nil || p.facts.State().Votes(self) || slices.Contains(p.stored.Former, self)
	return hasVoted && p.facts.FatalError() == nil && !p.facts.IsSwitchingLine()
}

// sign returns this device's ack of a head that it has settled, or has from the leader of its term. The ack must not
// leave before a sync.
func (p *Proofs) sign(head demes.Head) ack {
	state, g := p.facts.State(), p.hosts.Raft().Group()
	body := &wire.HeadBody{Chat: p.facts.RawChatID(), Head: wire.PutHead(head), Term: max(state.Term, 1)}
	body.Seated = g != nil && g.IsSeated() && g.Applied() >= p.stored.Sole.Slot
	if head.Index > state.Head.Index {
		body.Term, body.Unsettled = g.Term(), head.Index-state.Head.Index
	}
	wanted := newAck(nil, body)
	for _, known := range p.acks {
		if known.Signer == p.facts.Self() && known.head == head && compareAcks(known, wanted) <= 0 {
			return known
		}
	}
	a := newAck(p.seal(body), body)
	a.matches = body.Unsettled == 0
	return a
}

// SignSettled returns this device's signature of a settled head, with what it has of the proof from an index on.
func (p *Proofs) SignSettled(head demes.Head, from uint64) *wire.SignedHead {
	return p.Attach(p.sign(head).raw, from)
}

// SignLog signs the end of the settled log and of the Raft log. A proof needs acks of one head, so it also signs the
// unproven heads that other voters have signed.
func (p *Proofs) SignLog() {
	if !p.maySign() {
		return
	}
	heads, proven := []demes.Head{p.facts.State().Head}, p.Proven()
	if appended := p.signableHeads(); len(appended) > 0 {
		heads = append(heads, appended[len(appended)-1])
	}
	for _, a := range p.acks {
		isNew := a.Index > proven && a.Signer != p.facts.Self() && !slices.Contains(heads, a.head)
		if isNew && len(heads) < maxOpenAcks-1 && p.canSign(a.head) {
			heads = append(heads, a.head)
		}
	}
	for _, head := range heads {
		p.keep(p.sign(head))
	}
}

func (p *Proofs) canSign(head demes.Head) bool {
	return p.HasSettled(head) || slices.Contains(p.signableHeads(), head)
}

// signableHeads returns the unsettled heads that this device acknowledges by mail. As in Raft, its log has to end
// in its term. A leader signs only what a quorum has, so that no follower can settle it sooner.
func (p *Proofs) signableHeads() (heads []demes.Head) {
	g := p.hosts.Raft().Group()
	_, isHosted := p.hosts.CurrentHost()
	if g == nil || isHosted || !p.facts.Checked() {
		return nil
	}
	own := g.Mail().State()
	if own.LastTerm != g.Term() || own.Role == wire.VoterState_LEADER {
		return nil
	}
	for _, e := range p.currentProspect().entries {
		heads = append(heads, e.head)
	}
	return heads
}

// SetLeader names the leader by mail whose term this device has entered, or the zero id.
func (p *Proofs) SetLeader(leader demes.DeviceID) { p.version.leader = leader }

// Follows reports whether this device signs the unproven entries that a device has settled.
func (p *Proofs) Follows(d demes.DeviceID) bool {
	return d == p.version.leader && p.hosts.Raft().Group() != nil && !p.roster.IsOut(d)
}

// SignOrder signs the next settled entries of a leader that this device Follows, as far as it would have appended
// them. The voters that have acknowledged them over links may be lost.
func (p *Proofs) SignOrder(evidence *Evidence, entries []ledger.Entry) {
	future, term := p.facts.State().Clone(), p.hosts.Raft().Group().Term()
	for _, entry := range entries {
		if entry.Term > term || !future.Admits(entry.Record, p.facts.Config().Rules) {
			break
		}
		if outcome, _ := future.Apply(entry); outcome != ledger.Consumed {
			break
		}
	}
	if future.Head == p.facts.State().Head {
		return
	}
	own, before := p.sign(future.Head), p.version.news
	evidence.acks = append(evidence.acks, own)
	p.keep(own)
	p.stored.Posted.IsOutdated = p.stored.Posted.IsOutdated || p.version.news != before
}
