package sim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
)

// In a sparse world people are seldom online together (docs/testing.md#sparse-worlds). Only the seconds around
// each coming and going are played. The hours between them are skipped.

const hour = 3_600_000

// sparse is the timetable of such a world.
type sparse struct {
	*World
	mark   func(string)
	share  map[*Node]float64 // of the time in which it is on
	nextAt map[*Node]int64   // when it comes or goes, in ms of the timetable
	at     int64
	admins []*Node
	crowd  crowd
	pins   int
	relay  *relay // nil: the chat has no mailbox
	off    offPeriod
}

// crowd says how many members are online together.
type crowd int

const (
	byChance crowd = iota
	noMajority
	oneByOne
)

// sparseWorld lets two to seven people chat for some days. Then all come online, and the judge watches them
// come together. What it reaches is counted in seen.
func sparseWorld(seed uint64, bugs Net, trace *strings.Builder, seen map[string]int) error {
	return playSparse(seed, bugs, trace, seen, false)
}

// mailWorld is a sparse world with a mailbox. In two of three, its relay misbehaves.
func mailWorld(seed uint64, bugs Net, trace *strings.Builder, seen map[string]int) error {
	return playSparse(seed, bugs, trace, seen, true)
}

func playSparse(seed uint64, bugs Net, trace *strings.Builder, seen map[string]int, withMail bool) error {
	r := New(seed, 0, Net{}).Rand
	people, net := 2+r.IntN(6), bugs
	net.DelayMin, net.DelayMax, net.Jitter, net.Fsync, net.LostWrite = 1, 1+r.Int64N(80), 1+r.Int64N(20), 1+r.Int64N(12), 0.5
	s := &sparse{World: New(seed, people, net), mark: (&rare{seen: seen}).mark, share: map[*Node]float64{}, nextAt: map[*Node]int64{}, crowd: crowd(r.IntN(3))}
	s.Trace, s.relinks, s.realBeats = trace, true, true
	if err := s.found(r.IntN(2) == 0); err != nil {
		return err
	}
	if r.IntN(3) == 0 {
		s.Net.Loss, s.Net.Duplicate, s.Net.Reorder = 0.05*r.Float64(), 0.05, 0.05
	}
	if withMail {
		s.turnOnMail()
	}
	s.judgeSigns()
	for _, n := range s.Nodes {
		s.share[n] = 0.1 + r.Float64()*(1.0/3-0.1)
		if n.keeper {
			s.share[n] = 0.9
		}
		s.leave(n)
	}
	end := (2 + r.Int64N(3)) * day
	errand, errandAt := r.IntN(4), r.Int64N(end/2)
	s.off = drawOffPeriod(seed, end)
	liar := s.drawMailLiar()
	s.drawKeeperLies()
	for (s.at < end || s.off.isUnderWay()) && s.Err() == nil {
		if err := s.comeOrGo(); err != nil {
			return err
		}
		s.readMail()
		s.awaitExchange()
		if s.at >= errandAt && s.runErrand(errand) {
			errandAt = end + day
		}
		s.switchMailbox()
		s.lieByMail(liar)
		s.needOrder()
		s.act()
	}
	if s.Err() != nil {
		return s.Err()
	}
	s.tamper = nil
	if withMail {
		s.relay.faults = 0
		s.relay.setDown(false)
		if err := s.takeTurns(); err != nil {
			return err
		}
	}
	if err := s.recover(s.mark); err != nil {
		return err
	}
	s.Until(30_000, func() bool { return differentBoard(s.members()) == "" }) // contents may follow their entries
	s.check.checkSameBoards(s.members())
	if err := s.fallSilent(); err != nil || !withMail {
		return err
	}
	return s.joinByMail()
}

// turnOnMail gives the chat a mailbox. In some worlds one person does not use it, and in some messages disappear.
func (s *sparse) turnOnMail() {
	s.relay = s.addRelay(0)
	r := s.relay.rand
	if r.IntN(3) > 0 {
		s.relay.faults = 0.3 * r.Float64()
		s.relay.unused[s.Nodes[r.IntN(len(s.Nodes))]] = r.IntN(3) == 0
	}
	if r.IntN(4) == 0 {
		s.Nodes[0].SetTimer(6 * 3_600)
		s.pins = demes.MaxPins // they would go with their messages
	}
	s.Run(r.Int64N(20_000)) // in some worlds, all go in the middle of a change of the council
}

// readMail gives those who are there the time to read and write letters.
func (s *sparse) readMail() {
	if s.relay == nil {
		return
	}
	s.relay.misbehave()
	s.Run(4_000)
	for _, n := range s.there() {
		if _, planned := s.nextAt[n]; !planned { // a guest that has come in
			s.share[n], s.nextAt[n] = 0.2, s.at+s.stay(n)
		}
		s.relay.delivered(n)
		if n.chat.Facts().Mail().Open && len(s.Up()) == 1 {
			s.mark("sparse: alone with a mailbox")
		}
	}
}

// found begins the chat while all are there. Every other person is an admin, but never the last.
func (s *sparse) found(withKeeper bool) error {
	if err := s.GoLive(); err != nil {
		return err
	}
	founder := s.Nodes[0]
	for i := 0; i == 0 || i < len(s.Nodes)-1; i += 2 {
		s.admins = append(s.admins, s.Nodes[i])
		if i > 0 {
			founder.setRole(s.Nodes[i], demes.RoleAdmin)
		}
	}
	if err := s.Invite(0, oldLink); err != nil {
		return err
	}
	if withKeeper {
		keeper := s.addLate(1)[0]
		keeper.keeper = true
		s.JoinBy(keeper.index, 0, oldLink)
	}
	s.Run(6_000) // the council grows
	if !s.Until(20_000, func() bool { return s.entered() && s.Settled() }) {
		return fmt.Errorf("seed %d: the chat does not begin: %w\n%s", s.Seed, s.Err(), s.Describe())
	}
	return nil
}

