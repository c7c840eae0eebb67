package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestTheShellSendsAVoiceMessageAndListsTheGallery(t *testing.T) {
	longtest.OrRace(t)
	h := newHome(t)
	_, people := h.group("ann")
	as := func(args ...string) []string { return append(people[0], args...) }
	voice, photo := filepath.Join(h.dir, "hello.webm"), filepath.Join(h.dir, "lake.png")
	for _, path := range []string{voice, photo} {
		if err := os.WriteFile(path, []byte("bytes"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	h.must(as("send", "--file", voice, "--voice", "--duration", "12s", "--waveform", "0,128,255")...)
	h.must(as("send", "--file", photo, "from example.org")...)
	h.eventually("both have their numbers", func(out string) bool { return strings.Contains(out, "     2  ") }, as("tail", "--once")...)
	h.must(as("message", "star", "1")...)
	h.must(as("message", "star", "2")...)
	for _, want := range []string{"Voice message (0:12)", "Photo"} {
		if out, _, _ := h.said(as("message", "stars")...); !strings.Contains(out, want) {
			t.Errorf("the stars lack %q:\n%s", want, out)
		}
	}
	for command, want := range map[string]string{
		"search lake":  "lake.png",
		"file gallery": "Photo", "file gallery voice": "Voice message (0:12)", "file gallery voice --json": `"AID/"`, "file gallery links": "https://example.org",
		"tail --once": "[Voice message (0:12), ",
	} {
		h.eventually(command+" shows "+want, func(out string) bool { return strings.Contains(out, want) }, as(strings.Fields(command)...)...)
	}
	for want, args := range map[string][]string{
		"exactly one --file":        {"send", "--voice", "hello"},
		"is not a sound":            {"send", "--voice", "--file", photo},
		"from 0 to 255":             {"send", "--waveform", "256", "--file", voice},
		"between 0s and 24h":        {"send", "--duration", "25h", "--file", voice},
		"12 has no unit; write 12s": {"send", "--duration", "12", "--file", voice},
		"takes one of":              {"file", "gallery", "photos"},
	} {
		if _, errs, code := h.said(as(args...)...); code == exitOK || !strings.Contains(errs, want) {
			t.Errorf("%v: exit code %d, %q, want %q", args, code, errs, want)
		}
	}
}
