package desktop

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/demes-chat/demes/internal/atomicfile"
)

const linkEntry = `[Desktop Entry]
Type=Application
Name=DeMes
Comment=Private group chat, hosted by its members
Exec=%s open %%u
Terminal=false
Categories=Network;InstantMessaging;
MimeType=x-scheme-handler/demes;
`

var entryProgram = regexp.MustCompile(`(?m)^Exec="?([^"\n]+?)"? open `)

// claimLinks adds DeMes to the user's programs, as the one for demes:// links. It returns
// the file that says so, or "" if there is one whose program still exists.
func claimLinks(exe string, env func(string) string) (where string, err error) {
	if strings.ContainsAny(exe, "\"`$\\%\n") {
		return "", errors.New("the program's path has characters that have a meaning there")
	}
	data := env("XDG_DATA_HOME")
	if data == "" {
		data = filepath.Join(env("HOME"), ".local", "share")
	}
	file := filepath.Join(data, "applications", "demes.desktop")
	if before, err := os.ReadFile(file); err == nil { // #nosec G304 -- the user's own folder
		if found := entryProgram.FindSubmatch(before); found != nil && isFile(string(found[1])) {
			return "", nil
		}
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return "", err
	}
	quoted := exe
	if strings.ContainsAny(exe, " \t'<>~|&;*?#()") { // only then: xdg-open does not know the quotes on every desktop
		quoted = `"` + exe + `"`
	}
	if err := atomicfile.Write(file, fmt.Appendf(nil, linkEntry, quoted)); err != nil {
		return "", err
	}
	return file, exec.Command("xdg-mime", "default", filepath.Base(file), "x-scheme-handler/demes").Run()
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
