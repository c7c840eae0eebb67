package invitecmd

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestALinkIsChosenOnlyByAClearID(t *testing.T) {
	open := []demes.OpenInviteView{{ID: "abc"}, {ID: "abd"}}
	for wanted, want := range map[string]string{"abc": "abc", " ABD\r": "abd", "ab": "", "": "", "x": ""} {
		if id, err := chooseInvite(open, wanted); id != want || (err == nil) != (want != "") {
			t.Errorf("%q chooses %q (%v), want %q", wanted, id, err, want)
		}
	}
}
