package cli

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/daemon"
)

// A node that crashed leaves its port in the data folder, and many servers answer every request.
func TestAnotherProgramOnTheNodesPortIsNotOpened(t *testing.T) {
	for _, answer := range []string{"", "<!doctype html>", `{"code":"ok"}`} {
		other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(answer)) }))
		dir := t.TempDir()
		for name, text := range map[string]string{client.TokenFile: "old", client.PortFile: other.URL[strings.LastIndex(other.URL, ":")+1:]} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		term, started := newTerminal(), false
		term.variables["DISPLAY"] = ":0"
		term.runDaemon = func(context.Context, daemon.Config) error { started = true; return nil }
		term.browse = func(string) error { return errors.New("the other program was opened") }
		if code := term.execute(t.Context(), []string{"open", "--data", dir}); code != exitOK || !started {
			t.Errorf("beside a program that answers %q: exit code %d, a node was started: %t; %s", answer, code, started, term.err.String())
		}
		other.Close()
	}
}
