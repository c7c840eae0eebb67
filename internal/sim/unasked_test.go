package sim

import (
	"slices"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// replaceSilentVoter lets three members visit until the one without a vote has been named. It returns the old voter
// that has settled that first.
func replaceSilentVoter(t *testing.T) (p *parted, old, named *Node) {
	cryptotest.SetGlobalRandom(t, 1)
	p = partedChat(t, 1, 4, lan.Planted)
	named = p.nonVoter()
	for _, n := range slices.Repeat([]*Node{p.voters[0], p.voters[1], named}, 40) {
		isInformed := false
		p.visit(n, func() {
			greet(n)
			p.Run(6_000)
			isInformed = n.chat.Facts().State().Votes(named.ID)
		})
		if isInformed && n == named {
			return p, old, named
		}
		if isInformed && old == nil {
			old = n
		}
		p.skip(7 * hour)
	}
	t.Fatal("the scene needs a new voter")
	return nil, nil, nil
}

func TestAMeetingDuringAChangeOfVotersContinuesNothing(t *testing.T) {
	longtest.Only(t)
	p, old, named := replaceSilentVoter(t)
	startAll(t, []*Node{old, named})
	p.Run(60_000)
	for _, n := range p.Up() {
		if len(n.chat.Facts().Lines().Known) > 0 {
			t.Fatalf("%s has continued the chat unasked", n.Name)
		}
		if len(n.chat.Recovery().CouldContinue()) == 0 {
			t.Errorf("%s names no voter that the change needs", n.Name)
		}
		n.Crash()
	}
	p.decides(12, p.voters[0], p.voters[1], named)
}

// A member without a vote names the highest term that letters allow. One voter does not read that letter.
func TestATermFromALetterCutsNoVoterOff(t *testing.T) {
	longtest.Only(t)
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 4, lan.Planted)
	di := p.nonVoter()
	l := withState(&wire.VoterState{Term: uint64(di.clock().Wall / 1000)})
	l.Chat, l.Number = p.Chat[:], uint64(di.clock().Wall)
	p.relay.postAs(di, l)
	p.decides(8, p.voters[:2]...)
	startAll(t, p.voters[:2])
	p.Run(20_000)
	startAll(t, p.voters[2:])
	p.Run(60_000)
	p.Host().Crash()
	greet(p.voters[2])
	awaits(t, p.World, 10_000, "a new host in the same line", func() bool { return p.Host() != nil && len(p.Host().chat.Facts().Lines().Known) == 0 })
}
