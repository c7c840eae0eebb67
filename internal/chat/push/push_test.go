package push

import (
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestOnlyAMembersMemoWakesAValidSubscriber(t *testing.T) {
	for name, tc := range map[string]struct {
		padding, want                               int
		isInstalled, isStranger, isLeaving, isAcked bool
	}{
		"a member":               {want: 1},
		"a stranger":             {isStranger: true},
		"a member who is out":    {isLeaving: true},
		"an installed reader":    {isInstalled: true},
		"a reader that holds it": {isAcked: true},
		"a long subscription":    {padding: maxSubscriptionBytes},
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
			memo := &wire.PushMemo{Subscription: wire.Marshal(&wire.Subscription{Endpoint: "https://push.example/" + strings.Repeat("x", tc.padding)})}
			if tc.isAcked {
				memo.Held = []*wire.Mark{{Device: author[:], Seq: 7}}
			}
			p := NewPushes(d.Facts, d.Roster, d.Peers, d.Session.Turn)
			p.Step(reader, wire.Marshal(memo))
			p.Step(author, wire.Marshal(&wire.PushMemo{Message: 7}))
			d.Wait(ackTimeout)
			p.Review()
			if got := len(p.DrainWakes()); got != tc.want {
				t.Errorf("%d pushes, want %d", got, tc.want)
			}
		})
	}
}

func TestACallIsPushedAtOnceAndOnce(t *testing.T) {
	for name, tc := range map[string]struct {
		want                                      int
		ageMs                                     uint32
		isLinked, isBlocked, isLeaving, isRelayed bool
	}{
		"a closed browser":       {want: 1},
		"a linked one":           {isLinked: true},
		"a blocked caller":       {isBlocked: true},
		"a caller who is out":    {isLeaving: true},
		"somebody else's word":   {isRelayed: true},
		"a call of a minute ago": {ageMs: 60_000},
	} {
		t.Run(name, func(t *testing.T) {
			s := sessiontest.Chat(t, 3)
			d := sessiontest.As(s, s.A[0])
			caller, reader, members := s.A[1].ID, s.A[2].ID, d.Facts.State().Members
			members[caller].Leaving, members[reader].Addresses = tc.isLeaving, []string{wire.BrowserAddress}
			memo := &wire.PushMemo{Subscription: wire.Marshal(&wire.Subscription{Endpoint: "https://push.example/"})}
			if tc.isBlocked {
				memo.Blocked = [][]byte{caller[:]}
			}
			call := demes.EventID{Device: caller, Seq: 7}
			presence := &wire.CallPresence{Role: wire.CallPresence_IN, Message: wire.PutRef(call), AgeMs: tc.ageMs}
			if tc.isRelayed {
				presence.Device = s.A[0].ID[:]
			}
			p := NewPushes(d.Facts, d.Roster, d.Peers, d.Session.Turn)
			p.Step(reader, wire.Marshal(memo))
			p.stored.Subscribers[reader].PausedUntil = d.Facts.Now().Wall + 1_000 // it has just had a push
			p.AddMessage(call)
			ring := func() []Wake {
				p.Ring(caller, presence, func(demes.DeviceID) bool { return tc.isLinked })
				p.Review()
				return slices.DeleteFunc(p.DrainWakes(), func(w Wake) bool { return w.IsDecoy })
			}
			first := ring()
			if len(first) != tc.want || tc.want == 1 && !first[0].Notification.Rings() {
				t.Fatalf("the pushes are %+v, want %d for a call", first, tc.want)
			}
			d.Wait(minRingInterval)
			if later := ring(); tc.want == 1 && len(later) > 0 {
				t.Errorf("the call or its message is pushed again: %+v", later)
			}
		})
	}
}
