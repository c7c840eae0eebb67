package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"syscall"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/platform/desktop"
)

const (
	defaultProfile = client.DefaultProfile
	// upWithin is how soon a node on this machine answers when it is running.
	upWithin = time.Second
)

// profile is one of the user's nodes: each has a data folder of its own.
type profile struct {
	name string // --profile
	data string // --data: replaces the profile's folder
	env  func(string) string
	// service is the data folder of this computer's service (service.go); empty: there is none.
	service string
	// canStartService reports whether the user could start that service; nil: no.
	canStartService func() bool
	http            *http.Client // calls the node; nil: a direct connection
}

// place says where the profile's node is.
func (p *profile) place() client.Profile {
	return client.Profile{Name: p.name, Data: p.data, Env: p.env}
}

// folder is the data folder.
func (p *profile) folder() (string, error) {
	dir, err := p.place().Folder()
	if errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) {
		err = usageError{fmt.Errorf("%q cannot be the name of a profile; use up to 64 letters, digits, dots, dashes and underscores", plain(p.name))}
	}
	return dir, err
}

// newMemoryFolder chooses the folder of a node that leaves no trace on the disk. It
// removes what a node that was killed has left there.
func (p *profile) newMemoryFolder() (dir string, err error) {
	if p.data != "" {
		return "", usageError{errors.New("--in-memory and --data cannot be used together")}
	}
	if dir, err = p.place().MemoryFolder(); err != nil {
		return "", err
	}
	return dir, daemon.ClearMemoryFolder(dir)
}

// node finds the running node of the profile. The node may have been killed: see runningNode.
func (p *profile) node() (*client.Client, error) {
	if _, err := p.folder(); err != nil {
		return nil, err
	}
	node, err := p.place().Find()
	if err != nil {
		return nil, err
	}
	node.HTTP = p.http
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
	// A locked node answers this too. After a crash, another program may have the port.
	if lock, err := client.Get[struct{ Locked *bool }](ctx, node, "/lock"); err != nil || lock.Locked == nil {
		return nil
	}
	return node
}

// isNew reports whether a data folder does not exist, or has nothing but what the desktop keeps.
func isNew(dir string) bool {
	entries, err := os.ReadDir(dir)
	return errors.Is(err, fs.ErrNotExist) || err == nil && (len(entries) == 0 || len(entries) == 1 && entries[0].Name() == desktop.FolderName)
}

// reason is what the operating system says, without the names of files.
func reason(err error) string {
	var system syscall.Errno
	if errors.As(err, &system) {
		return system.Error()
	}
	return err.Error()
}
