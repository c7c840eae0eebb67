package desktop

import (
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestTheWindowOpensInTheFirstBrowserThatWorks has a broken Chromium, and Brave as a flatpak.
func TestTheWindowOpensInTheFirstBrowserThatWorks(t *testing.T) {
	if isFolder("/snap/bin") || isFolder("/var/lib/flatpak") {
		t.Skip("this needs a machine without snaps and flatpaks, whose browsers would open")
	}
	home, env := newHome(t)
	t.Setenv("PATH", filepath.Join(home, "bin"))
	t.Setenv("DISPLAY", "")
	put(t, filepath.Join(home, "bin/chromium"), "#!/bin/sh\nexit 1")
	window, to := Window{Folder{filepath.Join(home, "my #1 däta")}, env}, Redirect{Address: "http://localhost/#code=secret"}
	if err := window.Open(t.Context(), to); !errors.Is(err, ErrNoBrowser) {
		t.Fatalf("without a browser that works, got %v", err)
	}
	brave := put(t, filepath.Join(home, ".local/share/flatpak/exports/bin/com.brave.Browser"), "#!/bin/sh\necho \"$@\" >\"$0.args\"")
	if err := window.Open(t.Context(), to); err != nil {
		t.Fatal(err)
	}
	args, _ := os.ReadFile(brave + ".args")
	_, address, _ := strings.Cut(strings.TrimSpace(string(args)), "--app=")
	app, err := url.Parse(address)
	if err != nil || strings.Contains(string(args), "secret") || !strings.HasPrefix(app.Path, home+"/.var/app/com.brave.Browser/") {
		t.Fatalf("the arguments are %s, want no secret, and a file that a flatpak can read", args)
	}
	page, _ := os.ReadFile(app.Path)
	if info, err := os.Stat(app.Path); err != nil || info.Mode().Perm() != 0o600 || !strings.Contains(string(page), "code=secret") {
		t.Errorf("the file %s is not the user's own way in: %v\n%s", app.Path, err, page)
	}
}
