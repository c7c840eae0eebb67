package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

func except(all []*Node, out ...*Node) []*Node {
	return slices.DeleteFunc(slices.Clone(all), func(n *Node) bool { return slices.Contains(out, n) })
}

// settledState returns a device's state at the end of a visit.
func (p *parted) settledState(n *Node) (s *ledger.State) {
	p.visit(n, func() {
		p.Run(6_000)
		s = n.chat.Facts().State()
	})
	return s
}

// lastLetter returns the newest letter of a device.
func (p *parted) lastLetter(n *Node) (last stored) {
	for _, l := range p.relay.letters {
		if l.from == n && l.body != nil {
			last = l
		}
	}
	return last
}

// visitUntilAll lets the devices visit in turns, and fails unless the condition holds for all within one round.
func (p *parted) visitUntilAll(rounds int, nodes []*Node, holds func(*Node) bool) {
	p.t.Helper()
	var lagging []string
	for range rounds {
		lagging = nil
		for _, n := range nodes {
			p.visit(n, func() {
				p.Run(30_000)
				if !holds(n) {
					lagging = append(lagging, fmt.Sprintf("%s at %s: %v", n.Name, n.chat.Facts().State().Head, p.lastLetter(n).body.GetCouncil().GetState()))
				}
			})
		}
		if err := p.Err(); err != nil {
			p.t.Fatal(err)
		}
		if len(lagging) == 0 {
			return
		}
	}
	p.t.Fatalf("not reached in %d visits each:\n%s", rounds, strings.Join(lagging, "\n"))
}

// decides fails unless a new event settles on all the devices, with one head.
func (p *parted) decides(rounds int, nodes ...*Node) {
	p.t.Helper()
	var key [32]byte
	p.visit(nodes[0], func() { key = nodes[0].inviteAnybody() })
	heads := map[*Node]demes.Head{}
	p.visitUntilAll(rounds, nodes, func(n *Node) bool {
		s := n.chat.Facts().State()
		heads[n] = s.Head
		return s.Invites[key] != nil && s.Head == heads[nodes[0]]
	})
}

// campaignUnheard has a voter begin a term, and quit before it has posted that.
func (p *parted) campaignUnheard(n *Node) {
	p.t.Helper()
	startAll(p.t, []*Node{n})
	awaits(p.t, p.World, 10_000, "its candidacy", func() bool {
		return n.chat.Hosts().Raft().Group().Mail().State().Role == wire.VoterState_CANDIDATE
	})
	p.Run(100)
	n.Crash()
	p.skip(hour)
}

// The founder loses, and never returns. A new voter's first configuration has only the founder.
func TestANewVoterFollowsTheWinnerOfASplitVote(t *testing.T) {
	longtest.Only(t)
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 4, lan.Planted)
	ann, bo, cy, spare := p.voters[0], p.voters[1], p.voters[2], except(p.Nodes, p.voters...)[0]
	p.visit(cy, func() { cy.inviteAnybody() })
	p.campaignUnheard(ann)
	for _, n := range []*Node{bo, cy, ann, spare, bo, cy, bo} {
		p.visit(n)
	}
	for range 22 {
		p.skip(day)
		p.visit(bo, func() { _ = bo.Say("hello") })
		p.visit(cy)
		p.visit(spare)
	}
	if s := p.settledState(bo); !s.Votes(bo.ID) || !s.Votes(spare.ID) {
		t.Fatalf("the founder's vote has not passed on\n%s", p.Describe())
	}
	p.decides(6, bo, spare)
}

// The loser is away until the deciding vote has expired, and its voter never returns.
func TestWinnerAndLoserOfASplitVoteDecideTogether(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 3, lan.Planted)
	ann, loser, winner := p.voters[0], p.voters[1], p.voters[2]
	p.visit(ann, func() { ann.inviteAnybody() })
	p.campaignUnheard(loser)
	for _, n := range []*Node{winner, ann, winner} {
		p.visit(n)
	}
	p.expireLetters()
	p.decides(6, loser, winner)
}
