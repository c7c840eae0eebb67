package chat

import (
	"testing"

	"github.com/demes-chat/demes/internal/identity/signature"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestTheSignaturesOfAJoinAreCheckedOnce(t *testing.T) {
	const (
		ofRequest = 3 // by the account, the device and the invite
		ofCommit  = 4 // the commit, the key package, and the leaf and credential of the joiner
		ofLeaf    = 3 // the leaf, its credential and its certificate
	)
	r := newRoom(t, 4)
	key := r.invited(r.guests[0], 1)
	stats := func(g *guest) signature.Stats { return g.chat.facts.Checker().Cache.Stats() }
	before := map[*guest]signature.Stats{}
	for _, g := range r.guests {
		before[g] = stats(g)
	}
	joiner := &guest{Author: ledgertest.NewAuthor(30), room: r, disk: journaltest.NewDisk()}
	ask, secrets := r.wishWith(joiner.Author, key, func(*wire.JoinBody) {})
	r.guests = append(r.guests, joiner)
	r.comesIn(joiner, r.guests[0], "10.0.0.9:1", ask, secrets)

	// A layer that bypassed the cache would lower the number of skipped checks.
	for g, was := range before {
		checked, skipped := stats(g).Checked-was.Checked, stats(g).Skipped-was.Skipped
		if checked != ofRequest+ofCommit || skipped < ofCommit {
			t.Errorf("%s checked %d signatures and skipped %d, want %d and at least %d", g.Name, checked, skipped, ofRequest+ofCommit, ofCommit)
		}
	}
	ofTree := ofLeaf * len(r.guests)
	if got := stats(joiner); got.Checked != ofTree || got.Skipped < ofTree {
		t.Errorf("the joiner: %+v, want %d checked, and at least as many skipped", got, ofTree)
	}
}
