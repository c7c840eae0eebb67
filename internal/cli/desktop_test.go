package cli

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/platform/desktop"
)

func TestOnlyALaterVersionIsNewer(t *testing.T) {
	ascending := []string{"v0.0.0-20261201000000-2b75ff3aaaaa", "0.0.0-20261226000000-abcabcabcabc+dirty",
		"0.1.0-dev.20261227000000-fffabcabcabc", "0.1.0-dev.20261228000000-000123456789", "0.1.0", "0.1.1-0.20270101000000-abcabcabcabc", "0.9.0", "0.10.0"}
	for i, a := range ascending {
		for j, b := range ascending {
			if isNewer(a, b) != (i > j) {
				t.Errorf("%s is newer than %s: %v", a, b, isNewer(a, b))
			}
		}
	}
	for _, other := range []string{"0.1.0+dirty", "development-abc", "0.1.0-dev", "0.1.0-dev+abc", ""} {
		if isNewer("0.1.0", other) || isNewer(other, "0.1.0") {
			t.Errorf("one of 0.1.0 and %q would replace the other", other)
		}
	}
}

// notes is a desktop that keeps the titles of its notifications.
type notes struct{ titles []string }

func (n *notes) Show(_, title, _ string, _ bool) error {
	n.titles = append(n.titles, title)
	return nil
}

func (*notes) Withdraw(string) {}
func (*notes) Close()          {}

func TestAStartWithoutAWindowSaysThatDeMesIsLocked(t *testing.T) {
	longtest.Only(t)
	dir, shown := t.TempDir(), &notes{}
	server := startServer(t, dir, "run", "--port", "0")
	node, err := client.Find(dir)
	if err != nil {
		t.Fatal(err)
	}
	start := func() {
		term := newTerminal()
		term.notifier = func(func(string)) desktop.Notifier { return shown }
		term.execute(t.Context(), []string{"desktop", "--no-window", "--data", dir})
	}
	start()
	if err := errors.Join(node.Call(t.Context(), "PUT", "/lock", map[string]string{"new": "correct horse"}, nil), node.Call(t.Context(), "POST", "/lock", nil, nil)); err != nil {
		t.Fatal(err, server.err.String())
	}
	start()
	if want := []string{desktop.UserLanguage().Translate("DeMes is locked")}; !slices.Equal(shown.titles, want) {
		t.Errorf("it shows %q, want %q", shown.titles, want)
	}
}

func TestTheTrayCountsAllAndListsSome(t *testing.T) {
	chats := slices.Repeat([]daemon.UnreadChat{{ID: "1", Title: "a\nb" + strings.Repeat("👍🏽", 60), Count: 9}}, 12)
	view := trayView(daemon.Unread{Chats: chats}, "de")
	if want := "a b" + strings.Repeat("👍🏽", maxLabel-3) + "… (9)"; !view.Unread || view.Tooltip != "DeMes: 99+ ungelesen" || len(view.Chats) != desktop.MaxTrayChats || view.Chats[0].Label != want {
		t.Errorf("the tray has %+v", view)
	}
	if got := trayView(daemon.Unread{Chats: []daemon.UnreadChat{{Title: "Hike", Count: 2}}}, "fa").Chats[0].Label; got != isolated("Hike")+" (2)" {
		t.Errorf("in Persian the label is %q", got)
	}
}

func TestAutostartIsNotOfferedWhereItWouldDropAFlag(t *testing.T) {
	if !(runFlags{name: "Ann", noBrowser: true}).isLikeDesktop() {
		t.Error("a name prevents autostart")
	}
	for _, flags := range []runFlags{{keeper: true}, {inMemory: true}, {p2pPort: 4001}, {net: netFlags{noDHT: true}}} {
		if flags.isLikeDesktop() {
			t.Errorf("autostart is offered with %+v", flags)
		}
	}
}
