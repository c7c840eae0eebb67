package sim

import (
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// owing is a chat of four whose voters have settled some of the longest texts. Its reader has not seen them.
type owing struct {
	*parted
	reader *Node
	texts  int
}

func withUnreadTexts(t *testing.T, seed uint64, count int) *owing {
	p := partedChat(t, seed, 4, lan.Planted)
	o := &owing{p, except(p.Nodes, p.voters...)[0], count}
	p.visit(o.reader, func() { _ = o.reader.Say("so that it has written a letter") })
	startAll(t, p.voters)
	p.Run(30_000)
	for range count {
		_ = p.founder.Say(strings.Repeat("x", demes.MaxText))
	}
	p.Run(120_000)
	for _, n := range p.voters {
		n.Crash()
	}
	return o
}

// copiesSince returns how many copies of the texts the relay has taken from an index on.
func (o *owing) copiesSince(index int) (copies int) {
	for _, l := range o.relay.letters[index:] {
		for _, raw := range l.body.GetEvents() {
			if len(wire.Marshal(raw)) > demes.MaxText {
				copies++
			}
		}
	}
	return copies
}

// wantRead lets the first copies expire, and fails unless the reader then finds all texts.
func (o *owing) wantRead() {
	o.t.Helper()
	for _, n := range o.voters {
		n.Crash()
	}
	o.skip(wire.WeekMs)
	o.visit(o.reader, func() {
		read := slices.DeleteFunc(o.reader.listed(), func(m demes.MessageView) bool { return len(m.Text) != demes.MaxText })
		if len(read) != o.texts || o.Err() != nil {
			o.t.Errorf("the reader has %d of %d texts: %v", len(read), o.texts, o.Err())
		}
	})
}

func TestMembersWhoComeTogetherRepeatABacklogOnce(t *testing.T) {
	longtest.Only(t)
	for _, seed := range []uint64{1, 2, 3} { // in some, the delays of the relay alone put one member first
		o := withUnreadTexts(t, seed, backlogTexts)
		o.skip(8 * day)
		before := len(o.relay.letters)
		startAll(t, o.voters)
		o.Run(120_000)
		if copies := o.copiesSince(before); copies != backlogTexts {
			t.Errorf("seed %d: %d copies of %d texts", seed, copies, backlogTexts)
		}
		o.wantRead()
	}
}

func TestOfTwoWhoHaveBegunARepetitionTheLowerIDGoesOn(t *testing.T) {
	longtest.Only(t)
	o := withUnreadTexts(t, 1, 2*backlogTexts)
	o.skip(8 * day)
	two := slices.SortedFunc(slices.Values(o.voters[:2]), func(a, b *Node) int { return a.ID.Compare(b.ID) })
	before := len(o.relay.letters)
	var firstParts []stored // the relay holds them back
	for _, n := range two {
		startAll(t, []*Node{n})
		awaits(t, o.World, 5_000, "its first part", func() bool { return o.copiesSince(before) > 0 })
		n.Pause()
		firstParts, o.relay.letters = append(firstParts, o.relay.letters[before:]...), o.relay.letters[:before]
	}
	for _, l := range firstParts {
		o.relay.store(l)
	}
	before = len(o.relay.letters)
	for _, n := range two {
		n.Resume()
	}
	o.Run(5_000)
	partsOf := func(n *Node) int {
		return o.countSince(before, func(l stored) bool { return l.from == n && len(l.body.GetEvents()) > 0 })
	}
	if lower, higher := partsOf(two[0]), partsOf(two[1]); lower < 3 || higher > 1 { // one may be under way
		t.Errorf("the lower id posts %d more parts, and the higher %d", lower, higher)
	}
	o.wantRead()
}

func TestAMemberFinishesARepetitionThatAnotherHasLeft(t *testing.T) {
	longtest.Only(t)
	o := withUnreadTexts(t, 1, backlogTexts)
	o.skip(8 * day)
	before := len(o.relay.letters)
	startAll(t, o.voters)
	awaits(t, o.World, 10_000, "the first part", func() bool { return o.copiesSince(before) > 0 })
	o.relay.letters[len(o.relay.letters)-1].from.Crash()
	o.Run(30_000)
	if copies := o.copiesSince(before); copies != backlogTexts {
		t.Errorf("%d copies of %d texts", copies, backlogTexts)
	}
	o.wantRead()
}

// The reader confirms the texts after the returner has gone, and its receipt expires before the return.
func TestAReturnerReliesOnAMemberWhoHasWrittenWithinAWeek(t *testing.T) {
	longtest.Only(t)
	const texts = 3
	for silence, want := range map[int64]int{day: 0, 8 * day: texts} {
		o := withUnreadTexts(t, 1, texts)
		member, returner := o.founder, o.voters[1]
		o.rounds(1, o.reader, member)
		o.skip(20*day - silence)
		o.visit(member, func() { _ = member.Say("still here") })
		o.skip(silence)
		before := len(o.relay.letters)
		o.visit(returner, func() { o.Run(60_000) })
		if copies := o.copiesSince(before); copies != want || o.Err() != nil {
			t.Errorf("%d days after the member's letter, the returner repeats %d texts, want %d: %v", silence/day, copies, want, o.Err())
		}
	}
}

func TestAReturnerPresumesNoReceiptForWhatAMemberHasRepeated(t *testing.T) {
	longtest.Only(t)
	const texts = 3 // too many to go along with a new one
	o := withUnreadTexts(t, 1, texts)
	member, returner := o.founder, o.voters[1]
	o.skip(8 * day)
	o.visit(member)
	o.skip(3 * day)
	o.visit(member, func() { _ = member.Say("still here") })
	o.skip(5 * day)
	before := len(o.relay.letters)
	o.visit(returner, func() { o.Run(60_000) })
	if copies := o.copiesSince(before); copies != texts {
		t.Errorf("the returner repeats %d of %d texts whose copies are running out", copies, texts)
	}
	o.wantRead()
}
