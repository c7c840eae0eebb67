package council

import (
	"testing"

	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// campaignsAsNominee reports whether A begins term 3 when B has nominated it for term 2.
func campaignsAsNominee(bugs planted.Bugs) bool {
	s := &search{scope: &scope{devices: "ABC", voters: "ABC", bugs: bugs}, profiles: newTable[profile]()}
	start := s.start()
	v := &visitor{profile: s.profiles.all[start.profiles[0]], scope: s.scope, name: 'A'}
	v.open()
	v.decide([maxDevices]*wire.VoterState{1: {Role: wire.VoterState_NOMINATOR, Term: 2, Vote: raftID(deviceNamed('A'))}})
	own := v.group.Mail().State()
	return own.Role == wire.VoterState_CANDIDATE && own.Term == 3
}

func TestANomineeCampaignsInTheNextTerm(t *testing.T) {
	if !campaignsAsNominee(planted.Bugs{}) {
		t.Error("it keeps its nominator waiting")
	}
}
