// Package group runs a group of real nodes as separate processes, and controls them only through the command line
// and the local API.
//
// It is a black-box harness: it sees only what a user or a tool can see. Any failure ends the test or the
// measurement at once, through Reporter. It waits for conditions, never for a fixed time.
package group

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
)

// Reporter is what a group needs of a test, or of a program that measures.
type Reporter interface {
	Helper()
	Logf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// WaitTimeout bounds every wait that has no limit of its own. After faults stop, members should converge within 30
// s; the rest allows for a machine that is busy with a build.
const WaitTimeout = 60 * time.Second

// names are what the nodes of a group are called, in the order of their start.
var names = []string{"Ann", "Bo", "Cy", "Di", "Ed", "Flo", "Gus"}

// Build makes the binary in dir, unless DEMES_BIN names one that is there.
func Build(dir string) (string, error) {
	if made := os.Getenv("DEMES_BIN"); made != "" {
		return filepath.Abs(made)
	}
	binary := filepath.Join(dir, "demes.exe")
	command := exec.Command("go", "build", "-ldflags=-w", "-o", binary, "github.com/demes-chat/demes/cmd/demes") // links sooner without DWARF
	// The linker is quicker if it collects garbage less often. A GOGC of the caller comes later, so it wins.
	command.Env = append([]string{"GOGC=400"}, os.Environ()...)
	if out, err := command.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build demes: %w\n%s", err, out)
	}
	return binary, nil
}

// Group is some nodes and the chat that the first of them founded.
type Group struct {
	Reporter
	binary string
	dir    string
	Nodes  []*Node
	Chat   string
	live   bool // who is added now has no earlier messages

	// Prepare, if set, has the last word on each node's process before it starts. The programs of
	// such a group must know --loopback.
	Prepare func(*exec.Cmd) error
}

// New makes an empty group whose data lies below dir.
func New(r Reporter, binary, dir string) *Group {
	return &Group{Reporter: r, binary: binary, dir: dir}
}

// Open starts n nodes in one lobby, by the three terminals' commands.
func (g *Group) Open(n int) {
	g.Helper()
	founder := g.Add("--open-lobby")
	g.Until(WaitTimeout, "the founder's lobby", func() error {
		chats := founder.Chats()
		if len(chats) != 1 {
			return fmt.Errorf("%d chats", len(chats))
		}
		g.Chat = chats[0].ID
		return nil
	})
	for len(g.Nodes) < n {
		g.Add("--join", fmt.Sprintf("localhost:%d", founder.API().Port))
	}
	g.Until(WaitTimeout, "all to be in the lobby", func() error { return g.allHave(g.Nodes, n) })
}

// Start starts the chat as its founder, and waits until it is live with a full council.
func (g *Group) Start() {
	g.Helper()
	g.StartSoon()
	g.UntilWhole()
}

// StartSoon starts the chat as its founder, and waits only until it has a host.
func (g *Group) StartSoon() {
	g.Helper()
	g.Nodes[0].Must("POST", "/chats/"+g.Chat+"/start", nil, nil)
	g.live = true
	g.Host()
}

// Add makes and starts one more node.
func (g *Group) Add(args ...string) *Node {
	g.Helper()
	return g.AddWith("", args...)
}

// AddWith is Add with another program than the group's.
func (g *Group) AddWith(binary string, args ...string) *Node {
	g.Helper()
	n := g.Enlist(names[len(g.Nodes)%len(names)])
	n.Binary = binary
	n.Start(args...)
	return n
}

// Enlist makes one more node and does not start it. A caller that uses only the methods that
// return errors, and Kill, needs no Reporter.
func (g *Group) Enlist(name string) *Node {
	n := &Node{g: g, Name: name, late: g.live, Dir: g.Folder(len(g.Nodes))}
	g.Nodes = append(g.Nodes, n)
	return n
}

// Folder is where the i-th node has its data, also before there is such a node.
func (g *Group) Folder(i int) string { return filepath.Join(g.dir, fmt.Sprint("node", i)) }

// Close kills what runs still.
func (g *Group) Close() {
	for _, n := range g.Nodes {
		n.Kill()
	}
}

// Running are the nodes that were not ended and are not paused.
func (g *Group) Running() (out []*Node) {
	for _, n := range g.Nodes {
		if n.Alive() && !n.paused {
			out = append(out, n)
		}
	}
	return out
}

// Others are the running nodes but these.
func (g *Group) Others(without ...*Node) []*Node {
	return slices.DeleteFunc(g.Running(), func(n *Node) bool { return slices.Contains(without, n) })
}

