package sim

import (
	"math/rand/v2"
	"slices"
)

// alwaysOnSeeds are regression seeds whose worlds need a mailbox that stays on, and no liar.
var alwaysOnSeeds = []uint64{
	1310198, 1410020, 1500116, 1500386, 1520012, 1570154, 1600166, 1610216, 6000020, 6000116, 6000332, 7200062,
	7300634,
}

// offPeriod is when the founder of a mail world has the mailbox off, in ms of the timetable.
type offPeriod struct {
	from, to int64 // 0: never
	hasBegun bool
	hasEnded bool
}

func (p offPeriod) isUnderWay() bool { return p.hasBegun && !p.hasEnded }

// drawOffPeriod gives a third of the mail worlds such a period. It has a random stream of its own, so it does not
// affect the other worlds.
func drawOffPeriod(seed uint64, end int64) offPeriod {
	r := rand.New(rand.NewPCG(seed, 0x0ff))
	if r.IntN(3) > 0 || slices.Contains(alwaysOnSeeds, seed) {
		return offPeriod{}
	}
	from := r.Int64N(end / 4)
	return offPeriod{from: from, to: from + 1 + r.Int64N(end*3/4)}
}

// switchMailbox has the founder turn the mailbox off or on again, if that is due and the founder is there.
func (s *sparse) switchMailbox() {
	founder, off := s.Nodes[0], &s.off
	if s.relay == nil || off.to == 0 || off.hasEnded || !founder.up {
		return
	}
	switch {
	case !off.hasBegun && s.at >= off.from:
		off.hasBegun = true
		s.mark("sparse: the mailbox turned off")
		founder.setRelays()
	case off.hasBegun && s.at >= off.to:
		off.hasEnded = true
		if len(founder.chat.Mailbox().Boxes().Relays()) == 0 {
			s.mark("sparse: the mailbox reopened")
		}
		founder.setRelays(otherRelay)
	}
}
