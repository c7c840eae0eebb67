package server

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/chat/mailbox/waking"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestOnlyAMembersNoteWakesAValidSubscriber(t *testing.T) {
	for name, tc := range map[string]struct {
		padding, want                               int
		isInstalled, isStranger, isLeaving, isAcked bool
	}{
		"a member":               {want: 1},
		"a stranger":             {isStranger: true},
		"a member who is out":    {isLeaving: true},
		"an installed reader":    {isInstalled: true},
		"a reader that holds it": {isAcked: true},
		"a long subscription":    {padding: waking.MaxSubscriptionBytes},
	} {
		t.Run(name, func(t *testing.T) {
			s := sessiontest.Chat(t, 3)
			d := sessiontest.As(s, s.A[0])
			author, reader, members := s.A[1].ID, s.A[2].ID, d.Facts.State().Members
			members[author].Leaving = tc.isLeaving
			if tc.isStranger {
				author[0]++
			}
			if !tc.isInstalled {
				members[reader].Addresses = []string{wire.BrowserAddress}
			}
			note := &wire.PushNote{Subscription: wire.Marshal(&wire.Subscription{Endpoint: "https://push.example/" + strings.Repeat("x", tc.padding)})}
			if tc.isAcked {
				note.Held = []*wire.Mark{{Device: author[:], Seq: 7}}
			}
			p := NewPushes(d.Facts, d.Roster, d.Session.Turn)
			p.Step(reader, wire.Marshal(note))
			p.Step(author, wire.Marshal(&wire.PushNote{Message: 7}))
			d.Wait(ackTimeout)
			p.Review()
			if got := len(p.DrainWakes()); got != tc.want {
				t.Errorf("%d pushes, want %d", got, tc.want)
			}
		})
	}
}
