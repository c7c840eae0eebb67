package sim

import (
	"slices"
	"testing"
	"testing/cryptotest"
)

// A message is written while a removal waits, and the author's first copy expires before the reader comes.
func TestAMessageFromDuringARemovalIsReadableInALaterCopy(t *testing.T) {
	const text = "while the removal waits"
	for name, settle := range map[string]func(p *parted, author, voter *Node){
		"at the same visit": func(p *parted, _, voter *Node) { p.visit(voter) },
		"before it reads another's copy": func(p *parted, author, voter *Node) {
			p.visit(voter)
			p.relay.setDown(true)
			startAll(p.t, []*Node{author, voter})
			p.Run(30_000)
			allGo(p.t, p.World)
			p.relay.setDown(false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, 1)
			p := partedChat(t, 1, 4, lan.Planted)
			author, voter, target, reader := p.founder, p.voters[1], p.voters[2], p.nonVoter()
			p.visit(author, func() { removes(t, author, target) })
			p.rounds(1, target, author)
			p.visit(author, func() { _ = author.Say(text) })
			p.rounds(1, target, author)
			p.skip(8 * 24 * hour)
			settle(p, author, voter)
			if p.settledState(author).IsMember(target.ID) {
				t.Fatal("the removal has not settled, so the scene tests nothing")
			}
			p.skip(7 * 24 * hour) // the author's first copy expires
			p.wantTexts(reader, text)
		})
	}
}

// The reader deleted the keys of the message's epoch long ago, and the author's enclosure has expired.
func TestARepetitionEnclosesAMessageThatHasSettledAfterItsEpoch(t *testing.T) {
	const text = "with the old keys"
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 6, lan.Planted)
	deciders, reader, target, author := p.Nodes[:3], p.Nodes[3], p.Nodes[4], p.Nodes[5]
	p.visit(p.founder, func() { removes(t, p.founder, target) })
	p.rounds(4, p.Nodes[:4]...)
	p.skip(48 * hour)
	p.visit(reader)
	p.skip(15 * 24 * hour) // so that the author finds no word of the commit
	p.visit(author, func() { _ = author.Say(text) })
	p.rounds(4, slices.Concat(deciders, []*Node{author})...)
	p.skip(8 * 24 * hour)
	p.visit(p.founder)
	p.skip(7 * 24 * hour)
	p.wantTexts(reader, text)
}

// The author hears of a removal, and not that it has settled. Meanwhile the others replace the keys that it knows.
func TestAMessageFromDuringARemovalNeedsNoSecondVisitOfItsAuthor(t *testing.T) {
	const text = "for those who remain"
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 6, lan.Planted)
	readers, target, author := p.Nodes[:4], p.Nodes[4], p.Nodes[5]
	p.visit(p.founder, func() { removes(t, p.founder, target) })
	p.visit(author)
	p.rounds(4, readers...)
	p.skip(15 * 24 * hour) // so that the author finds no word of the commit
	p.visit(author, func() {
		_ = author.Say(text)
		p.Run(10_000)
		if !author.chat.Roster().OutHasKeys() {
			t.Fatal("the author does not wait for the removal, so the scene tests nothing")
		}
	})
	for _, reader := range readers {
		p.wantTexts(reader, text)
	}
}
