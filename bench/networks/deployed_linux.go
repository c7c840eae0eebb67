package networks

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/dht/dhttest"
)

const (
	// containerStepTimeout is how long a step with containers may take: tests play them beside other work.
	containerStepTimeout = 4 * stepTimeout
	// maxInFlight keeps all messages of a scene within one response of the API.
	maxInFlight = 80
)

// A Deployment plays scenes with the image of a release, which Podman has loaded. The scenes can
// play side by side.
type Deployment struct {
	Image  string // its name
	Binary string // the program, for members without a container
}

// ThreeContainers has three members far apart. One chats in a browser while the host is killed.
func (d Deployment) ThreeContainers(dir string) ([]Step, error) {
	return play("containers", d.Binary, dir, d.threeContainers)
}

// RentedKeeper runs a command of the manual on a server that does not know its public address, as
// at most providers. Ann and Bob share a closed router, so they meet it through the lab's DHT. The
// words are those after "docker", with LINK and ADDRESS for the invite link and the server's address.
func (d Deployment) RentedKeeper(dir string, command []string) ([]Step, error) {
	return play("rented keeper", d.Binary, dir, func(s *stage) {
		provider, rented := s.home("provider", cone)
		s.must(provider.forward("192.168.1.11"))
		r, anns := s.home("ann", cone)
		s.keeperStory(command, rented, provider.address, anns, s.plugged(r, "bob", 12))
	})
}

// KeeperAtHome runs such a command in Ann's home, whose router opens ports when asked.
func (d Deployment) KeeperAtHome(dir string, command []string) ([]Step, error) {
	return play("keeper at home", d.Binary, dir, func(s *stage) {
		if !s.hasMiniupnpd() {
			return
		}
		r, anns := s.home("ann", cone)
		s.must(r.mapPorts(s.dir, portProtocols{}))
		_, bobs := s.home("bob", cone)
		s.keeperStory(command, s.plugged(r, "pi", 12), r.address, anns, bobs)
	})
}

func (d Deployment) threeContainers(s *stage) {
	web, err := browserFolder()
	if err = errors.Join(err, canDelay()); err != nil {
		s.skip(err.Error())
		return
	}
	run := func(id string, args ...string) []string {
		return slices.Concat([]string{"run", "-d", "--name", id, "--network", "host", "--read-only", "--cap-drop", "all", "-v", id + ":/data", d.Image}, args, []string{"--no-dht"})
	}
	site := func(name string, ms int, args ...string) *container {
		id := strings.ToLower(name)
		at := s.public(id)
		s.must(s.lab.impair(ms, 0, s.dir))
		return s.container(at, name, id, run(id, args...)...)
	}
	ann := site("Ann", 5, "serve", "--member", "--name", "Ann")
	// Bo has the command of 2b75ff3's Dockerfile.
	bo := site("Bo", 15, "run", "--no-browser", "--data", "/data", "--name", "Bo", "--port", "3100", "--p2p-port", "4001")
	cy := site("Cy", 30, "serve", "--member", "--name", "Cy")
	all := []*node{ann.node, bo.node, cy.node}
	if !s.gather(ann.node, bo.node, cy.node) || !s.step("all vote, and Ann, who is nearest to all, hosts", containerStepTimeout, hostedBy(ann.node, all...)) {
		return
	}
	page := s.openPage(web, cy.node)
	var said []string
	say := func(n *node, text string) { n.send(s, text); said = append(said, text) }
	say(ann.node, "from the host")
	said = append(said, "from the browser")
	if !page.does("read", "from the host") || !page.does("write", "from the browser") || !page.does("settled", "from the browser") {
		return
	}

	say(ann.node, "the host's last words")
	killed := make(chan error, 1)
	go func() { _, err := ann.at.podman("kill", ann.id); killed <- err }()
	for i := 0; i < maxInFlight && len(killed) == 0; i++ { // some are on their way when the host dies
		say(bo.node, fmt.Sprint("Bo goes on writing: ", i))
		time.Sleep(20 * time.Millisecond)
	}
	s.must(<-killed)
	say(bo.node, "Bo is still here")
	said = append(said, "the browser is still here")
	if !page.does("write", "the browser is still here") || !page.does("settled", "Bo is still here") || !page.does("settled", "the browser is still here") {
		return
	}
	s.step("the host's container is dead", 0, ann.prints("137", "inspect", "--format", "{{.State.ExitCode}}", ann.id))

	ann.start("start", ann.id)
	s.step("it starts again; all have every message once, in one order", containerStepTimeout, func() error { return sameOrder(said, all...) })
	bo.remove()
	bo.start(run(bo.id, "serve")...)
	say(bo.node, "Bo is a member still")
	page.does("settled", "Bo is a member still")
	page.does("check", "")
}

