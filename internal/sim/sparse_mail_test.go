package sim

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// needOrder has somebody in a world with a mailbox do something that needs the order, at every fourth coming or going.
func (s *sparse) needOrder() {
	there := s.there()
	if s.relay == nil || len(there) == 0 || s.relay.rand.IntN(4) > 0 {
		return
	}
	n := there[s.relay.rand.IntN(len(there))]
	if s.relay.rand.IntN(3) == 0 {
		n.input(func() { n.chat.Membership().RequestRefresh() })
	} else {
		n.inviteAnybody()
	}
	s.Run(s.relay.rand.Int64N(8_000))
}

// inviteAnybody writes an invite that nobody uses, and returns its key.
func (n *Node) inviteAnybody() (key [32]byte) {
	key = demes.Sum(fmt.Append(nil, n.Name, n.clock().Wall))
	n.input(func() { _, _ = n.chat.At(n.clock()).Outbox().Invite(key[:], 1, 30*day) })
	return key
}

// maxTurns is how often each member visits in takeTurns. That is enough to repair what the relay has lost, to
// finish a change of the council, and to elect a leader.
const maxTurns = 10

// takeTurns checks that members who never meet settle an invite by mail, once the relay works. It demands that only
// if they are in one line, and a majority of the voters use the mailbox.
func (s *sparse) takeTurns() error {
	defer s.countMailTerms()
	members := slices.DeleteFunc(slices.Clone(s.Nodes), func(n *Node) bool { return n.keeper || n.guest || s.relay.unused[n] })
	canDecide := len(members) > 0
	for _, n := range members {
		if !n.up {
			if err := n.Start(); err != nil {
				return err
			}
		}
		s.Run(10)
		canDecide = canDecide && s.decidesByMail(n, members)
		for _, other := range s.there() {
			other.Crash()
		}
	}
	if !canDecide {
		return nil
	}
	var seq uint64 // of the invite, which a removal may cancel as soon as it has settled
	for turn := 0; turn < maxTurns && s.Err() == nil; turn++ {
		for _, n := range members {
			s.skip(hour)
			if err := n.Start(); err != nil {
				return err
			}
			s.Run(3_000)
			if turn == 0 && n == members[0] {
				n.inviteAnybody()
				s.Run(100)
				seq, _ = n.chat.Facts().Pending().End(n.chat.Facts().State(), n.ID)
			}
			s.Run(7_000)
			author := n.chat.Facts().State().Members[members[0].ID]
			settled := author != nil && author.LastSeq >= seq && len(n.chat.Mailbox().Boxes().Relays()) > 0
			n.Crash()
			if settled {
				s.mark("sparse: settled in turns")
				return s.Err()
			}
		}
	}
	return cmp.Or(s.Err(), fmt.Errorf("seed %d: nothing settles in %d turns by mail", s.Seed, maxTurns))
}

// decidesByMail reports whether a running device sees nothing that keeps the given members from deciding by mail.
func (s *sparse) decidesByMail(n *Node, members []*Node) bool {
	facts := n.chat.Facts()
	if facts.Gone() {
		return n != members[0]
	}
	voters := 0
	for _, m := range members {
		if facts.State().Votes(m.ID) && !n.chat.Roster().IsOut(m.ID) {
			voters++
		}
	}
	inOneLine := len(facts.Lines().Known) == 0
	knowsMailbox := len(n.chat.Mailbox().Boxes().Relays()) > 0
	return inOneLine && knowsMailbox && 2*voters > len(facts.State().Council)
}

// countMailTerms records whether the world has had a leader by mail that has committed.
func (s *sparse) countMailTerms() {
	if slices.ContainsFunc(s.relay.letters, func(l stored) bool {
		state := l.body.GetCouncil().GetState()
		return state.GetRole() == wire.VoterState_LEADER && state.GetLastTerm() == state.GetTerm() && state.GetApplied() == state.GetLastIndex()
	}) {
		s.mark("sparse: settled by mail")
	}
}
