package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/invitecmd"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/longtest"
)

// runningNode is a command that runs a node until it is stopped.
type runningNode struct {
	*terminal
	self demes.NodeView
	stop func()
}

// startServer runs a command on a data folder until its node answers.
func startServer(t *testing.T, dir string, args ...string) *runningNode {
	t.Helper()
	s := &runningNode{terminal: newTerminal()}
	ready, ended := make(chan bool), make(chan bool)
	markReady := sync.OnceFunc(func() { close(ready) }) // a setup link may follow the first line
	s.Stdout = writerFunc(func([]byte) { markReady() })
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer close(ended)
		if code := s.execute(ctx, append(args, "--data", dir, "--no-browser")); code != exitOK {
			t.Errorf("%v: exit code %d\n%s", args, code, s.err.String())
		}
	}()
	s.stop = func() { cancel(); <-ended }
	t.Cleanup(s.stop)
	select {
	case <-ready:
	case <-ended:
		t.FailNow()
	}
	node, err := client.Find(dir)
	if err == nil {
		s.self, err = client.Get[demes.NodeView](ctx, node, "/node")
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// says waits until the server has printed a text.
func (s *runningNode) says(t *testing.T, text string) {
	t.Helper()
	for end := time.Now().Add(3 * time.Minute); !strings.Contains(s.err.String(), text); time.Sleep(task.PollInterval) {
		if time.Now().After(end) {
			t.Fatalf("the server does not say %q:\n%s", text, s.err.String())
		}
	}
}

func TestServeMakesANewProfileAKeeperAndChangesNoOther(t *testing.T) {
	longtest.OrRace(t)
	for _, c := range []struct {
		first, name string
		keeper      bool
	}{
		{"serve", "server", true},
		{"serve --member --keeper", "server", true},
		{"serve --member", "server", false},
		{"run --name Ann --port 0", "Ann", false},
	} {
		dir := t.TempDir()
		for _, line := range []string{c.first, "serve"} {
			s := startServer(t, dir, strings.Fields(line)...)
			if s.self.Name != c.name || s.self.Keeper != c.keeper {
				t.Errorf("%q, first started with %q: name %q, keeper %v", line, c.first, s.self.Name, s.self.Keeper)
			}
			s.stop()
		}
	}
}

func TestServeRunsOnWithABrokenLinkAndTakenPorts(t *testing.T) {
	longtest.OrRace(t)
	first := startServer(t, t.TempDir(), "serve")
	dir := t.TempDir()
	second := startServer(t, dir, "serve", "no link")
	second.says(t, "This node goes on running")
	if said := command1(t, dir, []string{"status"}, ""); !strings.HasPrefix(said, "server (a server:") || first.self.Device == second.self.Device {
		t.Errorf("status says %q", said)
	}
	if said := command1(t, dir, []string{"node", "doctor"}, ""); !strings.Contains(said, "A server has no key") || strings.Contains(said, "passphrase") {
		t.Errorf("doctor says %q", said)
	}
}

func linkOf(t *testing.T, dir string, flags ...string) string {
	link, _, _ := strings.Cut(command1(t, dir, append([]string{"invite"}, flags...), ""), "\n")
	return link
}

func TestServeJoinsOnceAndWarnsOfAMembersLink(t *testing.T) {
	longtest.Only(t)
	ann := t.TempDir()
	startServer(t, ann, "run", "--port", "0")
	command1(t, ann, []string{"new", "Garden"}, "")
	dir, link := t.TempDir(), linkOf(t, ann, "--keeper")
	for range 2 { // the second time, the link is used up
		s := startServer(t, dir, "serve", link)
		s.says(t, "joined\n")
		s.stop()
		if strings.Contains(s.err.String(), "demes: ") {
			t.Errorf("with a keeper's link, it warns:\n%s", s.err.String())
		}
	}
	startServer(t, t.TempDir(), "serve", linkOf(t, ann)).says(t, "This link is for members")
	startServer(t, t.TempDir(), "serve", "--member", linkOf(t, ann, "--keeper")).says(t, "because this node is a member")
}

// sleepyMembers is the API of a node whose joins reach nobody until a time.
type sleepyMembers struct{ wake time.Time }

func (m sleepyMembers) RoundTrip(r *http.Request) (*http.Response, error) {
	join := demes.JoinView{Join: "1", State: demes.JoinJoined}
	if time.Now().Before(m.wake) {
		time.Sleep(time.Minute)
		join.State, join.Problem = demes.JoinFailed, &demes.ProblemView{Code: demes.CodeUnreachable, Title: "Nobody is there", Detail: "Wait."}
	}
	answer := httptest.NewRecorder()
	err := json.NewEncoder(answer).Encode(join)
	return answer.Result(), err
}

func TestServeWaitsForAMemberToComeOnline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		term := newTerminal()
		term.Stdout = term.Stderr
		members := sleepyMembers{time.Now().Add(3 * time.Hour)}
		joiner := &task.Task{Console: &term.Console, Node: &client.Client{Port: 1, HTTP: &http.Client{Transport: members}}}
		invitecmd.JoinWithRetry(t.Context(), joiner, "a link")
		if said, want := term.err.String(), "demes: Nobody is there\n  Wait. This node goes on trying.\njoined\n"; said != want {
			t.Errorf("it says %q, want %q", said, want)
		}
	})
}