// hostedBy returns a check that all nodes vote, and know one of them as their host.
func hostedBy(host *node, nodes ...*node) func() error {
	return func() error {
		for _, n := range nodes {
			c, err := n.chat()
			if err != nil {
				return err
			}
			if c.Host == nil || c.Host.Device != host.device || slices.ContainsFunc(c.Members, func(m demes.MemberView) bool { return !m.Council }) {
				return fmt.Errorf("%s sees the host %v and the members %+v", n.name, c.Host, c.Members)
			}
		}
		return nil
	}
}

// send sends a message to the node's only chat.
func (n *node) send(s *stage, text string) {
	c, err := n.chat()
	s.must(err)
	s.must(n.call("POST", "/chats/"+c.ID+"/messages", map[string]string{"text": text}, nil))
}

// sameOrder says which node has not settled exactly these texts, in the order of the first node.
func sameOrder(texts []string, nodes ...*node) error {
	var first []string
	for _, n := range nodes {
		c, err := n.chat()
		if err != nil {
			return err
		}
		var page demes.PageView
		if err := n.call("GET", "/chats/"+c.ID+"/messages?limit=100", nil, &page); err != nil {
			return err
		}
		var order []string
		for _, m := range page.Messages {
			if m.State == demes.StateSettled {
				order = append(order, m.Text)
			}
		}
		if first == nil {
			first = order
		}
		if !slices.Equal(order, first) || !slices.Equal(slices.Sorted(slices.Values(order)), slices.Sorted(slices.Values(texts))) {
			return fmt.Errorf("%s has settled %q", n.name, order)
		}
	}
	return nil
}

// keeperStory starts a keeper on a computer whose router has an address, and lets it carry
// messages between Ann and Bob.
func (s *stage) keeperStory(command []string, at *computer, address string, anns, bobs *computer) {
	s.strangers()
	dht := []string{"--dht-node", dhttest.Entry.String()}
	ann, bob := s.node(anns, "Ann", dht...), s.node(bobs, "Bob", dht...)
	if !s.gather(ann) {
		return
	}
	c, err := ann.chat()
	s.must(err)
	var invite demes.InviteView
	s.must(ann.call("POST", "/chats/"+c.ID+"/invites", map[string]bool{"keeper": true}, &invite))
	run := slices.Concat(command, dht)
	for i, word := range run {
		run[i] = strings.NewReplacer("LINK", invite.Link, "ADDRESS", address).Replace(word)
	}
	id := run[slices.Index(run, "--name")+1]
	keeper := s.container(at, "the keeper", id, run...)
	joined := s.step("the keeper joins", containerStepTimeout, keeper.prints("joined", "logs", id)) &&
		s.step("it says what it is", 0, keeper.prints("(a server", "exec", id, "demes", "status"))
	if !joined {
		return
	}
	if !s.join("Bob joins", ann, bob, nil) || !s.live(ann, bob) {
		return
	}
	reachable := s.step("anybody can reach it", containerStepTimeout, s.opensAt(keeper.node, s.public("stranger"), address, 4001))
	if !reachable || !s.direct("both are connected with it", containerStepTimeout, keeper.node, ann, bob) {
		return
	}

	bob.stop()
	if !s.carry(keeper, ann, bob, "restarts", func() { keeper.start("restart", id) }) {
		return
	}
	s.carry(keeper, bob, ann, "is replaced", func() { keeper.remove(); keeper.start(run...) })
	s.step("the used link does no harm", containerStepTimeout, keeper.prints("joined", "logs", id))
}

// carry has the keeper bring a message from a writer to a reader, who starts after
// the writer has stopped and something has happened to the keeper.
func (s *stage) carry(keeper *container, writer, reader *node, what string, happen func()) bool {
	text := "from " + writer.name + ", alone"
	writer.send(s, text)
	if !s.step("the keeper has a message from "+writer.name+", and cannot read it", containerStepTimeout, func() error { return keeper.holds(writer) }) {
		return false
	}
	writer.stop()
	happen()
	s.must(reader.start())
	return s.step("the keeper "+what+"; "+reader.name+" comes and reads it", containerStepTimeout, func() error { return reader.has(text) })
}

// holds says whether a keeper has a message of a writer, without its text.
func (n *node) holds(writer *node) error {
	c, err := n.chat()
	if err != nil {
		return err
	}
	var page demes.PageView
	err = n.call("GET", "/chats/"+c.ID+"/messages", nil, &page)
	if err == nil && !slices.ContainsFunc(page.Messages, func(m demes.MessageView) bool { return m.Author.Device == writer.device && m.Text == "" }) {
		err = fmt.Errorf("%s has %+v", n.name, page.Messages)
	}
	return err
}