// Of finds a node by its device.
func (g *Group) Of(device string) *Node {
	for _, n := range g.Nodes {
		if n.Device == device {
			return n
		}
	}
	g.Fatalf("no node has the device %q", device)
	return nil
}

// Host is the node that all running ones call their host.
func (g *Group) Host() *Node {
	g.Helper()
	return g.UntilHost(func(*Node) bool { return true })
}

// UntilHost waits until all running nodes name one host in one term that
// fits, in settled mode.
func (g *Group) UntilHost(fits func(*Node) bool) (host *Node) {
	g.Helper()
	g.Until(WaitTimeout, "a host that all agree on", func() error {
		var err error
		host, err = g.agreed()
		if err == nil && !fits(host) {
			return fmt.Errorf("it is %s", host.Name)
		}
		return err
	})
	return host
}

func (g *Group) agreed() (*Node, error) {
	var first demes.ChatView
	for i, n := range g.Running() {
		chat, err := n.chat(g.Chat)
		switch {
		case err != nil:
			return nil, err
		case chat.Host == nil || chat.Mode != demes.ModeSettled || chat.Phase != demes.PhaseLive:
			return nil, fmt.Errorf("%s is %s and %s and knows the host %v", n.Name, chat.Phase, chat.Mode, chat.Host)
		case i == 0:
			first = chat
		case *chat.Host != *first.Host || chat.Term != first.Term || chat.Generation != first.Generation:
			return nil, fmt.Errorf("%s follows %s in term %d of generation %d, another %s in term %d of generation %d",
				n.Name, chat.Host.Name, chat.Term, chat.Generation, first.Host.Name, first.Term, first.Generation)
		}
	}
	if first.Host == nil {
		return nil, fmt.Errorf("no node runs")
	}
	host := g.Of(first.Host.Device)
	if !slices.Contains(g.Running(), host) {
		return nil, fmt.Errorf("all follow %s, which does not run", host.Name)
	}
	return host, nil
}

// UntilWhole waits until all running nodes agree on a host and see each other,
// with the council that the design has for as many.
func (g *Group) UntilWhole() *Node {
	g.Helper()
	running := len(g.Running())
	council := min(5, (running-1)|1)
	if running == 2 {
		council = 1
	}
	var host *Node
	g.Until(WaitTimeout, "the whole group", func() error {
		var err error
		if host, err = g.agreed(); err != nil {
			return err
		}
		for _, n := range g.Running() {
			chat, err := n.chat(g.Chat)
			if err != nil {
				return err
			}
			online, voters := count(chat)
			councilFormed := voters >= min(3, council) && voters <= 5 && voters%2 != 0
			if online < running || !councilFormed {
				return fmt.Errorf("%s sees %d of %d online, %d in the council", n.Name, online, running, voters)
			}
			if chat.Next == nil && running > 1 {
				return fmt.Errorf("%s knows nobody who is next", n.Name)
			}
		}
		return nil
	})
	return host
}

func (g *Group) allHave(nodes []*Node, members int) error {
	for _, n := range nodes {
		chat, err := n.chat(g.Chat)
		if err != nil {
			return err
		}
		if len(chat.Members) != members {
			return fmt.Errorf("%s knows %d members, want %d", n.Name, len(chat.Members), members)
		}
	}
	return nil
}

// Until polls try until it returns nil, and fails the run if that takes longer than limit. It is the only wait
// here that polls.
func (g *Group) Until(limit time.Duration, what string, try func() error) {
	g.Helper()
	if err := poll(limit, try); err != nil {
		g.Fatalf("waited %s for %s: %v\n%s", limit, what, err, g.State())
	}
}

func poll(limit time.Duration, try func() error) error {
	end := time.Now().Add(limit)
	look := time.NewTicker(25 * time.Millisecond)
	defer look.Stop()
	for {
		err := try()
		if err == nil || time.Now().After(end) {
			return err
		}
		<-look.C
	}
}

// State describes how each node sees the chat, for a failure message.
func (g *Group) State() string {
	var out strings.Builder
	for _, n := range g.Nodes {
		switch {
		case !n.Alive():
			fmt.Fprintf(&out, "%s: ended\n", n.Name)
		case n.paused:
			fmt.Fprintf(&out, "%s: paused\n", n.Name)
		default:
			chat, err := n.chat(g.Chat)
			if err != nil {
				fmt.Fprintf(&out, "%s: %v\n", n.Name, err)
			} else {
				fmt.Fprintf(&out, "%s (%.8s): %s\n", n.Name, n.Device, Describe(chat))
			}
		}
		fmt.Fprintf(&out, "%s", n.lastWords())
	}
	return out.String()
}
