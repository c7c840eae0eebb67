package client

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"

	"github.com/demes-chat/demes"
)

// DefaultProfile is the profile of a user who names none.
const DefaultProfile = "default"

var profileName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9._-]{0,63}$`)

var errNoMemory = demes.Problem(demes.CodeBadInput, "--in-memory works only on Linux", "Use a passphrase instead, and delete the profile's folder afterwards.")

// Profile is one of the user's nodes: each has a data folder of its own.
type Profile struct {
	Name string              // --profile
	Data string              // --data: replaces the profile's folder
	Env  func(string) string // reads the environment
}

// Folder is the data folder.
func (p Profile) Folder() (string, error) {
	if p.Data != "" {
		dir, err := filepath.Abs(p.Data)
		if err != nil {
			return "", fmt.Errorf("find the data folder: %w", err)
		}
		return dir, nil
	}
	if !profileName.MatchString(p.Name) {
		return "", demes.Problem(demes.CodeBadInput, fmt.Sprintf("%q cannot be the name of a profile", p.Name),
			"Use up to 64 letters, digits, dots, dashes and underscores.")
	}
	base, err := dataHome(p.Env)
	if err != nil {
		return "", err
	}
	return filepath.Join(base, "demes", p.Name), nil
}

// dataHome is the folder where this system keeps the data of programs.
func dataHome(env func(string) string) (string, error) {
	home := env("HOME")
	switch {
	case runtime.GOOS == "windows" && env("LOCALAPPDATA") != "":
		return env("LOCALAPPDATA"), nil
	case runtime.GOOS == "darwin" && home != "":
		return filepath.Join(home, "Library", "Application Support"), nil
	case filepath.IsAbs(env("XDG_DATA_HOME")):
		return env("XDG_DATA_HOME"), nil
	case home != "":
		return filepath.Join(home, ".local", "share"), nil
	}
	return "", errors.New("you have no home folder; choose a data folder with --data")
}

// Find finds the running node of the profile. The node may have been killed.
func (p Profile) Find() (*Client, error) {
	dir, err := p.Folder()
	if err != nil {
		return nil, err
	}
	node, err := Find(dir)
	if errors.Is(err, fs.ErrPermission) {
		return nil, &demes.Error{Code: demes.CodeStorage, Title: "You may not read the data folder " + dir,
			Detail: "Run this as the user who runs DeMes, or make the folder yours.", Cause: err}
	}
	if err != nil && p.Data == "" { // it may have been started with --in-memory
		if dir, err = p.MemoryFolder(); err == nil {
			node, err = Find(dir)
		}
	}
	if err != nil {
		return nil, p.NotRunning()
	}
	node.Gone = p.NotRunning()
	return node, nil
}

// ProfileNames lists the user's profiles that have a data folder.
func ProfileNames(env func(string) string) (names []string) {
	base, err := dataHome(env)
	if err != nil {
		return nil
	}
	entries, _ := os.ReadDir(filepath.Join(base, "demes")) // without the folder, there are none
	for _, entry := range entries {
		if profileName.MatchString(entry.Name()) {
			names = append(names, entry.Name())
		}
	}
	return names
}

// NotRunning is the error when no node of the profile is running.
func (p Profile) NotRunning() error {
	title := "No node is running"
	switch {
	case p.Data != "":
		title += " in " + p.Data
	case p.Name != DefaultProfile:
		title = "No node of the profile " + p.Name + " is running"
	}
	if dir, err := p.Folder(); err == nil && IsKeeperFolder(dir) {
		return demes.Problem(demes.CodeUnreachable, title, "Start it, with the same options as before: demes serve "+p.Flag())
	}
	return demes.Problem(demes.CodeUnreachable, title, "Start it: "+p.StartCommand())
}

// Flag returns the option that names the profile in a command.
func (p Profile) Flag() string {
	if p.Data != "" {
		return "--data " + p.Data
	}
	return "--profile " + p.Name
}

// StartCommand is the command that starts the node of the profile.
func (p Profile) StartCommand() string {
	switch {
	case p.Data != "":
		return "demes run --data " + p.Data
	case p.Name != DefaultProfile:
		return "demes run --profile " + p.Name
	}
	return "demes run"
}
