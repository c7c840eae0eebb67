package sim

import (
	"math/rand/v2"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// mailLiar is a member who now and then posts a false letter, beside those of its device.
type mailLiar struct {
	*Node // nil: all are honest
	rand  *rand.Rand

	asVoter *ledger.State // the last state in which it has voted; nil: none
	secret  demes.Hash    // of the mailbox then
}

// drawMailLiar gives a third of the mail worlds a liar, from a random stream of its own.
func (s *sparse) drawMailLiar() *mailLiar {
	r := rand.New(rand.NewPCG(s.Seed, 0x11e))
	if s.relay == nil || r.IntN(3) > 0 || slices.Contains(alwaysOnSeeds, s.Seed) {
		return &mailLiar{}
	}
	return &mailLiar{Node: s.Nodes[1+r.IntN(len(s.Nodes)-1)], rand: r}
}

// drawKeeperLies has half of the keepers alter what no hash covers, from a random stream of their own.
func (s *sparse) drawKeeperLies() {
	r, keeper := rand.New(rand.NewPCG(s.Seed, 0x5107)), s.Nodes[len(s.Nodes)-1]
	if keeper.keeper && r.IntN(2) == 0 {
		s.mark("sparse: a keeper that alters orders")
		s.alterOrders(keeper, alterations[r.IntN(len(alterations)-1)].alter) // it withholds nothing (P5)
	}
}

// lieByMail may post a false letter.
func (s *sparse) lieByMail(liar *mailLiar) {
	switch {
	case liar.Node == nil || liar.rand.IntN(3) > 0:
	case s.removed[liar.ID]:
		s.returnAsRemoved(liar)
	case liar.isRunning() && liar.chat.Mailbox().Boxes().IsOn():
		lies := []func(*mailLiar){s.postFalseOrder, s.postFalseOrder, s.postFalseLine, s.postAlteredOrder}
		s.rememberVote(liar)
		lies[liar.rand.IntN(len(lies))](liar)
	}
}

func (s *sparse) rememberVote(liar *mailLiar) {
	state := liar.chat.Facts().State()
	for _, l := range s.relay.letters {
		if l.from == liar.Node && l.body != nil && len(state.Council) >= 3 && state.Votes(liar.ID) {
			liar.asVoter, liar.secret = state.Clone(), l.secret
		}
	}
}

// postFalseOrder posts an order of the liar's own. Unless it asks the voters to sign a valid one, no device may settle
// it (S1).
func (s *sparse) postFalseOrder(liar *mailLiar) {
	state, g := liar.chat.Facts().State(), liar.chat.Hosts().Raft().Group()
	staying := len(state.People()) - len(s.check.removals)
	if g == nil || len(state.Council) < 3 || staying < 3 {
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
	s.postLie(liar, "a false order by mail", letter)
}

// postFalseLine continues the chat from any head of the liar's log.
func (s *sparse) postFalseLine(liar *mailLiar) {
	if entries := liar.disk.Entries; len(entries) > 0 {
		base := entries[liar.rand.IntN(len(entries))]
		s.postLie(liar, "a false continuation", liar.falseLine(demes.Head{Line: base.Line, Index: base.Index, Hash: base.Hash}))
	}
}

// postAlteredOrder posts a copy of the newest order with other slots or terms, which readers get first.
func (s *sparse) postAlteredOrder(liar *mailLiar) {
	for i, l := range slices.Backward(s.relay.letters) {
		if len(l.body.GetOrder().GetEntries()) == 0 || l.raw == nil || slices.Contains(s.relay.lies, l.body) {
			continue
		}
		letter := &wire.LetterBody{Chat: s.Chat[:], Number: 1, Have: l.body.GetHave(), Events: l.body.GetEvents(), Order: proto.CloneOf(l.body.GetOrder()), Proof: &wire.ProofLetter{}}
		alter := alterations[liar.rand.IntN(len(alterations))].alter
		for at, e := range letter.Order.Entries {
			alter(at, e)
		}
		s.relay.letters[i].raw = nil
		s.postLie(liar, "an altered order by mail", letter)
		s.relay.store(l)
		return
	}
}

// returnAsRemoved posts an order of a much later term from the time in which the removed liar has voted.
func (s *sparse) returnAsRemoved(liar *mailLiar) {
	if state := liar.asVoter; state != nil {
		s.mark("sparse: a removed voter returns")
		s.trace(liar.Node, "lies", "as a removed voter")
		s.check.lied = true
		s.relay.postFrom(liar.secret, liar.Node, asLeader(liar.falseOrder(state, state.Term+500, state.Council...)))
	}
}

func (s *sparse) postLie(liar *mailLiar, what string, letter *wire.LetterBody) {
	s.mark("sparse: " + what)
	s.trace(liar.Node, "lies", what+": "+voterOf(letter))
	s.relay.postAs(liar.Node, letter)
}
