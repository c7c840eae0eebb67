package test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/porttest"
)

// serverSite is the folder and the origin of a server, which outlast its process.
type serverSite struct {
	t           *testing.T
	dir, origin string
}

func newServerSite(t *testing.T) serverSite {
	return serverSite{t, t.TempDir(), "http://" + porttest.Address(t)}
}

// start runs a program as the server until stop is called, or for ten minutes.
func (s serverSite) start(program string) (output io.Reader, stop func()) {
	server := exec.Command(program, "serve", "--loopback", "--data", s.dir, "--web", s.origin)
	server.Env = append(os.Environ(), "DEMES_KEYCHAIN=off")
	output, err := server.StdoutPipe()
	if err != nil || server.Start() != nil {
		s.t.Fatalf("the server does not start: %v", err)
	}
	timeout := time.AfterFunc(10*time.Minute, func() { _ = server.Process.Kill() })
	stop = func() {
		timeout.Stop()
		_ = server.Process.Kill()
		_ = server.Wait()
	}
	s.t.Cleanup(stop)
	return output, stop
}

// untilRuns repeats a command until it succeeds, and returns its output.
func untilRuns(g *group.Group, program, dir string, words ...string) (output string) {
	g.Helper()
	g.Until(group.WaitTimeout, "demes "+words[0], func() error {
		out, err := exec.Command(program, append(words, "--data", dir)...).CombinedOutput()
		output = string(out)
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
	return output
}

func usesServer(v demes.ChatView) bool {
	return slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Online && m.Server != nil && m.Server.InUse })
}

func TestTheShellAddsAServerByTheLinkThatItPrints(t *testing.T) {
	long(t)
	t.Parallel()
	g, site := newGroup(t), newServerSite(t)
	ann := g.Add(localMailboxes)
	founds(g, ann)
	output, _ := site.start(binary)
	lines := bufio.NewScanner(output)
	for lines.Scan() && !strings.HasPrefix(lines.Text(), site.origin+"/#setup=") {
		t.Log(lines.Text())
	}
	link := lines.Text()
	untilRuns(g, binary, ann.Dir, "chat", "server", "add", link[:80], link[80:]+".")
	sees(g, ann, "the server", usesServer)
	for given, want := range map[string]string{link: "is used or has expired", link[:len(link)-9]: "is damaged", ann.Invite(): "not a setup link"} {
		out, err := exec.Command(binary, "chat", "server", "add", given, "--data", ann.Dir).CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("got %v, %s; want a link that %s", err, out, want)
		}
	}
	if out := untilRuns(g, binary, ann.Dir, "new", "Unasked"); !strings.Contains(out, "demes chat server always") {
		t.Errorf("the first further chat does not offer the server: %s", out)
	}
	untilRuns(g, binary, ann.Dir, "chat", "server", "always", "-c", g.Chat)
	untilRuns(g, binary, ann.Dir, "new", "Declined", "--no-server")
	untilRuns(g, binary, ann.Dir, "new", "Agreed")
	g.Until(group.WaitTimeout, "the server in two chats", func() error {
		for _, v := range ann.Chats() {
			if usesServer(v) != (v.Title == "Agreed" || v.ID == g.Chat) {
				return fmt.Errorf("%s has the members %v", v.Title, v.Members)
			}
		}
		return nil
	})
}
