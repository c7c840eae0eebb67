package sim

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"testing/cryptotest"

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
	p.expireLetters()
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
	p.mustDecide(rest)
}

// mustDecide checks that the devices settle an event of the first one, and reach one head.
func (p *parted) mustDecide(rest []*Node) {
	var key [32]byte
	p.visit(rest[0], func() { key = rest[0].inviteAnybody() })
	p.turns(func(n *Node) bool { return n.chat.Facts().State().Invites[key] != nil }, rest...)
	p.converge(rest...)
}

// expireLetters lets so much time pass that the relay is empty, and every voter counts as silent.
func (p *parted) expireLetters() {
	p.relay.forget()
	p.skip(15 * 24 * hour)
}

// Members are away for weeks, so that the voters change. Then one device is lost, which leaves every council a majority.
func TestDrawnAbsencesLeaveAQuorumByMail(t *testing.T) {
	run := []uint64{
		31, 384, // the leader is not in the last record, and has answered a member's resend first
		250,     // no other voter is left to vouch for that leader
		83, 156, // a voter with an old configuration needs a former voter to end a round
		279, 616, // a former voter has the longest log
		487,  // a voter that is named, but in no configuration yet, has it
		5123, // only the outgoing founder is in the newest term, so the new voter has to hear it
	}
	if chosen := os.Getenv("DEMES_SEEDS"); chosen != "" {
		run = seedsIn(t, chosen)
	} else {
		longtest.Only(t)
	}
	for _, seed := range run {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, seed)
			loseOneAfterAbsences(t, rand.New(rand.NewPCG(seed, 0)))
		})
	}
}

func loseOneAfterAbsences(t *testing.T, random *rand.Rand) {
	p := partedChat(t, 1, 4, lan.Planted)
	var lost *Node
	for range 1 + random.IntN(2) {
		p.expireLetters()
		lost = p.visitAtRandom(random, p.allBut(p.Nodes[random.IntN(4)]))
		for range random.IntN(3) {
			p.visit(p.Nodes[random.IntN(4)])
		}
	}
	if random.IntN(3) > 0 {
		p.expireLetters()
	}
	rest := p.allBut(lost)
	random.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
	p.mustDecide(rest)
}

// visitAtRandom lets the devices take turns, of which they miss some, and returns the last visitor.
func (p *parted) visitAtRandom(random *rand.Rand, nodes []*Node) (last *Node) {
	for turn := range 8 + random.IntN(14) {
		if random.IntN(6) == 0 {
			continue
		}
		last = nodes[turn%len(nodes)]
		p.visit(last, func() {
			if turn < 2 || random.IntN(5) == 0 {
				_ = last.Say("x")
			}
		})
	}
	return last
}

func (p *parted) allBut(absent *Node) []*Node {
	return slices.DeleteFunc(slices.Clone(p.Nodes), func(n *Node) bool { return n == absent })
}
