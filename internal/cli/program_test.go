package cli

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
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
		Program: task.Program{
			Console: console.Console{Stdin: strings.NewReader(""), Stdout: &t.out, Stderr: &t.err},
			Profile: task.Profile{Env: func(name string) string { return t.variables[name] }},
			Version: "test",
		},
		runDaemon: daemon.Run, browse: func(string) error { return nil },
	}
	return t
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
	term.Stdout = write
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
		if command.Name() == "completion" || command.Name() == "help" || command.Hidden {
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
	p.JSON, p.Data, p.Profile.Name = false, "", ""
	return &p
}

// command1 runs one command in a new terminal.
func command1(t *testing.T, dir string, args []string, input string) string {
	return newTerminal().shows(t, dir, args, input)
}

// shows runs one command and returns what the terminal shows of it.
func (term *terminal) shows(t *testing.T, dir string, args []string, input string) string {
	term.Stdin = strings.NewReader(input)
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

// containsAll fails for each part that an output lacks.
func containsAll(t *testing.T, output string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(output, part) {
			t.Errorf("%q is missing in:\n%s", part, output)
		}
	}
}
