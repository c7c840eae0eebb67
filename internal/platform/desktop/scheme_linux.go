package desktop

import (
	"cmp"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/demes-chat/demes/internal/platform/icon"
)

const (
	// packageEntry is the menu entry of the packages.
	packageEntry = "demes.desktop"
	// userEntry is that of a program without a package. With the same name it would hide the
	// package's, also after its own program is deleted.
	userEntry = "demes-user.desktop"
)

const linkEntry = `[Desktop Entry]
Type=Application
Name=DeMes
Comment=Private group chat, hosted by its members
Icon=%s
%s %%u
Terminal=false
Categories=Network;InstantMessaging;
MimeType=x-scheme-handler/demes;
StartupWMClass=` + windowClass + `
`

// earlierExec is in the user's packageEntry if an earlier release has written it.
var earlierExec = regexp.MustCompile(`^("/[^"]+"|/\S+) open %u$`)

// claimLinks adds DeMes to the user's menu, as the program for demes:// links. It returns the file
// that says so, or "" if there is one whose program still exists. If a package has an entry, it
// removes the user's.
func claimLinks(exe string, env func(string) string) (where string, err error) {
	file, picture := filepath.Join(dataHome(env), "applications", userEntry), filepath.Join(dataHome(env), "icons", "demes-user.png")
	if earlier := filepath.Join(filepath.Dir(file), packageEntry); earlierExec.MatchString(readEntry(earlier)["Exec"]) {
		if err := removeEntry(earlier); err != nil {
			return "", err
		}
	}
	if hasPackageEntry(env) {
		if !isFile(file) {
			return "", nil
		}
		return "", cmp.Or(removeEntry(file), removeEntry(picture), opensLinks(packageEntry))
	}
	lines, err := programLines(exe, "desktop")
	if err != nil || isFile(readEntry(file)["TryExec"]) {
		return "", err
	}
	if err := cmp.Or(writeEntry(picture, icon.PNG(256)), writeEntry(file, fmt.Appendf(nil, linkEntry, toValue.Replace(picture), lines))); err != nil {
		return "", err
	}
	return file, opensLinks(userEntry)
}

func hasPackageEntry(env func(string) string) bool {
	folders := append(filepath.SplitList(cmp.Or(env("XDG_DATA_DIRS"), "/usr/local/share:/usr/share")), dataHome(env))
	return slices.ContainsFunc(folders, func(data string) bool { return isFile(filepath.Join(data, "applications", packageEntry)) })
}

func opensLinks(entry string) error {
	return exec.Command("xdg-mime", "default", entry, "x-scheme-handler/demes").Run() // #nosec G204 -- one of two constants
}
