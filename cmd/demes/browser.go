package main

import (
	"fmt"
	"os/exec"
	"runtime"
	"strings"
)

// canBrowse reports whether the user would see a browser that opens on this machine, and
// if not, why.
func canBrowse(env func(string) string) (ok bool, why string) {
	switch {
	case env("SSH_CONNECTION") != "" || env("SSH_TTY") != "":
		return false, "you are connected over SSH"
	case runtime.GOOS == "linux" && env("DISPLAY") == "" && env("WAYLAND_DISPLAY") == "" && env("WSL_DISTRO_NAME") == "":
		return false, "there is no display"
	}
	return true, ""
}

// openBrowser opens a file in the browser. It does not wait for the browser to end.
func openBrowser(file string) error {
	command := []string{"xdg-open", file}
	switch {
	case runtime.GOOS == "darwin":
		command = []string{"open", file}
	case runtime.GOOS == "windows":
		command = []string{"rundll32", "url.dll,FileProtocolHandler", file}
	default:
		if _, err := exec.LookPath("rundll32.exe"); err == nil { // WSL
			outside, err := exec.Command("wslpath", "-w", file).Output() // #nosec G204 -- the file is our own
			if err != nil {
				return fmt.Errorf("find the page from Windows: %w", err)
			}
			command = []string{"rundll32.exe", "url.dll,FileProtocolHandler", strings.TrimSpace(string(outside))}
		}
	}
	started := exec.Command(command[0], command[1:]...) // #nosec G204 -- the file is our own
	if err := startOther(started); err != nil {
		return err
	}
	go func() { _ = started.Wait() }() // ends with the program it started
	return nil
}
