package desktop

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"unicode/utf16"

	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/registry"
)

const (
	// runKey has the commands that Windows runs when the user signs in.
	runKey = `Software\Microsoft\Windows\CurrentVersion\Run`
	// approvedKey has the switches for them in Settings and Task Manager. An odd first byte is "off".
	approvedKey = `Software\Microsoft\Windows\CurrentVersion\Explorer\StartupApproved\Run`
	// maxRunCommand is the longest command that Windows runs from there.
	maxRunCommand = 260
)

func (a Autostart) isOn() bool {
	if _, err := os.Stat(programOf(readString(registry.CURRENT_USER, runKey, a.Name))); err != nil {
		return false
	}
	key, err := registry.OpenKey(registry.CURRENT_USER, approvedKey, registry.QUERY_VALUE)
	if err != nil {
		return true
	}
	defer key.Close()
	state, _, _ := key.GetBinaryValue(a.Name)
	return len(state) == 0 || state[0]%2 == 0
}

func (a Autostart) set(on bool) error {
	if !on {
		return removeAutostart(a.Name)
	}
	command := commandWithoutConsole(a.Program, a.Args)
	if len(utf16.Encode([]rune(command))) > maxRunCommand {
		return fmt.Errorf("the command is longer than the %d characters that Windows takes: %s", maxRunCommand, command)
	}
	return errors.Join(writeString(runKey, a.Name, command), deleteValue(approvedKey, a.Name))
}

func removeAutostart(name string) error {
	return errors.Join(deleteValue(runKey, name), deleteValue(approvedKey, name))
}

// RemoveAutostarts takes away the entries of all profiles that start a program in a folder.
func RemoveAutostarts(folder string) error {
	key, err := registry.OpenKey(registry.CURRENT_USER, runKey, registry.QUERY_VALUE)
	if err != nil {
		return nil // there are none
	}
	defer key.Close()
	names, err := key.ReadValueNames(0)
	for _, name := range names {
		program := programOf(readString(registry.CURRENT_USER, runKey, name))
		if rest, _ := filepath.Rel(folder, filepath.Dir(program)); rest == "." { // ignores case
			err = errors.Join(err, removeAutostart(name))
		}
	}
	return err
}

// launcher lies beside demes.exe in a release, and runs "demes desktop" without a console.
const launcher = "demes-desktop.exe"

// commandWithoutConsole is the command line for "demes desktop …". Without the launcher, as
// after go install, a console shows for a moment.
func commandWithoutConsole(program string, args []string) string {
	beside := filepath.Join(filepath.Dir(program), launcher)
	if _, err := os.Stat(beside); err == nil && len(args) > 0 && args[0] == "desktop" {
		program, args = beside, args[1:]
	}
	line := `"` + program + `"`
	for _, arg := range args {
		line += " " + windows.EscapeArg(arg)
	}
	return line
}

// programOf returns the program of a command line, or "".
func programOf(command string) string {
	words, _ := windows.DecomposeCommandLine(command)
	if len(words) == 0 {
		return ""
	}
	return words[0]
}