func TestCommandsFindTheServiceOfAUserWithoutANode(t *testing.T) {
	longtest.OrRace(t)
	service, home := t.TempDir(), t.TempDir()
	status := func(variable string, args ...string) string {
		term := newTerminal()
		term.Service = service
		term.variables["XDG_DATA_HOME"], term.variables["DEMES_DATA"] = home, variable
		term.execute(t.Context(), append([]string{"status"}, args...))
		return term.out.String() + term.err.String()
	}
	expect := func(when, said, want string) {
		t.Helper()
		if !strings.Contains(said, want) {
			t.Errorf("%s: status says %q, want %q", when, said, want)
		}
	}
	expect("stopped", status(""), "systemctl enable --now demes")
	expect("stopped and named", status("", "--data", service), "systemctl enable --now demes")
	startServer(t, service, "serve")
	expect("running", status(""), "(a server:")
	expect("with --profile", status("", "--profile", "other"), "No node of the profile other")
	expect("with DEMES_DATA", status(home), "No node is running in "+home)
	expect("with DEMES_DATA and --data", status(home, "--data", service), "(a server:")
	if err := os.MkdirAll(filepath.Join(home, "demes", task.DefaultProfile, "files"), 0o700); err != nil {
		t.Fatal(err)
	}
	expect("with a stopped node of one's own", status(""), "Your own node is not running\n  For this computer's service, use: sudo demes status --data "+service)
}

func TestMistakesWithAKeeperAreExplained(t *testing.T) {
	longtest.OrRace(t)
	service, home, ann := filepath.Join(t.TempDir(), "service"), t.TempDir(), t.TempDir()
	expect := func(want string, args ...string) {
		t.Helper()
		term := newTerminal()
		term.Service, term.CanStartService = service, func() bool { return true }
		term.variables["XDG_DATA_HOME"], term.variables["HOME"], term.variables["LOCALAPPDATA"] = home, home, home
		term.runDaemon = func(_ context.Context, cfg daemon.Config) error {
			return errors.New("runs in " + filepath.Base(cfg.Dir))
		}
		term.execute(t.Context(), args)
		if said := term.out.String() + term.err.String(); !strings.Contains(said, want) {
			t.Errorf("%s says %q, want %q", args[0], said, want)
		}
	}
	member := startServer(t, ann, "run", "--port", "0")
	command1(t, ann, []string{"new", "Garden"}, "")
	link := linkOf(t, ann, "--keeper")
	expect("start the service: sudo systemctl enable --now demes", "join", link)
	expect("this node is a member of that chat", "join", link, "--data", ann)
	expect("demes serve LINK", link)
	expect("runs in keeper", "serve", link)
	expect("runs in "+task.DefaultProfile, "serve", "--member")
	member.stop()
	startServer(t, ann, "serve").says(t, "This profile is a member")

	if keeper := startServer(t, service, "serve"); strings.Contains(keeper.err.String(), "can read your chats") {
		t.Errorf("a keeper's log says: %s", keeper.err.String())
	}
	expect("sudo demes join LINK", "serve", link)
	expect("/#code=", "open", "--print")
	expect(runtime.GOOS+"/"+runtime.GOARCH, "--version")
}

func TestServeTellsSystemdWhenItIsReady(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	socket := fmt.Sprintf("@demes-test-%d", os.Getpid())
	systemd, err := net.ListenPacket("unixgram", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = systemd.Close() }()
	term := newTerminal()
	term.variables["NOTIFY_SOCKET"] = socket
	term.runDaemon = func(_ context.Context, cfg daemon.Config) error { cfg.Ready(daemon.Page{}); return nil }
	term.execute(t.Context(), []string{"serve", "--data", t.TempDir()})
	heard := make([]byte, 64)
	err = systemd.SetReadDeadline(time.Now().Add(time.Minute))
	n, _, failed := systemd.ReadFrom(heard)
	if err = errors.Join(err, failed); err != nil || string(heard[:n]) != "READY=1" {
		t.Errorf("systemd hears %q, %v", heard[:n], err)
	}
}
