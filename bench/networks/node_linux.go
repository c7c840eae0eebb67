package networks

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/lab/group"
)

// stopTimeout is how long a node may take to exit when it is asked to.
const stopTimeout = 20 * time.Second

// defaults is a flag that changes nothing, for nodes that are to enter the DHT as everybody's do.
const defaults = "--no-dht=false"

// node is the binary on one computer, with the folder that outlives it.
type node struct {
	at      *computer
	name    string
	binary  string
	dir     string
	command string // empty: run
	args    []string
	env     []string
	device  string
	api     *client.Client // set once it serves
	process *exec.Cmd
	ended   chan struct{}
}

// start runs the node until it serves.
func (n *node) start() error {
	log, err := os.OpenFile(n.dir+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	args := []string{"netns", "exec", n.at.space, n.binary, cmp.Or(n.command, "run"), "--data", n.dir, "--name", n.name, "--port", "3000", "--no-browser", "--verbose"}
	if !slices.Contains(n.args, "--dht-node") && !slices.Contains(n.args, defaults) {
		args = append(args, "--no-dht")
	}
	n.process = exec.Command("ip", append(args, n.args...)...)
	n.process.Env = append(os.Environ(), "DEMES_KEYCHAIN=off", "DEMES_LOOPBACK=")
	n.process.Env = append(n.process.Env, n.env...)
	n.process.Stderr = log
	n.process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := n.process.Start(); err != nil {
		return err
	}
	process, ended := n.process, make(chan struct{})
	n.ended = ended
	go func() {
		_ = process.Wait()
		close(ended)
	}()
	return n.untilServes(&http.Client{Transport: &http.Transport{
		DialContext: func(_ context.Context, _, address string) (net.Conn, error) { return dial(n.at.space, address) },
	}})
}

// untilServes waits until the node answers, or has ended. The HTTP client connects from
// the node's computer.
func (n *node) untilServes(there *http.Client) error {
	for deadline := time.Now().Add(group.WaitTimeout); ; {
		api, err := client.Find(n.dir)
		if err == nil {
			api.HTTP, n.api = there, api
			var self demes.NodeView
			if err = n.call("GET", "/node", nil, &self); err == nil {
				n.device = self.Device
				return nil
			}
		}
		select {
		case <-n.ended:
			return fmt.Errorf("%s ended at its start: %s", n.name, n.logTail())
		case <-time.After(pollInterval):
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%s does not serve: %w", n.name, err)
		}
	}
}

// stop ends the node as its user would, and waits for it.
func (n *node) stop() {
	if n.process == nil {
		return
	}
	_ = n.process.Process.Signal(syscall.SIGTERM)
	_ = n.process.Process.Signal(syscall.SIGCONT) // it may be frozen
	select {
	case <-n.ended:
	case <-time.After(stopTimeout):
		_ = n.process.Process.Kill()
		<-n.ended
	}
	if n.api != nil {
		n.api.HTTP.CloseIdleConnections()
	}
}

// logTail is the end of the node's log.
func (n *node) logTail() string {
	raw, _ := os.ReadFile(n.dir + ".log")
	return string(raw[max(0, len(raw)-1000):])
}

// call calls the node's local API.
func (n *node) call(method, path string, in, out any) error {
	return n.api.Call(context.Background(), method, path, in, out)
}

// chat is the only chat of the node, or the main one of several.
func (n *node) chat() (demes.ChatView, error) {
	chats, err := n.api.Chats(context.Background())
	if err != nil {
		return demes.ChatView{}, err
	}
	if len(chats) > 1 {
		chats = slices.DeleteFunc(chats, func(c demes.ChatView) bool { return c.Title != mainChat })
	}
	if len(chats) != 1 {
		return demes.ChatView{}, fmt.Errorf("%s has %d chats", n.name, len(chats))
	}
	return chats[0], nil
}
