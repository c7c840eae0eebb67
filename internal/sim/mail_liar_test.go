package sim

import (
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// postFalseOrder posts an order with one host record after the state s, for which nobody has voted.
func (p *parted) postFalseOrder(liar *Node, s *ledger.State, council ...*Node) {
	host := &wire.HostRecord{}
	for _, n := range council {
		host.Council = append(host.Council, n.ID[:])
	}
	record := wire.SealRecord(liar.key, &wire.RecordBody{Chat: p.Chat[:], Line: s.Head.Line, Term: s.Term + 1, Kind: &wire.RecordBody_Host{Host: host}})
	entry := &wire.SettledEntry{Line: s.Head.Line, Term: s.Term + 1, LogMs: s.LogMs + 1, What: &wire.SettledEntry_Record{Record: record}}
	head := demes.Head{Line: s.Head.Line, Index: s.Head.Index + 1, Hash: ledger.NextHash(s.Head.Hash, entry.LogMs, wire.RecordHash(record))}
	body := &wire.LetterBody{
		Chat: p.Chat[:], Number: uint64(liar.clock().Wall), Have: &wire.Have{Head: wire.PutHead(head)},
		Order: &wire.Settled{From: head.Index, Entries: []*wire.SettledEntry{entry}, Signed: wire.SealHead(liar.key, p.Chat, head)},
	}
	var secret demes.Hash
	for _, l := range p.relay.letters {
		if l.body != nil {
			secret = l.secret
		}
	}
	p.check.lied = true
	p.relay.store(stored{secret, wire.SealLetter(liar.key, body), body, liar, liar.clock().Wall})
}

// This shows a limit that spec/security.md states. It is no promise.
func TestByMailOneVoterCanTakeTheCouncil(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	p := partedChat(t, 1, 4, lan.Planted)
	s := p.settledState(p.founder)
	liar := except(p.voters, p.founder, p.node(s.Host))[0]
	p.visit(p.founder, func() { removes(t, p.founder, liar) })
	p.postFalseOrder(liar, s, liar)
	if now := p.settledState(p.founder); len(now.Council) != 1 || !now.Votes(liar.ID) {
		t.Error("the false order was refused: correct the security pages")
	}
}
