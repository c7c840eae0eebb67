package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/compat/surface"
)

func TestCommandsOfTheLastReleaseStay(t *testing.T) {
	old, err := surface.ReadFacts(filepath.Join("..", "..", surface.Dir(compat.Last()), surface.CommandsFile))
	if err != nil {
		t.Fatal(err)
	}
	for _, problem := range surface.Unexplained(surface.CommandsFile, old.Breaks(surface.Commands(new(program).command()))) {
		t.Error(problem)
	}
}

func TestFirstLineHasTheTokenOnRequest(t *testing.T) {
	dir := t.TempDir()
	term := newTerminal()
	term.variables["DEMES_PRINT_TOKEN"] = "1"
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	term.Stdout = writerFunc(func(line []byte) {
		defer stop()
		if node, err := client.Find(dir); err != nil || string(line) != fmt.Sprintf("demes: http://127.0.0.1:%d/#token=%s\n", node.Port, node.Token) {
			t.Errorf("the first line is %q (%v), want the page with its token", line, err)
		}
	})
	if code := term.execute(ctx, []string{"run", "--data", dir, "--port", "0", "--no-browser"}); code != exitOK {
		t.Errorf("exit code %d\n%s", code, term.err.String())
	}
}
