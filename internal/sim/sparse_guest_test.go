package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// erraticVisits is how many visits of any length and order follow the invite, while the relay misbehaves.
	erraticVisits = 12
	// maxGuestTurns is how many daily visits each device then has. Beyond maxTurns, the guest has to ask for a file
	// that the relay has dropped.
	maxGuestTurns = maxTurns + 4
)

// joinByMail ends half of the mail worlds: the members part, and one sends a file and invites a guest who meets nobody.
// It has a random stream of its own and comes last, so the rest of a seed's run does not depend on it.
func (s *sparse) joinByMail() error {
	r := rand.New(rand.NewPCG(s.Seed, 0x6e57))
	members := slices.DeleteFunc(s.members(), func(n *Node) bool { return n.keeper || s.relay.unused[n] })
	if r.IntN(2) == 0 || len(members) == 0 || !s.decidesByMail(members[0], members) {
		return nil
	}
	inviter := members[r.IntN(len(members))]
	for _, n := range members { // the file is from before the guest
		if n.up && n.chat.Roster().HasAdminRights(n.ID, 0) {
			n.sharesHistory()
			s.Run(3_000)
			break
		}
	}
	for _, n := range except(s.Nodes, inviter) {
		n.Crash()
	}
	s.Run(1_000)
	file := s.relay.sendFile(inviter, 1+r.Int64N(2*chunks.Size))
	guest := s.relay.addGuest(s.relay.inviteByMail(inviter, 8*wire.WeekMs))
	s.Run(1_000)
	inviter.Crash()

	all := append(members, guest.Node)
	s.relay.faults = 0.3 * r.Float64()
	for range erraticVisits {
		s.skip(r.Int64N(day))
		s.relay.misbehave()
		if err := s.visitAlone(all[r.IntN(len(all))], r.Int64N(10_000), nil); err != nil {
			return err
		}
	}
	s.relay.faults = 0
	s.relay.setDown(false)
	return s.awaitGuest(guest, file, all)
}

// awaitGuest lets some devices visit daily. The guest must get in, and each must have the file and a text of the guest,
// unless messages disappear.
func (s *sparse) awaitGuest(guest *mailGuest, file demes.Hash, all []*Node) error {
	const greeting = "by mail alone"
	isGreeting := func(m demes.MessageView) bool { return m.Text == greeting }
	lacking, disappears := slices.Clone(all), s.Nodes[0].setTimer != 0
	look := func(n *Node) {
		if n == guest.Node && len(n.Sent) == 0 {
			_ = n.Say(greeting) // it tries again at its next visit
		}
		hasAll := s.relay.driveOf(n).Has(file) && slices.ContainsFunc(n.listed(), isGreeting)
		if n.chat.Facts().State().IsMember(guest.ID) && (hasAll || disappears) {
			lacking = except(lacking, n)
		}
	}
	for turn := 0; turn < maxGuestTurns && len(lacking) > 0; turn++ {
		s.skip(day)
		for _, n := range all {
			if err := s.visitAlone(n, 15_000, look); err != nil {
				return err
			}
		}
	}
	if len(lacking) > 0 {
		n := lacking[0]
		return fmt.Errorf("seed %d: after %d turns by mail, %s lacks the guest %s (in: %t, refusal: %v), its text or the file (has it: %t)",
			s.Seed, maxGuestTurns, n.Name, guest.Name, guest.hasChat(), guest.refusal, s.relay.driveOf(n).Has(file))
	}
	s.mark("sparse: a guest joined by mail")
	return nil
}

// visitAlone runs one device for so many ms. If it has the chat then, look sees it, unless that is nil.
func (s *sparse) visitAlone(n *Node, ms int64, look func(*Node)) error {
	s.skip(hour)
	err := n.Start()
	s.Run(ms)
	if look != nil && n.isRunning() {
		look(n)
		s.Run(1_000)
	}
	n.Crash()
	return cmp.Or(err, s.Err())
}
