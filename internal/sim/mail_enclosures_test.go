package sim

import (
	"testing"
	"testing/cryptotest"
)

// A message that is written while a removal waits is encrypted for nobody. Until it has settled, only its author can
// enclose its content, so the others repeat it without.
func TestAnAuthorRenewsTheContentOfAMessageThatHasSettledMeanwhile(t *testing.T) {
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
