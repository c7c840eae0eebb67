package networks

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

const (
	// stepTimeout is how long a step may take that a person waits for.
	stepTimeout = 30 * time.Second
	// pollInterval is how often a step checks whether it works.
	pollInterval = 100 * time.Millisecond
	// mainChat is the title of the chat that a scene is about.
	mainChat = "The test"
)

// stage is where one scene plays.
type stage struct {
	scene   string
	binary  string
	dir     string
	lengths Lengths
	quick   bool // see quickly
	lab     *lab
	env     []string // of the nodes
	nodes   []*node
	ends    []func()
	steps   []Step
	broke   bool // the test bed has failed
}

// broken is why a scene cannot go on.
type broken struct{ error }

// Run plays one scene with a binary, in an empty folder. The error says why the
// scene could not be set up; what did not work in it stands in the steps.
func (l Lengths) Run(name, binary, dir string) ([]Step, error) {
	for _, scene := range scenes {
		if scene.name == name {
			return play(name, binary, dir, func(s *stage) {
				s.lengths = l
				scene.run(s)
			})
		}
	}
	return nil, fmt.Errorf("there is no scene %q", name)
}

// play runs a story on a stage of its own.
func play(name, binary, dir string, story func(*stage)) (steps []Step, err error) {
	if err := Ready(); err != nil {
		return nil, err
	}
	s := &stage{scene: name, binary: binary, dir: dir}
	defer func() {
		stopped := recover()
		why, is := stopped.(broken)
		s.broke = is
		if is {
			err = fmt.Errorf("%s: %w", name, why.error)
		}
		s.close()
		steps = s.steps
		if stopped != nil && !is {
			panic(stopped)
		}
	}()
	s.lab, err = newLab()
	s.must(err)
	story(s)
	return nil, nil
}

// failed reports whether something has gone wrong in the scene.
func (s *stage) failed() bool {
	return s.broke || slices.ContainsFunc(s.steps, func(step Step) bool { return !step.Works })
}

func (s *stage) close() {
	for _, n := range s.nodes {
		n.stop()
	}
	for _, end := range s.ends {
		end()
	}
	if s.lab != nil {
		s.lab.close()
	}
}

// must ends the scene at an error of the test bed itself.
func (s *stage) must(err error) {
	if err != nil {
		panic(broken{err})
	}
}

// step polls works until it returns nil or the time is up, and records how long that took. It reports whether the
// step worked, so that a scene can skip the steps that depend on it.
func (s *stage) step(name string, within time.Duration, works func() error) bool {
	return s.stepEvery(pollInterval, name, within, works)
}

// stepEvery is step with a custom polling interval.
func (s *stage) stepEvery(pause time.Duration, name string, within time.Duration, works func() error) bool {
	begin := time.Now()
	for {
		err := works()
		took := time.Since(begin)
		if err == nil || took > within {
			step := Step{Scene: s.scene, Name: name, Works: err == nil, Took: took}
			if err != nil {
				step.Problem = err.Error()
			}
			s.steps = append(s.steps, step)
			return err == nil
		}
		time.Sleep(pause)
	}
}

// skip records why a scene cannot play here.
func (s *stage) skip(why string) {
	s.steps = append(s.steps, Step{Scene: s.scene, Name: "not played", Skipped: true, Problem: why})
}

// record adds a measurement to the scene, as a step that has worked.
func (s *stage) record(format string, args ...any) {
	s.steps = append(s.steps, Step{Scene: s.scene, Name: fmt.Sprintf(format, args...), Works: true})
}

// node starts a node on a computer.
func (s *stage) node(at *computer, name string, args ...string) *node {
	n := &node{at: at, name: name, binary: s.binary, dir: filepath.Join(s.dir, name), args: args, env: s.env}
	s.must(os.MkdirAll(s.dir, 0o700))
	s.nodes = append(s.nodes, n)
	s.must(n.start())
	return n
}

// home makes a home with one computer in it.
func (s *stage) home(name, kind string) (*router, *computer) {
	r, err := s.lab.home(name, kind)
	s.must(err)
	return r, s.plugged(r, name+"-pc", 11)
}

// plugged makes a computer in a home.
func (s *stage) plugged(r *router, name string, number int) *computer {
	c, err := s.lab.computer(name)
	s.must(err)
	s.must(c.plug(r, number))
	return c
}

// public makes a computer with a public address.
func (s *stage) public(name string) *computer {
	c, _, err := s.lab.host(name)
	s.must(err)
	return c
}

// warmUp lets the nodes run for a while, as people do before they join: a program that has run for a while behaves
// differently from one that has just started.
func (s *stage) warmUp() { time.Sleep(12 * time.Second) }

// awaitNATExpiry waits until the NAT mappings of all routers have expired.
func (s *stage) awaitNATExpiry() { time.Sleep((natTimeoutSeconds + 2) * time.Second) }

