package proof

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// A dissenter is a member whose newest letter names a head that the log here contradicts (spec/log.md#two-orders).
// Both then post samples of their logs, and their orders from the last sample that they share.

// maxSamples bounds the samples in a letter.
const maxSamples = 64

// claim is what a member's newest letter says of its log. It is kept until the log here confirms it.
type claim struct {
	At       int64 // Unix ms
	Head     demes.Head
	Samples  []demes.Head `json:",omitempty"`
	Unproven demes.Head   `json:",omitzero"`

	Differs    uint64 `json:",omitempty"` // the lowest index at which the log here has another head; 0: none
	Shared     uint64 `json:",omitempty"` // the highest at which it has the same; 0: none
	IsAnswered bool   `json:",omitempty"` // DrainDisputes has returned it
}

func (p *Proofs) recordClaim(from demes.DeviceID, l *wire.LetterBody) {
	c := &claim{
		At:   int64(min(l.GetNumber(), uint64(max(p.facts.Now().Wall, 0)))),
		Head: wire.GetHead(l.GetHave().GetHead()), Unproven: wire.GetHead(l.GetProof().GetUnproven()),
	}
	samples := l.GetProof().GetSamples()
	for _, sample := range samples[:min(len(samples), maxSamples)] {
		c.Samples = append(c.Samples, wire.GetHead(sample))
	}
	if old := p.stored.Claims[from]; old != nil {
		isRepeated := old.Head == c.Head && len(old.Samples) > 0
		c.Differs, c.IsAnswered = old.Differs, old.IsAnswered && isRepeated
	}
	if p.stored.Claims == nil {
		p.stored.Claims = map[demes.DeviceID]*claim{}
	}
	p.stored.Claims[from], p.changed = c, true
	p.version.news++
}

// compareClaims compares the claims with the log, and tells the user of each new dissenter.
func (p *Proofs) compareClaims() {
	if !p.facts.IsDurable() {
		return
	}
	for _, d := range demes.SortedDevices(p.stored.Claims) {
		c := p.stored.Claims[d]
		hasDiffered, isCurrent := c.Differs != 0, p.isCurrent(d, c)
		c.Differs, c.Shared = 0, 0
		if isCurrent {
			p.compareClaim(c)
		}
		isOpen := c.Differs != 0 || c.Unproven.Index != 0 || c.Head.Index > p.facts.State().Head.Index
		if !isCurrent || !isOpen {
			delete(p.stored.Claims, d)
		}
		if hasDiffered != (c.Differs != 0) {
			p.reportDispute(d, c)
		}
	}
}

// isCurrent reports whether a claim still counts. A link that shows the same log outdates it.
func (p *Proofs) isCurrent(d demes.DeviceID, c *claim) bool {
	if p.peers.IsConnected(d) {
		if head := p.peers.Peer(d).Head(); head.Index >= c.Head.Index && p.HasSettled(head) {
			return false
		}
	}
	state := p.facts.State()
	return state.IsMember(d) && c.Head.Line == state.Head.Line && p.facts.Now().Wall-c.At < session.LetterTTL
}

func (p *Proofs) compareClaim(c *claim) {
	for _, head := range append([]demes.Head{c.Head}, c.Samples...) {
		switch own, isHere := p.headAt(head.Index); {
		case !isHere || head.Index == 0:
		case own == head:
			c.Shared = max(c.Shared, head.Index)
		case c.Differs == 0 || head.Index < c.Differs:
			c.Differs = head.Index
		}
	}
}

func (p *Proofs) reportDispute(d demes.DeviceID, c *claim) {
	c.IsAnswered, p.changed = false, true
	notice := session.Notice{Kind: session.NoticeHost}
	if c.Differs != 0 {
		notice.Text = p.roster.Name(d) + " has this chat in a different order"
		notice.Line = demes.LineDissent
	}
	p.out.Notify(notice)
}

// Dissenters returns the members whose newest letters show another order, sorted.
func (p *Proofs) Dissenters() []demes.DeviceID {
	return slices.DeleteFunc(demes.SortedDevices(p.stored.Claims), func(d demes.DeviceID) bool {
		c := p.stored.Claims[d]
		return c.Differs == 0 || !p.isCurrent(d, c)
	})
}

// Dispute is a dissenter that needs a letter.
type Dispute struct {
	With   demes.DeviceID
	Shared uint64 // it has the log here up to this index; 0: that is not known yet
}

// DrainDisputes returns the dissenters whose news it has not returned before.
func (p *Proofs) DrainDisputes() (disputes []Dispute) {
	p.refresh()
	for _, d := range p.Dissenters() {
		if c := p.stored.Claims[d]; !c.IsAnswered {
			c.IsAnswered, p.changed = true, true
			disputes = append(disputes, Dispute{d, c.Shared})
		}
	}
	return disputes
}

// SharedWith lowers the index in a member's letter to the part of the log that the member is known to share.
func (p *Proofs) SharedWith(d demes.DeviceID, index uint64) uint64 {
	if c := p.stored.Claims[d]; c != nil && c.Differs != 0 {
		return min(index, c.Shared)
	}
	return index
}

// samples returns heads of the log here, from each dissenter's first different one back, at doubling distances.
func (p *Proofs) samples() (heads []*wire.Head) {
	p.refresh()
	first := max(p.facts.Log().First(), 2) - 1
	var indices []uint64
	for _, d := range p.Dissenters() {
		differs := p.stored.Claims[d].Differs
		for back := uint64(0); first+back < differs; back = 2*back + 1 {
			indices = append(indices, differs-back)
		}
		indices = append(indices, first)
	}
	for i, index := range indices {
		if len(heads) == maxSamples || slices.Contains(indices[:i], index) {
			continue
		}
		if head, isHere := p.headAt(index); isHere {
			heads = append(heads, wire.PutHead(head))
		}
	}
	return heads
}
