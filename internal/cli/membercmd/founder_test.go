package membercmd

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func TestAHandOverSaysWhoseDeviceJoinsWaitFor(t *testing.T) {
	annsPhone := demes.MemberView{Account: "a", Name: "Ann", Council: true, Linkable: true}
	bosPhone := demes.MemberView{Account: "b", Name: "Bo", Linkable: true}
	bosLaptop := demes.MemberView{Account: "b", Name: "Bo"}
	for name, c := range map[string]struct {
		chat demes.ChatView
		want string
	}{
		"phones":         {demes.ChatView{Members: []demes.MemberView{annsPhone, bosPhone}}, "until it and the phone of Bo"},
		"a laptop":       {demes.ChatView{Members: []demes.MemberView{annsPhone, bosLaptop}}, "still wait for the device of Ann"},
		"a steady host":  {demes.ChatView{Members: []demes.MemberView{annsPhone, bosPhone}, SteadyHost: &demes.Peer{}}, ""},
		"the heir votes": {demes.ChatView{Members: []demes.MemberView{{Account: "b", Council: true}}}, ""},
	} {
		got := voteHint(c.chat, bosLaptop)
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
