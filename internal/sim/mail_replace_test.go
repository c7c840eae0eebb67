package sim

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// A silent voter is being replaced, and returns. The leader is lost at each step of that change, and only one device
// reads its last letter. The other three are a majority of both councils.
func TestAChangeOfVotersByMailSurvivesItsLeader(t *testing.T) {
	longtest.Only(t)
	for steps := 1; steps <= 4; steps++ {
		for reader, name := range []string{"staying", "outgoing", "incoming"} {
			t.Run(fmt.Sprintf("%d steps, read by the %s voter", steps, name), func(t *testing.T) {
				loseLeaderDuringChange(t, steps, reader)
			})
		}
	}
}

func loseLeaderDuringChange(t *testing.T, steps, reader int) {
	p := partedChat(t, 1, 4, lan.Planted)
	incoming := slices.DeleteFunc(slices.Clone(p.Nodes), func(n *Node) bool { return slices.Contains(p.voters, n) })[0]
	p.skip(15 * 24 * hour)
	p.visit(incoming, func() { _ = incoming.Say("hello") })
	leader := p.visitUntilRole(wire.VoterState_LEADER, p.voters[0], p.voters[1], incoming)
	staying := p.voters[1-slices.Index(p.voters, leader)]
	for range steps {
		p.visit(staying)
		p.visit(incoming)
		p.visit(leader)
	}
	rest := []*Node{staying, p.voters[2], incoming}
	p.visit(rest[reader])
	p.relay.forget()

	var key [32]byte
	p.visit(staying, func() { key = staying.inviteAnybody() })
	p.turns(func(n *Node) bool { return n.chat.Facts().State().Invites[key] != nil }, rest...)
	p.converge(rest...)
}
