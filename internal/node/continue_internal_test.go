package node

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
)

func TestOlderReleasesThatVoteByMailCountTowardsTheQuorum(t *testing.T) {
	ann, bo, lost := demes.DeviceID{1}, demes.DeviceID{2}, demes.DeviceID{3}
	v := demes.ChatView{DecidesByMail: true, Members: []demes.MemberView{
		{Device: ann.String(), Council: true, Online: true},
		{Device: bo.String(), Council: true, ByMail: true, Release: demes.ReleaseOlder},
		{Device: lost.String(), Council: true, ByMail: true},
	}}
	for release, want := range map[uint32]bool{4: false, 5: true, 6: true} {
		versionOf := func(d demes.DeviceID) (session.Version, bool) { return session.Version{Release: release}, d == bo }
		if got := restDecidesByMail(v, []demes.DeviceID{lost}, versionOf); got != want {
			t.Errorf("Ann and Bo, who has release %d, decide by mail: %t, want %t", release, got, want)
		}
	}
}
