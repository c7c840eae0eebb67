package chatcmd

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestASettingNamesTheValueThatWaits(t *testing.T) {
	for want, next := range map[string]demes.SettingsView{
		"kept": {Copies: 5},
		"kept; waiting for Bo: disappear after 1h": {DisappearAfterS: 3600},
	} {
		if got := settingText(demes.ChatView{WaitingText: "Bo", PendingSettings: &next}, timerText); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
