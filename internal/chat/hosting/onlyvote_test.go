package hosting_test

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/attendance"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger"
)

func TestAComputerGivesItsOnlyVoteOnlyToABrowserThatCanBeWoken(t *testing.T) {
	const pipe, plain = "/dns/chat.example/tcp/443/wss", "/ip4/192.0.2.1/tcp/4001"
	for name, c := range map[string]struct {
		keeper string
		want   bool
	}{
		"a server":                   {pipe, true},
		"a keeper that wakes nobody": {plain, false},
	} {
		s := sessiontest.Chat(t, 3)
		d, h := host(s)
		state, phone := d.Facts.State(), s.A[1].ID
		state.Keepers = map[demes.DeviceID]*ledger.Keeper{{1}: {Addresses: []string{c.keeper}}}
		state.Members[phone].Addresses, state.Members[phone].Role = []string{"/browser"}, demes.RoleAdmin
		for day := range int64(attendance.MinProvenDays) {
			d.Peers.Attendance().RecordSeen(phone, d.Facts.Now().Wall-day*attendance.DayMs)
		}
		if got := h.MayTakeOver(phone); got != c.want {
			t.Errorf("%s: the admin's daily browser may take over: %t, want %t", name, got, c.want)
		}
	}
}
