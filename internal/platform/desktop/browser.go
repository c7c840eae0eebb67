package desktop

import (
	"context"
	"errors"
	"fmt"
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/demes-chat/demes/internal/platform/atomicfile"
)

// CanBrowse reports whether the user would see a browser that opens on this machine, and
// if not, why.
func CanBrowse(env func(string) string) (ok bool, why string) {
	switch {
	case env("SSH_CONNECTION") != "" || env("SSH_TTY") != "":
		return false, "you are connected over SSH"
	case !HasDisplay(env):
		return false, "there is no display"
	}
	return true, ""
}

// HasDisplay reports whether programs can open windows.
func HasDisplay(env func(string) string) bool {
	if runtime.GOOS != "linux" {
		return true
	}
	return env("DISPLAY") != "" || env("WAYLAND_DISPLAY") != "" || env("WSL_DISTRO_NAME") != ""
}

// OpenBrowser opens a file in the browser. It does not wait for the browser to end.
func OpenBrowser(file string) error {
	command, err := browserCommand(file)
	if err == nil {
		_, err = watch(exec.Command(command[0], command[1:]...)) // #nosec G204 -- the file is our own
	}
	return err
}

// showFile is OpenBrowser that waits a moment to see whether there is a browser.
func showFile(ctx context.Context, file string) error {
	command, err := browserCommand(file)
	if err != nil {
		return err
	}
	return try(ctx, command...)
}

// browserCommand opens a file, or an address without a secret, in the default browser.
func browserCommand(file string) ([]string, error) {
	command := []string{"xdg-open", file}
	switch {
	case runtime.GOOS == "darwin":
		command = []string{"open", file}
	case runtime.GOOS == "windows":
		command = []string{"rundll32", "url.dll,FileProtocolHandler", file}
	default:
		if _, err := exec.LookPath("rundll32.exe"); err == nil { // WSL
			if strings.HasPrefix(file, "http://") {
				return []string{"rundll32.exe", "url.dll,FileProtocolHandler", file}, nil
			}
			outside, err := exec.Command("wslpath", "-w", file).Output() // #nosec G204 -- the file is our own
			if err != nil {
				return nil, fmt.Errorf("find the page from Windows: %w", err)
			}
			command = []string{"rundll32.exe", "url.dll,FileProtocolHandler", strings.TrimSpace(string(outside))}
		}
	}
	return command, nil
}

// redirectFile is the page that sends the browser to the node.
const redirectFile = "open.html"

// Redirect says where a browser goes.
type Redirect struct {
	Address string
	// Named is for the browsers that know every name below localhost as this machine. Safari
	// would ask the network for it.
	Named string
}

// redirectPage returns the page that the browser opens first. Both addresses must be http or https.
func redirectPage(to Redirect) string {
	address, named := html.EscapeString(to.Address), html.EscapeString(to.Named)
	return `<!doctype html>
<meta charset="utf-8">
<title>DeMes</title>
<noscript><meta http-equiv="refresh" content="0;url=` + address + `"></noscript>
<a href="` + address + `" data-named="` + named + `">Open DeMes</a>
<script>
const [link] = document.links
location.replace(/ (Firefox|\w*Chrome)\//.test(navigator.userAgent) ? link.dataset.named : link.href)
</script>
`
}

// WriteRedirect writes a page for OpenBrowser that leads to an address, and that only this
// user can read. The address may contain a secret, and other users of the machine can see
// command lines. Dir is the data folder.
func WriteRedirect(dir string, to Redirect, env func(string) string) (file string, err error) {
	file = redirectPath(dir, env("HOME"))
	return file, writeRedirect(file, to)
}

func writeRedirect(file string, to Redirect) error {
	if !isWebAddress(to.Address) || to.Named != "" && !isWebAddress(to.Named) {
		return errors.New("the page's address is neither http nor https")
	}
	return atomicfile.Write(file, []byte(redirectPage(to)))
}

func isWebAddress(address string) bool {
	return strings.HasPrefix(address, "http://") || strings.HasPrefix(address, "https://")
}

// redirectPath is where the browser finds the page: in the data folder, or in the home folder
// because browsers installed as snaps cannot read hidden folders.
func redirectPath(dir, home string) string {
	_, err := os.Stat("/snap/bin")
	hasSnaps, isHidden := runtime.GOOS == "linux" && err == nil, strings.Contains(dir, "/.")
	if hasSnaps && isHidden && home != "" {
		return filepath.Join(home, "demes-"+redirectFile)
	}
	return filepath.Join(dir, redirectFile)
}
