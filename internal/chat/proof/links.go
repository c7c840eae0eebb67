package proof

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Over links, entries settle without signatures, and the proof follows: the voters sign the head in the host's status,
// and the host sends their acks to everybody.

// links tracks what this device has sent to its peers.
type links struct {
	current news // zero: the peers have to be checked again
	sent    session.PerPeer[sent]
}

// news identifies what this device has to tell.
type news struct {
	head   demes.Head
	sole   soleVoter
	isHost bool
}

type sent struct {
	news
	since int64  // Mono ms when the connection began
	upTo  uint64 // the peer has the acks up to this index
}

// Connected makes the acks due for a peer that has said what it holds, once on each connection.
func (p *Proofs) Connected(d demes.DeviceID) {
	if s, since := p.links.sent.Of(d), p.peers.Peer(d).Since(); s.since != since {
		*s, p.links.current = sent{since: since}, news{}
	}
}

func (p *Proofs) reviewLinks() {
	head, isDue := p.headToSign()
	if !isDue || !p.maySign() {
		return
	}
	own := p.sign(head)
	p.keep(own)
	p.refresh()
	now := news{head, p.stored.Sole, p.hosts.Raft().IsHost()}
	if now.isHost {
		now.head = demes.Head{Line: head.Line, Index: p.stored.Proven}
	}
	if now != p.links.current {
		p.links.current = now
		p.sendAcks(now, own)
	}
}

// headToSign returns the last settled head that a device has signed. A change of the council is signed at once, also
// by those who lose their votes, since they may be about to go.
func (p *Proofs) headToSign() (head demes.Head, isDue bool) {
	k, self := &p.stored, p.facts.Self()
	votes := p.facts.State().Votes(self)
	if !votes && !slices.Contains(k.previous(), self) {
		return head, false
	}
	for _, a := range p.acks {
		coversChange := a.matches && a.Index >= k.ChangedAt
		if coversChange && (votes || a.Signer == self) {
			return a.head, true
		}
	}
	return p.headAt(k.ChangedAt)
}

// signOwnRemoval signs the head at once if its entry has removed this voter, whose vote may have settled it.
func (p *Proofs) signOwnRemoval() {
	state, self := p.facts.State(), p.facts.Self()
	if state.Gone[self].Index == state.Head.Index && p.maySign() {
		p.sendAcks(news{head: state.Head}, p.sign(state.Head))
	}
}

// sendAcks sends the host's proof to all peers, or a voter's ack to the other voters and the keepers.
func (p *Proofs) sendAcks(now news, own ack) {
	state, signed := p.facts.State(), own.raw
	if now.isHost {
		signed = p.Newest()
	}
	if signed == nil {
		return
	}
	for _, d := range p.peers.ConnectedPeers() {
		s := p.links.sent.Of(d)
		isWanted := state.Votes(d) || d == state.Host || state.Keepers[d] != nil
		if now.isHost { // an only voter's letters prove themselves
			isWanted = len(state.Council) > 1 || s.head.Index <= p.stored.ChangedAt
		}
		if !isWanted || s.news == now || !p.peers.SameLine(d) {
			continue
		}
		frame := &wire.Frame_Head{Head: signed}
		if now.isHost {
			frame.Head = p.Attach(signed, s.upTo)
		}
		p.peers.Send(d, &wire.Frame{Kind: frame})
		s.news = now
		if now.isHost {
			s.upTo = min(now.head.Index, p.peers.SettledBy(d))
		}
	}
}
