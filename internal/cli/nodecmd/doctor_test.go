package nodecmd

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

// TestTheDoctorsAdvice has each fault that a running node can see. A well node gets no advice.
func TestTheDoctorsAdvice(t *testing.T) {
	hour := int64(3_600_000)
	for name, test := range map[string]struct {
		check  check
		ok     bool
		says   string
		advice string
	}{
		"open":              {checkReach(demes.NetworkView{Reach: demes.ReachAll, Open: []string{"/ip4/5.0.0.1/tcp/4001"}}), true, "at /ip4/5.0.0.1/tcp/4001", ""},
		"only configured":   {checkReach(demes.NetworkView{Reach: demes.ReachAll, Port: 4001, Open: []string{"a"}, Unconfirmed: []string{"a"}}), true, "Not checked", "Port 4001"},
		"little room":       {checkRoom(demes.StorageView{Room: demes.RoomLow})[0], false, "soon be refused", "--limit"},
		"a full chat":       {checkRoom(demes.StorageView{Keeper: &demes.KeeperStorageView{Chats: []demes.ChatStorageView{{Room: demes.RoomFull}}}})[0], false, "are refused", "--limit"},
		"through others":    {checkReach(demes.NetworkView{Reach: demes.ReachAll, Relays: 2}), true, "through 2 other members", ""},
		"behind a router":   {checkReach(demes.NetworkView{Reach: demes.ReachNear, Port: 4001}), false, "Only people in your local network", "forward port 4001"},
		"found by a search": {checkReach(demes.NetworkView{Reach: demes.ReachSought, Port: 4001}), true, "may take a minute", "forward port 4001"},
		"a closed router":   {checkReach(demes.NetworkView{Reach: demes.ReachSought}), true, "fails with some routers", "demes chat mailbox on"},
		"a member fails":    {checkNetwork(demes.NetworkView{Unreachable: 2})[1], false, "2 devices of members were online", "demes chat mailbox on"},
		"a guest fails":     {checkNetwork(demes.NetworkView{UnreachableGuest: true})[1], false, "A guest", "new link"},
		"an easy router":    {checkNetwork(demes.NetworkView{NAT: demes.NATEasy})[2], true, "easy kind", ""},
		"a strict router":   {checkNAT(demes.NetworkView{NAT: demes.NATStrict})[0], true, "not to another strict router", "A mailbox"},
		"strict, with IPv6": {checkNAT(demes.NetworkView{NAT: demes.NATStrict, IPv6: true})[0], true, "who have IPv6 as you do", "A mailbox"},
		"strict, but open":  {checkNAT(demes.NetworkView{NAT: demes.NATStrict, Open: []string{"/ip4/5.0.0.1/tcp/4001"}})[0], true, "does no harm", ""},
		"no network":        {checkReach(demes.NetworkView{Reach: demes.ReachNone}), false, "has no network", "Wi-Fi or cable"},
		"nobody invited":    {checkReach(demes.NetworkView{Reach: demes.ReachNear, Search: demes.SearchIdle}), true, "not checked", "demes invite"},
		"a relay works":     {checkRelays([]demes.RelayView{{URL: "wss://a", State: demes.RelayReady}})[0], true, "wss://a takes and returns", ""},
		"a relay refuses":   {checkRelays([]demes.RelayView{{URL: "wss://a", State: demes.RelayRefused, Detail: "pay"}})[0], false, "wss://a does not work. pay", "demes chat mailbox on"},
		"a misspelt proxy":  {checkRelays([]demes.RelayView{{URL: "wss://a", State: demes.RelayRefused, Detail: "It is misspelt.", Reason: demes.RelayProxyAddress}})[0], false, "misspelt", "# as %23"},
		"no consent":        {checkRelays([]demes.RelayView{{URL: "wss://a", State: demes.RelayOff}})[0], true, "Not checked", "--mailboxes on"},
		"only a server":     {checkRelays([]demes.RelayView{{URL: "wss://a", State: demes.RelayOff}, {State: demes.RelayReady}}, "wss://a")[0], true, "Not checked: wss://a", "--mailboxes on"},
		"no search needed":  {checkSearch(demes.NetworkView{Search: demes.SearchIdle}), true, "Not checked", ""},
		"search works":      {checkSearch(demes.NetworkView{Search: demes.SearchWorks}), true, "works", ""},
		"search fails":      {checkSearch(demes.NetworkView{Search: demes.SearchSilent}), false, "does not work", "may block it"},
		"search hangs":      {checkSearch(demes.NetworkView{Search: demes.SearchStarting}), false, "no result yet", "again"},
		"router not asked":  {checkRouter(demes.NetworkView{Router: demes.RouterIdle}), true, "Not checked", ""},
		"no router answers": {checkRouter(demes.NetworkView{Router: demes.RouterClosed, RouterProblem: demes.RouterSilent}), true, "No router answers", "Turn on UPnP"},
		"two routers":       {checkRouter(demes.NetworkView{Mapped: true, RouterProblem: demes.RouterPrivate}), true, "behind another router", "public IPv4 address"},
		"only IPv6 is open": {checkRouter(demes.NetworkView{RouterProblem: demes.RouterOffline, Pinhole: true}), true, "For IPv6, its firewall", "provider's"},
		"alone":             {checkClock(demes.NetworkView{}), true, "No member is online", ""},
		"right clock":       {checkClock(demes.NetworkView{Connected: 3, ClockOff: 900}), true, "is right", ""},
		"wrong date, alone": {checkClock(demes.NetworkView{RelayClockOff: new(int64(31 * 24 * hour))}), false, "31 days ahead of the mailbox's", "Let your system set the time"},
		"fast clock":        {checkClock(demes.NetworkView{Connected: 3, ClockOff: hour}), false, "1h0m ahead of", "Let your system set the time"},
		"slow clock of two": {checkClock(demes.NetworkView{Connected: 1, ClockOff: -hour}), false, "1h0m behind", "One of the two is wrong"},
	} {
		c := test.check
		if c.Skipped != strings.HasPrefix(c.Detail, "Not checked") {
			t.Errorf("%s: skipped %v, %q", name, c.Skipped, c.Detail)
		}
		if c.OK != test.ok || !strings.Contains(c.Detail, test.says) || !strings.Contains(c.Advice, test.advice) || test.advice == "" && c.Advice != "" {
			t.Errorf("%s: ok %v, %q, %q", name, c.OK, c.Detail, c.Advice)
		}
	}
}

func TestWhatWasNotCheckedIsNotMarkedOK(t *testing.T) {
	for want, c := range map[string]check{"-": checkRouter(demes.NetworkView{Router: demes.RouterIdle}), "ok": {OK: true}, "bad": {}} {
		if got := c.mark(); got != want {
			t.Errorf("%+v is marked %q, want %q", c, got, want)
		}
	}
}
