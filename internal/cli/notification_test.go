package cli

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestANotificationIsOnePlainLine(t *testing.T) {
	for want, n := range map[string]demes.NotifyView{
		"Hike|Bo: hello\ufffd[31m":                       {Title: "Hike", From: "Bo", Text: "hello\x1b[31m", Count: 1},
		"Hike|3 new messages, the last one from Cy: bye": {Title: "Hike", From: "Cy", Text: "bye", Count: 3},
	} {
		if title, text := notification(n); title+"|"+text != want {
			t.Errorf("shown %q and %q, want %q", title, text, want)
		}
	}
}

func TestANotificationHasNoDisappearingText(t *testing.T) {
	if _, text := notification(demes.NotifyView{From: "Bo", Text: "a secret", Count: 1, Disappears: true}); text != "Bo: a disappearing message" {
		t.Errorf("the system is told %q", text)
	}
}