// gather has one node create a chat, which the others join by links. It reports whether all
// have joined.
func (s *stage) gather(first *node, others ...*node) bool {
	s.must(first.call("POST", "/chats", map[string]any{"title": mainChat}, nil))
	for _, n := range others {
		if !s.join(n.name+" joins by a link", first, n, nil) {
			return false
		}
	}
	return s.live(append(others, first)...)
}

// live waits until these nodes know the host of their chat.
func (s *stage) live(nodes ...*node) bool {
	return s.step("the chat is live", stepTimeout, func() error {
		for _, n := range nodes {
			c, err := n.chat()
			if err != nil {
				return err
			}
			if c.Phase != demes.PhaseLive || c.Host == nil {
				return fmt.Errorf("%s sees phase %s, host %v", n.name, c.Phase, c.Host)
			}
		}
		return nil
	})
}

// join has a node join by a link that another makes as the options say.
func (s *stage) join(name string, inviter, n *node, options any) bool {
	join := s.beginJoin(inviter, n, options)
	return s.step(name, s.aim(3*stepTimeout), func() error { return n.joined(join) })
}

// beginJoin gives a node a link that another makes as the options say, and returns the id of its join.
func (s *stage) beginJoin(inviter, n *node, options any) string {
	c, err := inviter.chat()
	s.must(err)
	var made demes.InviteView
	s.must(inviter.call("POST", "/chats/"+c.ID+"/invites", options, &made))
	var begun demes.JoinView
	s.must(n.call("POST", "/joins", map[string]string{"link": made.Link}, &begun))
	return begun.Join
}

// joined says why a join has not brought the node into a chat.
func (n *node) joined(join string) error {
	var now demes.JoinView
	if err := n.call("GET", "/joins/"+join, nil, &now); err != nil {
		return err
	}
	switch {
	case now.State == demes.JoinJoined:
		return nil
	case now.Problem != nil:
		return fmt.Errorf("%s: %s", now.State, now.Problem.Title)
	}
	return errors.New(string(now.State))
}

// untilConnected waits until these nodes are connected with each other.
func (s *stage) untilConnected(name string, within time.Duration, nodes ...*node) bool {
	return s.step(name, within, func() error { return s.connected("", nodes...) })
}

// direct waits until these nodes are connected with each other without anybody
// between them.
func (s *stage) direct(name string, within time.Duration, nodes ...*node) bool {
	return s.path(name, within, demes.PathDirect, nodes...)
}

// path waits until these nodes are connected with each other by the given kind of path.
func (s *stage) path(name string, within time.Duration, path demes.Path, nodes ...*node) bool {
	return s.step(name, within, func() error { return s.connected(path, nodes...) })
}

func (s *stage) connected(path demes.Path, nodes ...*node) error {
	for _, n := range nodes {
		c, err := n.chat()
		if err != nil {
			return err
		}
		for _, m := range c.Members {
			for _, other := range nodes {
				if other == n || other.device != m.Device {
					continue
				}
				var now demes.Path
				if m.Path != nil {
					now = *m.Path
				}
				if !m.Online || path != "" && now != path {
					return fmt.Errorf("%s sees %s: online %v, path %q", n.name, other.name, m.Online, now)
				}
			}
		}
	}
	return nil
}

// talk has everybody say something, and waits until these nodes have settled it.
func (s *stage) talk(name string, within time.Duration, nodes ...*node) bool {
	texts := map[string]bool{}
	for _, n := range nodes {
		c, err := n.chat()
		s.must(err)
		text := fmt.Sprintf("%s says %d", n.name, time.Now().UnixNano())
		texts[text] = true
		s.must(n.call("POST", "/chats/"+c.ID+"/messages", map[string]string{"text": text}, nil))
	}
	return s.step(name, within, func() error {
		for _, n := range nodes {
			if err := n.settled(texts); err != nil {
				return err
			}
		}
		return nil
	})
}

// settled says which of the texts has not settled at the node.
func (n *node) settled(texts map[string]bool) error {
	c, err := n.chat()
	if err != nil {
		return err
	}
	page, err := n.api.Messages(context.Background(), c.ID, "")
	if err != nil {
		return err
	}
	there := 0
	for _, m := range page.Messages {
		if texts[m.Text] && m.State == demes.StateSettled {
			there++
		}
	}
	if there < len(texts) {
		return fmt.Errorf("%s has %d of %d messages settled", n.name, there, len(texts))
	}
	return nil
}

// restart ends all nodes, lets something happen, and starts them again.
func (s *stage) restart(meanwhile func(), nodes ...*node) {
	for _, n := range nodes {
		n.stop()
	}
	if meanwhile != nil {
		meanwhile()
	}
	for _, n := range nodes {
		s.must(n.start())
	}
}

var errStill = errors.New("it still counts as online")
