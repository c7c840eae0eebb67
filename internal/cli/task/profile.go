package task

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/platform/desktop"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	DefaultProfile = client.DefaultProfile
	// probeTimeout is how long a running node on this machine may take to respond.
	probeTimeout = time.Second
)

// Profile is one of the user's nodes: each has a data folder of its own.
type Profile struct {
	Name string // --profile
	Data string // --data: replaces the profile's folder
	Env  func(string) string
	// Service is the data folder of this computer's service; empty: there is none.
	Service string
	// CanStartService reports whether the user could start that service; nil: no.
	CanStartService func() bool
	HTTP            *http.Client // calls the node; nil: a direct connection
}

// Place says where the profile's node is.
func (p *Profile) Place() client.Profile {
	return client.Profile{Name: p.Name, Data: p.Data, Env: p.Env}
}

// Folder is the data folder.
func (p *Profile) Folder() (string, error) {
	dir, err := p.Place().Folder()
	if errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) {
		err = console.Usagef("%q cannot be the name of a profile; use up to 64 letters, digits, dots, dashes and underscores", console.Plain(p.Name))
	}
	return dir, err
}

// MemoryFolder returns the folder of a node that leaves no trace on the disk.
func (p *Profile) MemoryFolder() (string, error) {
	if p.Data != "" {
		return "", console.Usagef("--in-memory and --data cannot be used together")
	}
	return p.Place().MemoryFolder()
}

// Node finds the running node of the profile. The node may have been killed: see RunningNode.
func (p *Profile) Node() (*client.Client, error) {
	if _, err := p.Folder(); err != nil {
		return nil, err
	}
	node, err := p.Place().Find()
	if err != nil {
		return nil, err
	}
	node.HTTP = p.HTTP
	return node, nil
}

// RunningNode is the node of the profile if it answers, and nil otherwise.
func (p *Profile) RunningNode(ctx context.Context) *client.Client {
	node, err := p.Node()
	if err != nil || !Responds(ctx, node) {
		return nil
	}
	return node
}

// Responds reports whether a node runs, locked or not. After a crash, another program may have its port.
func Responds(ctx context.Context, node *client.Client) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	lock, err := client.Get[struct{ Locked *bool }](ctx, node, "/lock")
	return err == nil && lock.Locked != nil
}

// IsNew reports whether a data folder does not exist, or has nothing but what the desktop keeps.
func IsNew(dir string) bool {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	return len(entries) == 0 || len(entries) == 1 && entries[0].Name() == desktop.FolderName
}

// StopTimeout is how long a command waits for a node to end. It is at least daemon.StopTimeout. This package does not
// import that, so that the tests of the commands need not link a whole node.
const StopTimeout = 13 * time.Second

// Stop stops a node, and waits until it has ended.
func (p *Profile) Stop(ctx context.Context, node *client.Client) error {
	if err := node.Call(ctx, "POST", "/shutdown", nil, nil); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, StopTimeout)
	defer cancel()
	for { // the last thing that a node does is to remove its token
		if now, err := p.Node(); err != nil || now.Token != node.Token {
			return nil
		}
		if !timing.Sleep(ctx, PollInterval) {
			return demes.Problem(demes.CodeUnreachable, "The node is still stopping", "Wait a moment, or end its process.")
		}
	}
}

// ServiceFolder is the data folder of deploy/demes.service. Only root can look into it.
const ServiceFolder = "/var/lib/demes"

// startService starts that service, now and with the computer.
const startService = "sudo systemctl enable --now demes"

// CanStartService reports whether the user is root, and a package has brought the service.
func CanStartService() bool {
	_, unit := os.Stat("/usr/lib/systemd/system/demes.service")
	_, systemd := os.Stat("/run/systemd/system")
	return unit == nil && systemd == nil && os.Geteuid() == 0
}

// NamesNode reports whether a command line says which node it means.
func NamesNode(cmd *cobra.Command) bool {
	flags := cmd.Flags()
	return flags.Changed("data") || flags.Changed("profile") || flags.Changed("in-memory")
}

// ReadDataVariable lets DEMES_DATA stand for --data. The container image sets it.
func (p *Profile) ReadDataVariable(cmd *cobra.Command) {
	if dir := p.Env("DEMES_DATA"); dir != "" && !NamesNode(cmd) {
		p.Data = dir
	}
}

// NodeOrService finds the node that a command talks to. For a user who names none and has none,
// that is the computer's service. Commands that start a node never use its folder unasked.
func (p *Profile) NodeOrService(cmd *cobra.Command) (*client.Client, error) {
	node, err := p.Node()
	unnamed := p.Data == "" && !NamesNode(cmd)
	if _, missing := os.Lstat(p.Service); missing != nil { // it has never run
		needsService := err != nil && unnamed
		if needsService && p.CanStartService != nil && p.CanStartService() {
			err = demes.Problem(demes.CodeUnreachable, "No node is running", "For a server, start the service: "+startService+". To chat as root instead: demes run")
		}
		return node, err
	}
	if p.Data == p.Service {
		return p.serviceNode()
	}
	if err == nil || !unnamed {
		return node, err
	}
	if own, homeless := p.Folder(); homeless == nil && !IsNew(own) {
		return nil, demes.Problem(demes.CodeUnreachable, "Your own node is not running",
			"For this computer's service, use: sudo "+cmd.CommandPath()+" --data "+p.Service+". To start your own node: demes run")
	}
	node, failed := p.serviceNode()
	if errors.Is(failed, fs.ErrPermission) {
		return nil, WithAdvice(err, "For this computer's service, put sudo before the command.")
	}
	p.Data = p.Service
	return node, failed
}

// serviceNode finds the node of the service. Its errors never advise demes run, whose files
// would belong to the wrong user.
func (p *Profile) serviceNode() (*client.Client, error) {
	stopped := demes.Problem(demes.CodeUnreachable, "The service of DeMes is not running",
		"Start it: "+startService+". If that fails, read why: sudo journalctl -u demes")
	node, err := client.Find(p.Service)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return nil, &demes.Error{Code: demes.CodeUnreachable, Title: "Only root can talk to the service of DeMes", Detail: "Put sudo before the command.", Cause: err}
	case err != nil:
		return nil, stopped
	}
	node.Gone, node.HTTP = stopped, p.HTTP
	return node, nil
}

// WithAdvice adds a sentence to what a problem tells its user to do.
func WithAdvice(err error, advice string) error {
	problem, is := errors.AsType[*demes.Error](err)
	if !is {
		return err
	}
	longer := *problem
	if longer.Detail != "" && longer.Detail[len(longer.Detail)-1] != '.' {
		longer.Detail += "."
	}
	longer.Detail += " " + advice
	return &longer
}
