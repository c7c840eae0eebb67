package desktop

import (
	"errors"
	"os"

	"golang.org/x/sys/windows/registry"
)

// claimLinks registers DeMes for demes:// links, for this user. It returns the key that
// says so, or "" if there is one whose program still exists.
func claimLinks(exe string, _ func(string) string) (where string, err error) {
	const class = `Software\Classes\demes`
	const command = class + `\shell\open\command`
	if _, err := os.Stat(programOf(readString(registry.CURRENT_USER, command, ""))); err == nil {
		return "", nil
	}
	return `HKEY_CURRENT_USER\` + class, errors.Join(
		writeString(class, "", "URL:DeMes"),
		writeString(class, "URL Protocol", ""),
		// A link may contain quotes. After the two dashes, no part of it can be a flag.
		writeString(command, "", commandWithoutConsole(exe, []string{"desktop", "--"})+` "%1"`),
	)
}
