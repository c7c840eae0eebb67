package chat

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

func TestOnlyBrowsersBeforeTheSeventhReleaseNeedAnUpdateForCalls(t *testing.T) {
	r := newRoom(t, 2)
	ann, bo := r.guests[0], r.guests[1]
	for _, c := range []struct {
		release         uint32
		isBrowser, want bool
	}{{6, true, true}, {6, false, false}, {7, true, false}, {wire.Release, true, false}} {
		ann.chat.peers.RecordVersion(bo.ID, &wire.Version{Release: c.release})
		view := demes.MemberView{Browser: c.isBrowser}
		ann.chat.links.showVersion(&view, bo.ID)
		if view.CallsNeedUpdate != c.want {
			t.Errorf("release %d, in a browser: %t: calls need an update: %t, want %t", c.release, c.isBrowser, view.CallsNeedUpdate, c.want)
		}
	}
}
