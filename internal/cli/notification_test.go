package cli

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/desktop"
)

func TestANotificationIsOnePlainLine(t *testing.T) {
	for want, n := range map[string]demes.NotifyView{
		"Hike|Bo: hello\ufffd[31m":                       {Title: "Hike", From: "Bo", Text: "hello\x1b[31m", Count: 1},
		"Hike|3 new messages, the last one from Cy: bye": {Title: "Hike", From: "Cy", Text: "bye", Count: 3},
		"Bo|ring me": {Title: "Bo", From: "Bo", Text: "ring me", Count: 1},
	} {
		if title, text := notification(n, "en"); title+"|"+text != want {
			t.Errorf("shown %q and %q, want %q", title, text, want)
		}
	}
}

func TestANotificationHasNoDisappearingText(t *testing.T) {
	if _, text := notification(demes.NotifyView{From: "Bo", Text: "a secret", Count: 1, Disappears: true}, "en"); text != "Bo: a disappearing message" {
		t.Errorf("the system is told %q", text)
	}
}

func TestANotificationIsInTheUsersLanguage(t *testing.T) {
	for _, c := range []struct {
		in   desktop.Language
		note demes.NotifyView
		want string
	}{
		{"de", demes.NotifyView{From: "Bo", Text: "photo", Count: 2}, "2 neue Nachrichten, die letzte von Bo: photo"},
		{"de", demes.NotifyView{From: "Bo", Kind: demes.NotifyPhoto, Uncaptioned: 1}, "Bo: 📷 Foto"},
		{"de", demes.NotifyView{From: "Bo", Kind: demes.NotifyFile, Uncaptioned: 3}, "Bo: 📎 3 Dateien"},
		{"de", demes.NotifyView{From: "Bo", Kind: demes.NotifyVoice, Uncaptioned: 1, DurationMs: 66_600}, "Bo: 🎤 Sprachnachricht (1:07)"},
		{"en", demes.NotifyView{From: "Bo", Kind: demes.NotifyVoice, Uncaptioned: 1, DurationMs: 3_723_000}, "Bo: 🎤 Voice message (1:02:03)"},
		{"de", demes.NotifyView{From: "Bo", Kind: demes.NotifyCall, Text: "Call"}, "Bo: 📞 Anruf"},
		{"de", demes.NotifyView{From: "Bo", Kind: demes.NotifyPoll, Text: "Photo"}, "Bo: 📊 Photo"},
		{"de", demes.NotifyView{From: "Bo", Hidden: true, Count: 1}, "Bo: Neue Nachricht"},
		{"de", demes.NotifyView{Hidden: true, Count: 1}, "Neue Nachricht"},
		{"de", demes.NotifyView{Hidden: true, Count: 4}, "4 neue Nachrichten"},
		{"fa", demes.NotifyView{From: "Bo", Change: &demes.ChangeView{Kind: demes.ChangeJoined}}, "\u2068Bo\u2069 پیوست"},
		{"en", demes.NotifyView{From: "علی", Text: "12 apples"}, "\u2068علی\u2069: \u206812 apples\u2069"},
	} {
		if _, text := notification(c.note, c.in); text != c.want {
			t.Errorf("in %s the system is told %q, want %q", c.in, text, c.want)
		}
	}
}
