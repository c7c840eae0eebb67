package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"syscall"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/daemon"
)

const (
	defaultProfile = "default"
	// upWithin is how soon a node on this machine answers when it is running.
	upWithin = time.Second
)

// profile is one of the user's nodes: each has a data folder of its own.
type profile struct {
	name string // --profile
	data string // --data: replaces the profile's folder
	env  func(string) string
}

var profileName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9._-]{0,63}$`)

// folder is the data folder.
func (p *profile) folder() (string, error) {
	if p.data != "" {
		dir, err := filepath.Abs(p.data)
		if err != nil {
			return "", fmt.Errorf("find the data folder: %w", err)
		}
		return dir, nil
	}
	if !profileName.MatchString(p.name) {
		return "", usageError{fmt.Errorf("%q cannot be the name of a profile; use up to 64 letters, digits, dots, dashes and underscores", plain(p.name))}
	}
	base, err := dataHome(p.env)
	if err != nil {
		return "", err
	}
	return filepath.Join(base, "demes", p.name), nil
}

// newMemoryFolder chooses the folder of a node that leaves no trace on the disk. It
// removes what a node that was killed has left there.
func (p *profile) newMemoryFolder() (dir string, err error) {
	if p.data != "" {
		return "", usageError{errors.New("--in-memory and --data cannot be used together")}
	}
	if dir, err = daemon.MemoryFolder(p.name, p.env); err != nil {
		return "", err
	}
	return dir, daemon.ClearMemoryFolder(dir)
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

// node finds the running node of the profile. The node may have been killed: see isUp.
func (p *profile) node() (*client.Client, error) {
	dir, err := p.folder()
	if err != nil {
		return nil, err
	}
	node, err := client.Find(dir)
	if err != nil && p.data == "" { // it may have been started with --in-memory
		if dir, err = daemon.MemoryFolder(p.name, p.env); err == nil {
			node, err = client.Find(dir)
		}
	}
	if err != nil {
		return nil, p.notRunning()
	}
	node.Gone = p.notRunning()
	return node, nil
}

// runningNode is the node of the profile if it answers, and nil otherwise.
func (p *profile) runningNode(ctx context.Context) *client.Client {
	node, err := p.node()
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, upWithin)
	defer cancel()
	if node.Call(ctx, "GET", "/lock", nil, nil) != nil { // a locked node answers this too
		return nil
	}
	return node
}

// notRunning is the error when no node of the profile is running.
func (p *profile) notRunning() error {
	title := "No node is running"
	switch {
	case p.data != "":
		title += " in " + p.data
	case p.name != defaultProfile:
		title = "No node of the profile " + p.name + " is running"
	}
	return demes.Problem(demes.CodeUnreachable, title, "Start it: "+p.startCommand())
}

// startCommand is the command that starts the node of the profile.
func (p *profile) startCommand() string {
	switch {
	case p.data != "":
		return "demes run --data " + p.data
	case p.name != defaultProfile:
		return "demes run --profile " + p.name
	}
	return "demes run"
}

// isNew reports whether a data folder is empty or does not exist.
func isNew(dir string) bool {
	entries, err := os.ReadDir(dir)
	return errors.Is(err, fs.ErrNotExist) || err == nil && len(entries) == 0
}

// reason is what the operating system says, without the names of files.
func reason(err error) string {
	var system syscall.Errno
	if errors.As(err, &system) {
		return system.Error()
	}
	return err.Error()
}
