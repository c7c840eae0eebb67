package cli

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/porttest"
)

// parseServe runs demes serve without a node. It returns the origin that the node would get, and the output.
func parseServe(t *testing.T, flags ...string) (origin, shown string) {
	term := newTerminal()
	term.runDaemon = func(_ context.Context, cfg daemon.Config) error {
		origin = cfg.Server.Origin
		return nil
	}
	shown = term.shows(t, t.TempDir(), append([]string{"serve"}, flags...), "")
	return origin, shown
}

func TestAServersNameIsSpelledAsByABrowser(t *testing.T) {
	for _, name := range []string{"chat.example.org", " Chat.Example.ORG ", "https://chat.example.org/", "chat.example.org.", "chat.example.org:443"} {
		if origin, shown := parseServe(t, "--web", name, "--web-listen", ":8080"); origin != "https://chat.example.org" {
			t.Errorf("%q gives %q: %s", name, origin, shown)
		}
	}
}

func TestWrongFlagsOfAServerStartNoNode(t *testing.T) {
	for flags, want := range map[string]string{
		"--site":                    "need --web NAME",
		"--web demes://join#SECRET": "the link follows",
		"--web 203.0.113.7":         "not an IP address",
		"--web a.example/chat":      "takes a name",
		"--web a.example:99999":     "takes a name",
		"--web http://a.example":    "takes a name",
		"--web a.example":           "Let's Encrypt cannot reach",
		"--web a.example --member":  "a server has no keys",

		"--web a.example --web-listen 8080":                                      "takes HOST:PORT",
		"--web a.example --acme-directory ca.example":                            "begins with https://",
		"--web a.example --web-listen :8080 --acme-directory https://ca.example": "orders no certificate",
		"--web a.example --web-listen :8080 --ui-origin https://a.example:444":   "another name",
		"--web a.example --web-listen :8080 --site-dir nowhere":                  "go run ./release -web site",
	} {
		origin, shown := parseServe(t, strings.Fields(flags)...)
		if origin != "" || !strings.Contains(shown, want) || strings.Contains(shown, "SECRET") {
			t.Errorf("%s: the origin is %q, and the output should have %q:\n%s", flags, origin, want, shown)
		}
	}
}

// awaitOutput repeats a command until its output has a text.
func awaitOutput(t *testing.T, dir, command, text string) {
	t.Helper()
	for end := time.Now().Add(3 * time.Minute); ; time.Sleep(task.PollInterval) {
		shown := command1(t, dir, strings.Fields(command), "")
		if strings.Contains(shown, text) {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("demes %s does not say %q:\n%s", command, text, shown)
		}
	}
}

func TestTheShellTurnsAServerOnAndOff(t *testing.T) {
	longtest.Only(t)
	ann := t.TempDir()
	run := func(command string) string { return command1(t, ann, strings.Fields(command), "") }
	member := startServer(t, ann, "run", "--port", "0", "--local-mailboxes")
	run("new Garden")
	containsAll(t, run("chat server on"), "This chat has no server", "demes chat server add LINK", "exit 1")

	origin := "http://" + porttest.Address(t)
	dir := t.TempDir()
	lost := startServer(t, dir, "serve", "--web", origin, linkOf(t, ann, "--keeper"))
	lost.says(t, "address is "+origin)
	awaitOutput(t, ann, "chat server", origin+": not in use")
	containsAll(t, run("invite"), "nobody has agreed to it yet")
	containsAll(t, run("chat server dismiss"), "no longer asks")
	containsAll(t, run("invite"), "demes chat server on")
	containsAll(t, run("chat mailbox on"), "demes chat server on")
	awaitOutput(t, dir, "chat server", "This node is a server")
	awaitOutput(t, dir, "serve --web "+origin, "demes join --data")
	containsAll(t, run("chat server on other.example"), "Name one of this chat's servers", "exit 1")
	awaitOutput(t, ann, "chat server on", "The chat uses "+origin)
	containsAll(t, run("member list"), "is the server at "+origin, "has no key")

	run("chat settings --web-app " + origin)
	if list := run("member list"); !strings.Contains(list, "could take the keys") || strings.Contains(list, "has no key") {
		t.Errorf("of a server that has the chat's browser app, the list says:\n%s", list)
	}
	containsAll(t, run("chat server off"), "It still stores messages")
	containsAll(t, run("chat server"), origin+": not in use")
	awaitOutput(t, ann, "chat server on", "The chat uses "+origin)

	// The server stops, and starts without --web.
	lost.stop()
	containsAll(t, command1(t, dir, []string{"node", "doctor"}, ""), "demes serve --data", "A server has no key")
	awaitOutput(t, ann, "node doctor", origin+" does not work")
	plain := startServer(t, dir, "serve")
	plain.says(t, "without --web its mailboxes are off")
	plain.stop()

	// A replacement has the same name and origin.
	replacement := startServer(t, t.TempDir(), "serve", "--web", origin, linkOf(t, ann, "--keeper"))
	awaitOutput(t, ann, "chat server --json", replacement.self.Device)
	if list := run("member list"); strings.Count(list, "is the server at") != 1 {
		t.Errorf("the list should name the server once:\n%s", list)
	}
	containsAll(t, run("member remove server"), "more than one", "exit 1")
	if shown := run("member remove " + lost.self.Device[:8]); !strings.Contains(shown, "is being removed") || strings.Contains(shown, "mailbox is there") {
		t.Errorf("removing the replaced server says:\n%s", shown)
	}

	// The last server is removed while it has the mailbox.
	awaitOutput(t, ann, "member remove server", "mailbox is there")
	awaitOutput(t, ann, "chat server", "not among its servers")
	containsAll(t, run("chat server off"), "demes chat mailbox off", "exit 1")
	run("chat mailbox off")
	awaitOutput(t, ann, "chat server", "This chat has no server")
	if log := member.err.String(); strings.Contains(log, demes.ServerMailPath) {
		t.Errorf("the log has the mailbox's path:\n%s", log)
	}
}

func TestRenewingACertificateReportsTheResult(t *testing.T) {
	longtest.Only(t)
	authority := httptest.NewTLSServer(http.NotFoundHandler()) // nobody trusts it
	defer authority.Close()
	for want, args := range map[string][]string{
		"This node is no server":    {"serve"},
		"no certificate of its own": {"serve", "--web", "a.example", "--web-listen", porttest.Address(t)},
		"register: Get":             {"serve", "--web", "a.example" + strings.TrimPrefix(porttest.Address(t), "127.0.0.1"), "--acme-directory", authority.URL},
	} {
		dir := t.TempDir()
		server := startServer(t, dir, args...)
		containsAll(t, command1(t, dir, []string{"node", "renew-certificate"}, ""), want, "exit 1")
		server.stop()
	}
}
