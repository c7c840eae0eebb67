package mailbox

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
)

func TestOnlyWhoMayChooseRelaysReopensAMailbox(t *testing.T) {
	const onAt, offAt = 2, 3
	log := sessiontest.Chat(t, 3)
	s := sessiontest.As(log, log.A[1]).Session
	founder, member := log.A[0].ID, log.A[2].ID
	for name, c := range map[string]struct {
		from demes.DeviceID
		says recipient
		want bool
	}{
		"the founder":                      {founder, recipient{Reopens: true, NamesBox: true, Box: offAt}, true},
		"the founder, without a change":    {founder, recipient{NamesBox: true, Box: offAt}, false},
		"the founder, before the last off": {founder, recipient{Reopens: true, NamesBox: true, Box: onAt}, false},
		"a mere member":                    {member, recipient{Reopens: true, NamesBox: true, Box: offAt}, false},
	} {
		m := &Mailbox{localLog: localLog{facts: s.Facts}, roster: s.Roster}
		m.stored.Boxes = []*box{{Index: onAt, Relays: []string{"wss://one.example"}}, {Index: offAt}}
		m.stored.Recipients = map[demes.DeviceID]*recipient{c.from: &c.says}
		c.says.WroteAt = 1
		if got := m.reopenClaimedAt() != 0; got != c.want {
			t.Errorf("%s: the claim counts: %v, want %v", name, got, c.want)
		}
	}
}
