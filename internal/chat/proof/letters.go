package proof

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// posted describes the acks in this device's last letter.
type posted struct {
	Indices    []uint64 `json:",omitempty"`
	At         int64    `json:",omitempty"` // Unix ms
	IsOutdated bool     `json:",omitempty"` // it has signed its leader's order since
}

// HandleLetter reads the acks and heads in a member's letter. Only the newest letter of each member may be passed.
func (p *Proofs) HandleLetter(from demes.DeviceID, l *wire.LetterBody) {
	p.keep(p.open(l.GetProof().GetAcks())...)
	p.recordClaim(from, l)
}

// requests returns the claims of members who ask for an ack that this device can give.
func (p *Proofs) requests() (claims []*claim) {
	if !p.maySign() {
		return nil
	}
	for _, d := range demes.SortedDevices(p.stored.Claims) {
		c := p.stored.Claims[d]
		if c.Unproven.Index != 0 && len(claims) < maxOpenAcks && p.canSign(c.Unproven) {
			claims = append(claims, c)
		}
	}
	return claims
}

// IsDue reports whether a member needs an ack that is not in this device's last letter.
func (p *Proofs) IsDue() bool {
	last := p.stored.Posted
	return last.IsOutdated || slices.ContainsFunc(p.requests(), func(c *claim) bool {
		mayHaveExpired := min(c.At, p.facts.Now().Wall)-last.At > day
		return mayHaveExpired || !slices.Contains(last.Indices, c.Unproven.Index)
	})
}

// Compose returns this package's part of the next letter. The caller must sync the disk before it posts the letter.
func (p *Proofs) Compose() *wire.ProofLetter {
	p.SignLog()
	head, l := p.facts.State().Head, &wire.ProofLetter{Samples: p.samples()}
	var signed []demes.Head
	add := func(a ack) {
		if !slices.Contains(signed, a.head) {
			signed, l.Acks = append(signed, a.head), append(l.Acks, a.raw)
		}
	}
	for _, c := range p.requests() {
		add(p.sign(c.Unproven))
	}
	if p.maySign() {
		add(p.sign(head))
	}
	for _, a := range p.acks {
		if a.Signer == p.facts.Self() && a.Index > p.stored.Proven {
			add(a)
		}
	}
	_, isHosted := p.hosts.CurrentHost()
	switch {
	case p.IsStalled():
		l.Unproven = wire.PutHead(p.stored.Stall.Wanted)
	case p.IsIncomplete() && !isHosted:
		l.Unproven = wire.PutHead(head)
	}
	return l
}

// Posted records that a relay has accepted a result of Compose.
func (p *Proofs) Posted(l *wire.ProofLetter) {
	p.stored.Posted, p.changed = posted{At: p.facts.Now().Wall}, true
	for _, a := range p.open(l.GetAcks()) {
		p.stored.Posted.Indices = append(p.stored.Posted.Indices, a.Index)
	}
}
