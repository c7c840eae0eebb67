package ops

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestAVoterWhoHasToUpdateDoesNotCountTowardsTheQuorum(t *testing.T) {
	ann, bo, lost := demes.DeviceID{1}, demes.DeviceID{2}, demes.DeviceID{3}
	v := demes.ChatView{DecidesByMail: true, Members: []demes.MemberView{
		{Device: ann.String(), Council: true, Online: true},
		{Device: bo.String(), Council: true, ByMail: true},
		{Device: lost.String(), Council: true, ByMail: true},
	}}
	for _, isIncompatible := range []bool{false, true} {
		v.Members[1].Incompatible = isIncompatible
		if got := restDecidesByMail(v, []demes.DeviceID{lost}); got == isIncompatible {
			t.Errorf("Bo has to update: %t. He and Ann decide by mail: %t", isIncompatible, got)
		}
	}
}
