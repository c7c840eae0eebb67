package move

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/profile"
)

func TestABrowserNeedsAMailboxInAChatWithOthers(t *testing.T) {
	me, next := &profile.Profile{Device: demes.DeviceID{1}, Account: demes.AccountID{1}}, demes.DeviceID{2}
	m := &Mover{cfg: Config{Me: me}, record: record{To: next}}
	own := []summary.Member{
		{Device: me.Device, Account: me.Account},
		{Device: next, Account: me.Account, IsBrowser: true},
	}
	withBen := append(own[:2:2], summary.Member{Device: demes.DeviceID{3}, Account: demes.AccountID{3}, Name: "Ben"})
	for name, c := range map[string]struct {
		chat summary.Chat
		want demes.MoveWaitCause
	}{
		"without a mailbox": {summary.Chat{Members: withBen}, demes.MoveWaitsForMailbox},
		"with one":          {summary.Chat{Members: withBen, HasMailbox: true}, demes.MoveWaitsForHistory},
		"alone":             {summary.Chat{Members: own}, demes.MoveWaitsForHistory},
	} {
		if got := m.waitOf(Chat{ChatView: demes.ChatView{Phase: demes.PhaseLive}, Summary: &c.chat}, nil).For; got != c.want {
			t.Errorf("%s, the chat waits for %q, want %q", name, got, c.want)
		}
	}
}
