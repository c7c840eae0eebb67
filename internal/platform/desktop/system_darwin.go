package desktop

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// appBrowsers lists the installed browsers that have --app. Without -n, open would drop the
// arguments if the browser runs already; with it, a second process hands them over.
func appBrowsers(env func(string) string) (found []browser) {
	for _, name := range []string{"Google Chrome", "Microsoft Edge", "Brave Browser", "Chromium", "Vivaldi"} {
		for _, folder := range []string{"/Applications", filepath.Join(env("HOME"), "Applications")} {
			if app := filepath.Join(folder, name+".app"); isFolder(app) {
				found = append(found, browser{command: []string{"/usr/bin/open", "-n", "-a", app, "--args"}})
			}
		}
	}
	return found
}

// alert gives the texts to the script as arguments, so that they stay texts.
func alert(title, text string) error {
	return try(context.Background(), "/usr/bin/osascript", "-e", "on run argv", "-e", "activate",
		"-e", "display alert (item 1 of argv) message (item 2 of argv) as critical", "-e", "end run", "--", title, text)
}

func (a Autostart) file() string {
	label, _ := a.LaunchAgent()
	return filepath.Join(a.Env("HOME"), "Library", "LaunchAgents", label+".plist")
}

func (a Autostart) isOn() bool { return isFile(a.file()) }

// set takes effect at the next login, when launchd reads the folder.
func (a Autostart) set(on bool) error {
	if !on {
		return removeEntry(a.file())
	}
	_, plist := a.LaunchAgent()
	return writeEntry(a.file(), plist)
}

// systemLanguages asks the user's settings: programs that the Finder starts have no LANG.
var systemLanguages = sync.OnceValue(func() string {
	list, _ := exec.Command("/usr/bin/defaults", "read", "-g", "AppleLanguages").Output() // such as ("de-DE", en)
	return strings.Join(strings.FieldsFunc(string(list), func(r rune) bool { return strings.ContainsRune("(\",) \n", r) }), ":")
})
