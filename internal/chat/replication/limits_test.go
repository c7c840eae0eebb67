package replication

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// secondOfThree returns the replication part of the second member of a live chat, which is connected to
// nobody. The script can go on without it.
func secondOfThree(t *testing.T) (*Replication, session.Owner, *ledgertest.Script) {
	script := ledgertest.NewScript(t, 2)
	script.Joins(script.A[1])
	script.Joins(script.A[2])
	script.Starts()
	saved := &wire.State{}
	if err := wire.Unmarshal(script.State.Encode(), saved); err != nil {
		t.Fatal(err)
	}
	state, err := ledger.Decode(saved, script.State.Group.Tree(), false)
	if err != nil {
		t.Fatal(err)
	}
	s, owner := session.New(session.Config{Key: script.A[1].Key, Log: journaltest.NewDisk()}, demes.Now{Mono: 1, Wall: ledgertest.Start}, state)
	k := keys.New(s.Facts, s.Roster, s.Peers, s.Hosts, s.Verifier, s.Turn)
	apply := func(entry ledger.Entry) ledger.Outcome {
		out, _ := state.Apply(entry)
		return out
	}
	return New(s.Facts, s.Roster, s.Peers, s.Hosts, s.Verifier, s.Status, s.Turn, nil, audit.New(s.Facts, s.Roster, s.Peers, s.Hosts, s.Verifier, s.Turn, k, nil), proof.New(s.Facts, s.Roster, s.Peers, s.Hosts, s.Turn, nil, func() bool { return false }), k, recovery.New(s.Facts, s.Roster, s.Peers, s.Hosts, s.Status, s.Turn, nil, nil, k, nil, nil, nil), apply), owner, script
}

// TestAWayHasAsManyPartsAsMayBe is told an unproven order in more parts than are
// remembered: then it is forgotten.
func TestAWayHasAsManyPartsAsMayBe(t *testing.T) {
	r, _, script := secondOfThree(t)
	from := script.A[2].ID
	r.proven = []demes.Head{{Index: 1 << 40}}
	r.chainFrom(from).parts = make([]demes.Head, MaxChainParts-1)
	for _, kept := range []bool{true, false} {
		part := &wire.Settled{From: r.nextIndex(from), Entries: []*wire.SettledEntry{{}}}
		if err := r.extendChain(from, part); err != nil {
			t.Fatal(err)
		}
		if got := r.chain != nil; got != kept {
			t.Fatalf("a way is kept: %v, want %v", got, kept)
		}
	}
}

// TestAnOldSilenceDoesNotCount: an answer was lost, and the log came by another way. Long after that,
// the order is taken from nobody but the host.
func TestAnOldSilenceDoesNotCount(t *testing.T) {
	r, owner, script := secondOfThree(t)
	host := script.A[0].ID
	wait := func(ms int64) { owner.SetNow(demes.Now{Mono: r.facts.Now().Mono + ms, Wall: r.facts.Now().Wall + ms}) }
	for range 4 {
		r.requestHost(host)
		wait(session.RequestTimeout)
	}
	if !r.isSilent(host) {
		t.Error("a host that does not answer is not silent")
	}
	wait(3_600_000)
	if r.isSilent(host) || r.requestHost(host) {
		t.Error("the host is still silent, though nobody has asked it for an hour")
	}
}

// TestAnOrderThatWasToldBeforeItWasProvenIsTaken has a device be told an order
// further than it is proven, and learn only then that all of it is right.
func TestAnOrderThatWasToldBeforeItWasProvenIsTaken(t *testing.T) {
	r, _, script := secondOfThree(t)
	third := script.A[2].ID
	told := &wire.Settled{From: r.facts.State().Head.Index + 1, Answer: true, Last: true}
	var heads []demes.Head
	for range 4 {
		entry := script.Entry(script.ContentEvent(script.A[0], demes.KindMessage, &wire.MessageContent{Text: "while one is away"}))
		script.ApplyEntry(entry, ledger.Consumed, "")
		told.Entries = append(told.Entries, session.PutEntry(session.EntryOf(script.State, entry, ""), false))
		heads = append(heads, script.State.Head)
	}
	told.Head = wire.PutHead(script.State.Head)
	r.proven = append(r.proven, heads[1])
	if err := r.StepSettled(third, told); err != nil {
		t.Fatal(err)
	}
	if got := r.facts.State().Head; got != heads[1] {
		t.Fatalf("at %s after it was told more than is proven, want %s", got, heads[1])
	}
	r.proven = append(r.proven, heads[3])
	told.From, told.Entries = heads[3].Index+1, nil
	if err := r.StepSettled(third, told); err != nil {
		t.Fatal(err)
	}
	if got := r.facts.State().Head; got != heads[3] {
		t.Errorf("at %s once all is proven, want %s", got, heads[3])
	}
}
