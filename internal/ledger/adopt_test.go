package ledger_test

import (
	"bytes"
	"testing"

	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
)

func TestWhoMayAdoptAChat(t *testing.T) {
	for _, name := range []string{"a new device of the only person", "the lost device", "a stranger", "one of two people"} {
		s := ledgertest.NewScript(t, 1)
		heir, may := s.A[0].Device(7), false
		switch name {
		case "the lost device":
			heir = s.A[0]
		case "a stranger":
			heir = s.A[1]
		case "one of two people":
			s.Joins(s.A[1])
		default:
			may = true
		}
		_, found := ledgertest.Founding(t, heir, s.Suite, s.Policy())
		before := s.State.Encode()
		err := s.State.Adopt(9, found)
		if changed := !bytes.Equal(before, s.State.Encode()); (err == nil) != may || changed != may {
			t.Errorf("%s: %v, and the state has changed: %v", name, err, changed)
		}
		if _, err := ledger.Decode(s.State.Wire(), s.State.Group.Tree(), false); err != nil || may && !s.State.Gone[s.A[0].ID].Revoked {
			t.Errorf("%s: the state is no good one: %v", name, err)
		}
	}
}
