package sim

import (
	"math/rand/v2"
	"slices"
)

// mailLiar is a member who now and then posts a false order, beside the letters of its device.
type mailLiar struct {
	*Node // nil: all are honest
	rand  *rand.Rand
}

// drawMailLiar gives a third of the mail worlds a liar, from a random stream of its own.
func (s *sparse) drawMailLiar() mailLiar {
	r := rand.New(rand.NewPCG(s.Seed, 0x11e))
	if s.relay == nil || r.IntN(3) > 0 || slices.Contains(alwaysOnSeeds, s.Seed) {
		return mailLiar{}
	}
	return mailLiar{s.Nodes[1+r.IntN(len(s.Nodes)-1)], r}
}

// lieByMail may post a false order. Unless the liar asks the voters to sign a valid one, no device may settle it (S1).
func (s *sparse) lieByMail(liar mailLiar) {
	if liar.Node == nil || !liar.up || liar.chat == nil || liar.rand.IntN(3) > 0 {
		return
	}
	state, g := liar.chat.Facts().State(), liar.chat.Hosts().Raft().Group()
	staying := len(state.People()) - len(s.check.removals)
	if g == nil || len(state.Council) < 3 || staying < 3 || !liar.chat.Mailbox().IsOn() {
		return
	}
	term := max(g.Term(), state.Term) + 1
	letter := liar.falseOrder(state, term, state.Council...)
	switch liar.rand.IntN(4) {
	case 0:
		s.check.lied, letter = true, asLeader(letter)
	case 1:
		letter = asLeader(liar.falseOrder(state, term, liar.ID))
	}
	s.mark("sparse: a false order by mail")
	s.trace(liar.Node, "lies", voterOf(letter))
	s.relay.postAs(liar.Node, letter)
}
