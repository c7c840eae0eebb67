package chat

import (
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// TestUpgradeKeepsWhenKeysWereRenewed has what no sample has, because it takes minutes or lost keys.
func TestUpgradeKeepsWhenKeysWereRenewed(t *testing.T) {
	number := func(to []byte, field protowire.Number, n uint64) []byte {
		return protowire.AppendVarint(protowire.AppendTag(to, field, protowire.VarintType), n)
	}
	old := wire.Marshal(&wire.State{Index: 9, Line: 3, Term: 4, Members: []*wire.MemberState{{Name: "Ann"}}})
	old = protowire.AppendBytes(protowire.AppendTag(old, 16, protowire.BytesType), number(wire.Marshal(&wire.MemberState{Name: "Bo"}), 11, 700))
	raw, err := upgradeState(number(old, 24, 500), demes.DeviceID{1})
	state := &wire.State{}
	if err != nil || wire.Unmarshal(raw, state) != nil {
		t.Fatal(err)
	}
	ann, bo := state.GetMembers()[0], state.GetMembers()[1]
	if state.GetRefreshed().GetMs() != 500 || ann.GetRejoined() != nil || bo.GetRejoined().GetMs() != 700 || bo.GetRejoined().GetIndex() == 0 {
		t.Errorf("got %v, want a refresh at 500, and only Bo's rejoin at 700", state)
	}
}

func TestNobodyEntersALineOfTheFirstRelease(t *testing.T) {
	r := newRoom(t, 2)
	base := r.base(r.guests[0])
	if _, err := Enter(r.guests[1].config(), r.clock(), base, nil); err != nil {
		t.Fatal(err)
	}
	base.State.Term = 0 // a liar's claim
	if _, err := Enter(r.guests[1].config(), r.clock(), base, nil); err == nil {
		t.Error("a device has entered a state with the first release's rules")
	}
}
