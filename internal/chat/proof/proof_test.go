package proof_test

import (
	"bytes"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

const day = 24 * 60 * 60 * 1000

// reader is the member e of a chat of a to e. It reads what the script has ordered.
type reader struct {
	*sessiontest.Device
	t      *testing.T
	log    *ledgertest.Script
	proofs *proof.Proofs
}

func newReader(t *testing.T, council string) *reader {
	r := &reader{t: t, log: sessiontest.Chat(t, 5)}
	r.record('a', council)
	r.Device = sessiontest.As(r.log, r.log.A[4])
	r.proofs = proof.New(r.Facts, r.Roster, r.Peers, r.Hosts, r.Session.Turn, nil, func() bool { return true })
	return r
}

// record orders a host record in a new term.
func (r *reader) record(host rune, council string) {
	var voters []*ledgertest.Author
	for _, name := range council {
		voters = append(voters, r.log.A[name-'a'])
	}
	r.log.Record(r.log.A[host-'a'], r.log.State.Term+1, ledgertest.HostRecord(voters...), ledger.Consumed)
}

// signedBy returns the script's head with the acks of some members.
func (r *reader) signedBy(names string) *wire.SignedHead {
	var acks []*wire.SignedHead
	for _, name := range names {
		body := &wire.HeadBody{Chat: r.RawChatID(), Head: wire.PutHead(r.log.State.Head), Term: 1, Seated: true}
		acks = append(acks, wire.SealAck(r.log.A[name-'a'].Key, body))
	}
	acks[0].Acks = acks[1:]
	return acks[0]
}

// settles fails unless a signed head makes the wanted number of entries settle.
func (r *reader) settles(want int, signed *wire.SignedHead) {
	r.t.Helper()
	before := r.State().Encode()
	future, offer, evidence := r.State().Clone(), r.proofs.Offer(signed), proof.Evidence{}
	for _, entry := range r.Unapplied() {
		future.Apply(entry)
		evidence.Extend(offer, future.Head)
	}
	if !bytes.Equal(before, r.State().Encode()) {
		r.t.Fatal("a change of the clone has changed the state")
	}
	got := 0
	for _, entry := range r.Unapplied() {
		if !r.proofs.Accepts(evidence, entry.Record) {
			r.proofs.RecordStall(future.Head)
			break
		}
		council, slot := r.State().Council, r.State().Slot
		r.Apply(entry)
		r.proofs.Settled(entry, council, slot)
		got++
	}
	r.proofs.Keep(evidence)
	r.restart()
	if got != want {
		r.t.Fatalf("%d entries have settled, want %d", got, want)
	}
}

func (r *reader) restart() {
	r.proofs.Review()
	r.Turn()
	r.proofs = proof.New(r.Facts, r.Roster, r.Peers, r.Hosts, r.Session.Turn, nil, func() bool { return true })
	if err := r.proofs.Restore(r.Saved().Values); err != nil {
		r.t.Fatal(err)
	}
}

func TestAnOrderNeedsAMajorityOfEachCouncil(t *testing.T) {
	r := newReader(t, "abc")
	r.record('a', "abd")
	ofC := r.signedBy("c")
	r.log.ApplyEntry(r.log.Entry(r.log.ContentEvent(r.log.A[0], demes.KindMessage, &wire.MessageContent{Text: "x"})), ledger.Consumed, "")
	r.settles(0, r.signedBy("ad"))
	withC := r.signedBy("a")
	withC.Acks = append(withC.Acks, ofC)
	r.settles(1, withC)
	r.settles(0, r.signedBy("ac"))
	r.settles(1, r.signedBy("ad"))
	if acks := r.proofs.Newest().GetAcks(); len(acks) != 3 {
		t.Errorf("it passes on %d acks beside its own, want those of a, c and d", len(acks))
	}
}

func TestAnAckOfAnotherChatOrLineOrKeyCountsForNothing(t *testing.T) {
	r := newReader(t, "abc")
	r.record('a', "abc")
	head, b := r.log.State.Head, r.log.A[1]
	otherLine := demes.Head{Line: 7, Index: head.Index, Hash: head.Hash}
	otherKey := r.signedBy("d")
	otherKey.Device = b.ID[:]
	signed := r.signedBy("a")
	signed.Acks = append(signed.Acks, wire.SealHead(b.Key, demes.ChatID{1}, head), wire.SealHead(b.Key, r.ChatID(), otherLine), otherKey)
	r.settles(0, signed)
}

func TestARecordThatAnotherHasSignedAgainIsRefused(t *testing.T) {
	r := newReader(t, "abc")
	body := ledgertest.HostRecord(r.log.A[:3]...)
	body.GetHost().Author = r.log.A[0].ID[:]
	r.log.Record(r.log.A[1], 9, body, ledger.Consumed)
	r.settles(0, r.signedBy("ac"))
}

func TestAnOnlyVoterDecidesUntilAnotherIsSeated(t *testing.T) {
	r := newReader(t, "a")
	r.record('a', "abc")
	r.record('a', "a")
	r.record('a', "abc")
	r.settles(3, r.signedBy("a"))
	r.proofs.Add(r.signedBy("b"))
	r.record('a', "abc")
	r.settles(0, r.signedBy("a"))
}

func TestTwoWitnessesAreEnoughAfterADay(t *testing.T) {
	r := newReader(t, "abc")
	r.record('a', "abc")
	r.record('a', "abc")
	r.record('a', "a")
	r.settles(0, r.signedBy("ad"))
	r.Wait(day)
	r.settles(0, r.signedBy("a"))
	r.settles(2, r.signedBy("ad")) // but no takeover
}

func TestTheSameAckIsNewsOnlyOnce(t *testing.T) {
	r := newReader(t, "abc")
	var all []*wire.SignedHead
	for range 20 { // more than are kept
		r.record('a', "abc")
		all = append(all, r.signedBy("ad"))
	}
	var versions [2]proof.Version
	for round := range versions {
		for _, signed := range all {
			r.proofs.Add(signed)
			r.proofs.Review()
		}
		versions[round] = r.proofs.Version()
	}
	if versions[0] != versions[1] {
		t.Error("waiting orders would be retried for ever")
	}
}

// The reader has heard from no voter, as a guest who has just joined.
func TestOneVotersWordSettlesNothing(t *testing.T) {
	r := newReader(t, "abc")
	r.record('a', "abc")
	r.settles(0, r.signedBy("a"))
	r.settles(1, r.signedBy("ab"))
}