func (n *Node) setRole(other *Node, role demes.Role) {
	n.input(func() { _ = n.chat.At(n.clock()).Outbox().SetRole(n.chat.Facts().State().AccountOf(other.ID), role) })
}

// stay draws how long a device stays on, in ms.
func (s *sparse) stay(n *Node) int64 {
	if n.keeper {
		return 6*hour + s.Rand.Int64N(day)
	}
	return hour/2 + s.Rand.Int64N(4*hour)
}

// comeOrGo skips to the next entry of the timetable, and carries it out.
func (s *sparse) comeOrGo() error {
	for {
		var n *Node
		for _, other := range s.Nodes {
			if at, planned := s.nextAt[other]; planned && (n == nil || at < s.nextAt[n]) {
				n = other
			}
		}
		s.pass(s.nextAt[n] - s.at)
		switch {
		case n.up:
			s.leave(n)
			return nil
		case s.isCrowded(n):
			s.nextAt[n] += hour/4 + s.Rand.Int64N(hour)
		default:
			s.nextAt[n] += s.stay(n)
			return n.Start()
		}
	}
}

// pass lets hours go by. While members are together only their wall clocks do: they would take a jump of the
// others for silence.
func (s *sparse) pass(ms int64) {
	s.at += ms
	if len(s.there()) < 2 {
		s.skip(ms)
		return
	}
	for _, n := range s.Nodes {
		n.skew += ms
	}
}

// there returns the running members.
func (s *sparse) there() []*Node {
	return slices.DeleteFunc(s.Up(), func(n *Node) bool { return n.keeper })
}

// isCrowded reports whether a device has to come later, because this world has no such meetings.
func (s *sparse) isCrowded(n *Node) bool {
	there := s.there()
	if n.keeper || len(there) == 0 || s.crowd == byChance {
		return false
	}
	council, votes := there[0].chat.Facts().State().Council, 0
	for _, m := range append(there, n) {
		if slices.Contains(council, m.ID) {
			votes++
		}
	}
	return s.crowd == oneByOne || 2*votes > len(council)
}

// leave stops a device, as a node that is closed or all at once. Its user may have just written.
func (s *sparse) leave(n *Node) {
	s.nextAt[n] = s.at + int64(float64(s.stay(n))*(1/s.share[n]-1)*(0.2+1.6*s.Rand.Float64()))
	if !n.keeper && s.Rand.IntN(3) == 0 {
		_ = n.Say("bye")
		s.Run(s.Rand.Int64N(400))
	}
	if s.Rand.IntN(2) == 0 {
		busy := true
		for range 10 {
			n.input(func() { busy = n.chat.At(n.clock()).Hosting().Depart() })
			s.Run(100)
			if !busy {
				break
			}
		}
		n.input(func() { n.chat.Links().SendGoodbye(n.clock()) })
		s.Run(100)
	}
	n.Crash()
	s.Run(300)
}

// act has somebody who is there write, and perhaps change the board. Then that has to get around.
func (s *sparse) act() {
	there := s.there()
	if len(there) == 0 {
		return
	}
	n := there[s.Rand.IntN(len(there))]
	s.note(n, there)
	text := fmt.Sprint("at ", s.at/60_000)
	_ = n.Say(text)
	if slices.Contains(s.admins, n) {
		what, pick := s.Rand.IntN(6), s.Rand.Int()
		n.input(func() { s.changeBoard(n, what, pick, text) })
	}
	s.awaitExchange()
}

func (s *sparse) changeBoard(n *Node, what, pick int, text string) {
	own := n.chat.At(n.clock()).Metadata()
	switch pins, listed := n.chat.View().Pins, n.listed(); {
	case what == 0:
		_ = own.Retitle(text)
	case what == 1:
		_ = own.Describe(text)
	case what == 2 && len(pins) > 0:
		id, _ := demes.ParseEventID(pins[pick%len(pins)])
		_ = n.chat.Features().Pins.Set(id, false)
	case what <= 3 && len(listed) > 0 && s.pins < demes.MaxPins:
		id, _ := demes.ParseEventID(listed[len(listed)-1-pick%min(len(listed), 5)].ID)
		s.pins++
		_ = n.chat.Features().Pins.Set(id, true)
	}
}

// note counts in which company somebody writes.
func (s *sparse) note(n *Node, there []*Node) {
	switch _, hosted := n.chat.Hosts().CurrentHost(); {
	case hosted:
		s.mark("sparse: written with a host")
	case len(there) > 1:
		s.mark("sparse: written to members without a host")
	case len(s.Up()) > 1:
		s.mark("sparse: written to a keeper")
	default:
		s.mark("sparse: written to nobody")
	}
}

// runErrand begins one thing that needs the order, in most worlds. It reports false if that has to wait
// for the founder.
func (s *sparse) runErrand(what int) bool {
	founder, last := s.Nodes[0], s.Nodes[len(s.Nodes)-1]
	if last.keeper {
		last = s.Nodes[last.index-1]
	}
	if !founder.up {
		return false
	}
	switch {
	case what == 0:
		s.mark("sparse: a role changed")
		founder.setRole(last, demes.RoleAdmin)
	case what == 1 && last.index > 1:
		s.mark("sparse: a member removed")
		founder.input(func() { _ = founder.Remove(last) })
	case what == 2:
		s.mark("sparse: a guest waits")
		guest := s.addLate(1)[0]
		guest.guest, guest.skew = true, founder.skew
		s.JoinBy(guest.index, 0, oldLink)
	}
	return true
}
