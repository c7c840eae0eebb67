package cli

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/api/apitest"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/daemon"
)

var update = flag.Bool("update", false, "write the golden files anew")

// terminal is one program with its own standard streams.
type terminal struct {
	program
	out, err  lockedBuffer
	variables map[string]string // its environment
}

// lockedBuffer can be read while the program writes.
type lockedBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *lockedBuffer) Write(raw []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(raw)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// newTerminal makes a program whose nodes keep to this machine, and that opens no browser.
func newTerminal() *terminal {
	t := &terminal{variables: map[string]string{"DEMES_LOOPBACK": "1"}}
	t.program = program{
		console: console{stdin: strings.NewReader(""), stdout: &t.out, stderr: &t.err},
		profile: profile{env: func(name string) string { return t.variables[name] }},
		version: "test", runDaemon: daemon.Run, browse: func(string) error { return nil },
	}
	return t
}

// serve serves the API of a node until the test ends, and returns its data folder and its port.
func serve(t *testing.T, node api.Node) (dir string, port int) {
	t.Helper()
	listeners, port, err := api.Listen(0)
	if err != nil {
		t.Fatal(err)
	}
	dir, token := t.TempDir(), api.NewToken()
	announce(t, dir, token, port)
	ctx, stop := context.WithCancel(context.Background())
	server := api.New(api.Config{Node: node, Port: port, Token: token, Shutdown: stop})
	var served sync.WaitGroup
	served.Go(func() {
		if err := server.Serve(ctx, listeners, time.Second); err != nil {
			t.Error(err)
		}
		_ = os.Remove(filepath.Join(dir, client.TokenFile)) // demes stop waits for it
	})
	t.Cleanup(func() {
		stop()
		served.Wait()
	})
	return dir, port
}

// announce writes the files by which commands find a node.
func announce(t *testing.T, dir, token string, port int) {
	t.Helper()
	for name, text := range map[string]string{client.TokenFile: token, client.PortFile: fmt.Sprint(port)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// runNode starts a node with the given flags and returns its first line of
// output. It leaves when the test ends.
func runNode(t *testing.T, args ...string) (first string, term *terminal) {
	t.Helper()
	term = newTerminal()
	read, write := io.Pipe()
	term.stdout = write
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan int)
	go func() {
		code := term.execute(ctx, append([]string{"run", "--port", "0"}, args...))
		_ = write.Close()
		ended <- code
	}()
	t.Cleanup(func() {
		stop()
		if code := <-ended; code != exitOK {
			t.Errorf("the node left with exit code %d\n%s", code, term.err.String())
		}
	})
	line := make([]byte, 512)
	n, err := read.Read(line)
	if err != nil {
		t.Fatal(err)
	}
	go func() { _, _ = io.Copy(io.Discard, read) }() // ends with the node
	return string(line[:n]), term
}

// golden compares with a file of testdata.
func golden(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s differs; run `go test ./internal/cli -update` and look at the change.\n--- got\n%s", file, got)
	}
}

// TestHelpIsTheManual keeps the help of every command in one file to read.
func TestHelpIsTheManual(t *testing.T) {
	term := newTerminal()
	var manual strings.Builder
	var walk func(*cobra.Command)
	walk = func(command *cobra.Command) {
		if command.Name() == "completion" || command.Name() == "help" {
			return
		}
		term.out.text.Reset()
		args := append(strings.Fields(command.CommandPath())[1:], "--help")
		if code := newTerminalOn(term).execute(t.Context(), args); code != exitOK {
			t.Errorf("%v: exit code %d", args, code)
		}
		fmt.Fprintf(&manual, "$ %s --help\n%s\n", command.CommandPath(), term.out.String())
		for _, child := range command.Commands() {
			walk(child)
		}
	}
	walk(term.command())
	golden(t, "help.txt", manual.String())
}

// newTerminalOn is a fresh program that writes to the same terminal.
func newTerminalOn(term *terminal) *program {
	p := term.program
	p.json, p.data, p.profile.name = false, "", ""
	return &p
}

// TestScripts plays conversations: lines that begin with "$ demes" are run
// against one node, and what follows is what they print; "!" marks standard
// error, and "exit" an exit code that is not 0.
func TestScripts(t *testing.T) {
	scripts, err := filepath.Glob("testdata/*.script")
	if err != nil || len(scripts) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	for _, file := range scripts {
		t.Run(filepath.Base(file), func(t *testing.T) {
			raw, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			golden(t, filepath.Base(file), play(t, apitest.NewNode(), string(raw)))
		})
	}
}

// TestWhileOthersAreAway plays conversations in chats whose other members are away.
func TestWhileOthersAreAway(t *testing.T) {
	for _, file := range []string{"away/continue.script", "away/people.script"} {
		raw, err := os.ReadFile(filepath.Join("testdata", file))
		if err != nil {
			t.Fatal(err)
		}
		node := apitest.NewNode()
		node.Away = true
		golden(t, file, play(t, node, string(raw)))
	}
}

// TestWhileMembersAreApart plays conversations in chats whose titles say what is wrong with them.
func TestWhileMembersAreApart(t *testing.T) {
	const file = "away/apart.script"
	raw, err := os.ReadFile(filepath.Join("testdata", file))
	if err != nil {
		t.Fatal(err)
	}
	node := apitest.NewNode()
	node.Starts = func(v *demes.ChatView) {
		if strings.HasPrefix(v.Title, "stalled") {
			apitest.StallHost(v)
			return
		}
		v.Mode, v.Host, v.CanContinue = demes.ModeProvisional, nil, []demes.Peer{{Device: demes.DeviceID{6}.String(), Name: "Di"}}
		v.Apart = &demes.ApartView{Step: demes.ApartStep(v.Title), People: apitest.Gone}
		switch v.Apart.Step {
		case demes.ApartKnocking:
			v.Apart.Code = "482913"
		case demes.ApartAskInvite:
			v.Problem = &demes.ProblemView{Code: demes.CodeWrongPhase, Title: "The others continue without this device", Detail: "Ask a member for a new invite."}
		case demes.ApartInvite:
			v.Apart.People = []demes.Peer{{Device: apitest.Other.String(), Name: "Bo\x1b[2J\nEve"}}
		}
	}
	golden(t, file, play(t, node, string(raw)))
}

// TestChatsThatComeBack shows the chats of an imported account before it is in them.
func TestChatsThatComeBack(t *testing.T) {
	const file = "away/returning.script"
	raw, err := os.ReadFile(filepath.Join("testdata", file))
	if err != nil {
		t.Fatal(err)
	}
	node := apitest.NewNode()
	node.Returning = []demes.JoinView{
		{Chat: demes.ChatID{7}.String(), Title: "Geese", State: demes.JoinConnecting, Waits: "1 of Bo, Cy"},
		{Chat: demes.ChatID{8}.String(), Title: "Notes", State: demes.JoinConnecting,
			Problem: &demes.ProblemView{Title: "Nobody else is in this chat", Detail: "Only your other device has it."}},
	}
	golden(t, file, play(t, node, string(raw)))
}

func play(t *testing.T, node *apitest.Node, script string) string {
	node.Arrives = true
	dir, port := serve(t, node)
	var out strings.Builder
	for line := range strings.Lines(script) {
		line = strings.TrimSuffix(line, "\n")
		if strings.HasPrefix(line, "# ") {
			out.WriteString(line + "\n")
		}
		command, ok := strings.CutPrefix(line, "$ demes ")
		if !ok {
			continue
		}
		out.WriteString(line + "\n")
		command, input, _ := strings.Cut(command, " <<< ")
		text := command1(t, dir, words(command), input)
		text = strings.ReplaceAll(text, fmt.Sprint(port), "PORT")
		out.WriteString(strings.ReplaceAll(text, dir, "DATA"))
	}
	return out.String()
}

// command1 runs one command and returns what a terminal shows of it.
func command1(t *testing.T, dir string, args []string, input string) string {
	term := newTerminal()
	term.stdin = strings.NewReader(input)
	code := term.execute(t.Context(), append(args, "--data", dir))
	text := term.out.String()
	for line := range strings.Lines(term.err.String()) {
		text += "! " + line
	}
	if code != exitOK {
		text += fmt.Sprintf("exit %d\n", code)
	}
	return text
}

// words splits a line as a shell does, with double quotes.
func words(line string) (list []string) {
	for _, match := range regexp.MustCompile(`"([^"]*)"|(\S+)`).FindAllStringSubmatch(line, -1) {
		list = append(list, match[1]+match[2])
	}
	return list
}
