package keys_test

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// duringRemoval returns the keys of an author who holds a pending removal of the target.
func duringRemoval(t *testing.T, s *ledgertest.Script, author, target *ledgertest.Author) *keys.Keys {
	t.Helper()
	d := sessiontest.As(s, author)
	k := d.Keys()
	removal, _, err := s.SignPlan(s.PlanCommit(s.A[0], ledgertest.Remove(target)))
	if err != nil {
		t.Fatal(err)
	}
	d.Hold(removal)
	return k
}

func TestARestrictedPayloadOpensOnceAfterItsReaderHasReplacedItsKeys(t *testing.T) {
	s := sessiontest.Chat(t, 4)
	d, epoch := sessiontest.As(s, s.A[2]), s.State.Epoch
	k := follow(d)
	sealed := seal(t, duringRemoval(t, s, s.A[1], s.A[3]), "among us")
	k.Abandon()
	restart := func() {
		k.Save()
		k = d.NewKeys()
		k.Load(d.Saved())
	}

	restart()
	if got := open(k, sealed, epoch); got != "among us" {
		t.Fatalf("got %q, want the message", got)
	}
	restart()
	if open(k, sealed, epoch) != "" {
		t.Error("the disk opens the message a second time")
	}
}

func TestADamagedRestrictedPayloadUsesNoKey(t *testing.T) {
	s := sessiontest.Chat(t, 4)
	k := sessiontest.As(s, s.A[2]).Keys()
	sealed := seal(t, duringRemoval(t, s, s.A[1], s.A[3]), "among us")
	for n := range len(sealed) {
		if open(k, sealed[:n], s.State.Epoch) != "" {
			t.Fatalf("the first %d of %d bytes open", n, len(sealed))
		}
	}
	if got := open(k, sealed, s.State.Epoch); got != "among us" {
		t.Errorf("got %q, want the message", got)
	}
}

// Only the founder has committed, and its neighbour is removed. So each member needs a ciphertext of its own.
func TestTheLargestRestrictedPayloadIsWithinItsLimit(t *testing.T) {
	longtest.Only(t)
	const members = mls.MaxCover + 4
	s := ledgertest.NewScriptIn(t, mls.XWing, members)
	s.Record(s.A[0], 1, ledgertest.HostRecord(s.A[0]), ledger.Consumed)
	s.Joins(s.A[1:members]...)
	s.Starts()
	reader, text := sessiontest.As(s, s.A[3]).Keys(), strings.Repeat("a", demes.MaxText+512)
	sealed := seal(t, duringRemoval(t, s, s.A[2], s.A[1]), text)

	if added := len(sealed) - len(text); added < 100<<10 || added > wire.MaxRestriction {
		t.Errorf("sealing adds %d bytes, want most of %d", added, wire.MaxRestriction)
	}
	if _, err := wire.OpenEvent(wire.PutEvent(s.Write(s.A[2], s.Draft(s.A[2], demes.KindMessage, sealed)))); err != nil {
		t.Errorf("its event is refused: %v", err)
	}
	if open(reader, sealed, s.State.Epoch) != text {
		t.Error("a member does not open it")
	}
}
