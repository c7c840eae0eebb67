package move

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/profile"
)

func TestABrowserNeedsAMailboxInAChatWithOthers(t *testing.T) {
	me, next := &profile.Profile{Device: demes.DeviceID{1}, Account: demes.AccountID{1}}, demes.DeviceID{2}
	m := &Mover{cfg: Config{Me: me}, record: record{To: next}}
	own := []demes.MemberView{
		{Device: me.Device.String(), Account: me.Account.String()},
		{Device: next.String(), Account: me.Account.String(), Browser: true},
	}
	withBen := append(own[:2:2], demes.MemberView{Device: "ben", Account: "ben", Name: "Ben"})
	for name, c := range map[string]struct {
		view demes.ChatView
		want demes.MoveWaitCause
	}{
		"without a mailbox": {demes.ChatView{Members: withBen}, demes.MoveWaitsForMailbox},
		"with one":          {demes.ChatView{Members: withBen, Mailbox: true}, demes.MoveWaitsForHistory},
		"alone":             {demes.ChatView{Members: own}, demes.MoveWaitsForHistory},
	} {
		c.view.Phase = demes.PhaseLive
		if got := m.waitOf(Chat{ChatView: c.view}, nil).For; got != c.want {
			t.Errorf("%s, the chat waits for %q, want %q", name, got, c.want)
		}
	}
}
