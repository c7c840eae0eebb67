package networks

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/demes-chat/demes"
)

const (
	serverName = "chat.example.org"
	// serverStepTimeout allows for a busy machine, and for a retry.
	serverStepTimeout = 2 * time.Minute
)

// serverScene is a founder, and a rented machine with a name. There is no other relay, and no DHT.
type serverScene struct {
	*stage
	authority
	hosts       string
	rented      *computer
	ann, server *node
}

func newServerScene(s *stage, programs ...string) *serverScene {
	for _, program := range append(programs, "pebble", "openssl") {
		if _, err := exec.LookPath(program); err != nil {
			s.skip("needs " + program)
			return nil
		}
	}
	rented, address, err := s.lab.host("server")
	s.must(err)
	w := &serverScene{stage: s, rented: rented, hosts: address + " " + serverName + "\n"}
	w.setHosts(rented, w.hosts)
	w.authority = s.startAuthority(w.hosts)
	s.env = []string{"SSL_CERT_FILE=" + w.roots}
	w.ann = w.member(s.public("ann"), "Ann")
	w.shell(w.ann, "new", mainChat)
	return w
}

func (w *serverScene) member(at *computer, name string) *node {
	w.setHosts(at, w.hosts)
	return w.node(at, name)
}

// shell runs a command of the manual on a node's computer, and returns its output.
func (w *serverScene) shell(n *node, args ...string) string {
	output, err := exec.Command("ip", append([]string{"netns", "exec", n.at.space, n.binary, "--data", n.dir}, args...)...).Output()
	if exit, is := errors.AsType[*exec.ExitError](err); is {
		err = fmt.Errorf("demes %s: %s", args[0], exit.Stderr)
	}
	w.must(err)
	return string(output)
}

// serve starts the server with a link of Ann.
func (w *serverScene) serve(options ...string) {
	args := append([]string{"--web", serverName, w.shell(w.ann, "invite", "--keeper")}, options...)
	w.server = &node{at: w.rented, name: "server", binary: w.binary, dir: filepath.Join(w.dir, "server"), command: "serve", args: args, env: w.env}
	w.nodes = append(w.nodes, w.server)
	w.must(w.server.start())
}

// doctorFinds waits until the named check is the server's first that fails, or with "" until none does.
func (w *serverScene) doctorFinds(step, want string) bool {
	return w.stepEvery(time.Second, step, serverStepTimeout, func() error {
		var results struct{ Checks []demes.ServerCheck }
		if err := w.server.call("POST", "/network/server/check", nil, &results); err != nil {
			return err
		}
		var failed string
		for _, c := range results.Checks {
			if !c.OK && failed == "" {
				failed = c.Name
			}
		}
		if failed != want || len(results.Checks) == 0 {
			return fmt.Errorf("%+v", results.Checks)
		}
		return nil
	})
}

// agree has Ann answer the question about the server.
func (w *serverScene) agree() bool {
	isAsked := w.step("the admin is asked", serverStepTimeout, func() error {
		c, err := w.ann.chat()
		if err == nil && c.ServerOffer == nil {
			err = errors.New("there is no offer")
		}
		return err
	})
	if isAsked {
		w.shell(w.ann, "chat", "server", "on")
	}
	return isAsked
}

// admitGuest has a guest behind a strict router open a link while Ann is away.
func (w *serverScene) admitGuest() (bob *node, ok bool) {
	link := w.shell(w.ann, "invite")
	w.ann.stop()
	_, home := w.home("bob", symmetric)
	bob = w.member(home, "Bob")
	var join demes.JoinView
	w.must(bob.call("POST", "/joins", map[string]string{"link": link}, &join))
	w.step("a guest's request waits at the server", serverStepTimeout, func() error {
		err := bob.call("GET", "/joins/"+join.Join, nil, &join)
		if err == nil && !join.Mailed {
			err = fmt.Errorf("it is %s: %+v", join.State, join.Problem)
		}
		return err
	})
	w.must(w.ann.start())
	ok = w.step("the guest is in", serverStepTimeout, func() error { return bob.joined(join.Join) })
	return bob, ok && w.talk("they chat", serverStepTimeout, w.ann, bob)
}

func (w *serverScene) play() {
	if !w.doctorFinds("name, port and certificate work", "") || !w.agree() {
		return
	}
	bob, ok := w.admitGuest()
	if !ok {
		return
	}
	w.server.stop()
	w.talk("they go on without the server", serverStepTimeout, w.ann, bob)
	w.must(w.server.start())
	w.doctorFinds("it works after a restart", "")
}

// serverWithCertificate has the server get its certificate by itself.
func serverWithCertificate(s *stage) {
	if w := newServerScene(s); w != nil {
		w.serve("--acme-directory", w.directory)
		w.play()
	}
}

// serverBehindCaddy leaves TLS to a proxy.
func serverBehindCaddy(s *stage) {
	w := newServerScene(s, "caddy")
	if w == nil {
		return
	}
	w.serve("--web-listen", "127.0.0.1:8080")
	w.doctorFinds("the doctor misses the proxy", "port")
	const config = "{\n admin off\n acme_ca %s\n acme_ca_root %s\n}\n%s {\n reverse_proxy 127.0.0.1:8080\n}\n"
	file := filepath.Join(s.dir, "Caddyfile")
	s.must(os.WriteFile(file, fmt.Appendf(nil, config, w.directory, w.roots, serverName), 0o600))
	_, err := s.lab.run(w.rented.space, file+".log", "env", "XDG_DATA_HOME="+s.dir, "XDG_CONFIG_HOME="+s.dir, "caddy", "run", "--config", file)
	s.must(err)
	w.play()
}
