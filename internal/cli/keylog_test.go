package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestKeyLogIsOnlyOnByItsFlagAndThenSaysSo(t *testing.T) {
	longtest.OrRace(t)
	t.Setenv("QUIC_GO_DISABLE_GSO", "") // to have it back afterwards
	file := filepath.Join(t.TempDir(), "keys.log")
	t.Setenv("SSLKEYLOGFILE", file)
	for _, flags := range [][]string{nil, {"--keylog", file}} {
		dir, status := t.TempDir(), newTerminal()
		_, node := runNode(t, append(flags, "--data", dir, "--no-browser")...)
		status.execute(t.Context(), []string{"status", "--data", dir})
		_, err := os.Stat(file)
		shown, logged := strings.Contains(status.out.String(), "The key log is on: "+file), strings.Contains(node.err.String(), "the key log is on")
		if on := flags != nil; (err == nil) != on || shown != on || logged != on {
			t.Errorf("with %q: the file: %v; in the status: %v; in the log: %v", flags, err, shown, logged)
		}
	}
}

func TestBadKeyLogIsRefusedAtTheStart(t *testing.T) {
	dir := t.TempDir()
	for path, want := range map[string]string{
		"--verbose":                      "--keylog takes the name of a file",
		"":                               "--keylog takes the name of a file",
		dir:                              "cannot be written: it is not a regular file",
		filepath.Join(dir, "no", "keys"): "keys cannot be written: ",
	} {
		term := newTerminal()
		if code := term.execute(t.Context(), []string{"run", "--data", dir, "--keylog", path}); code == exitOK || !strings.Contains(term.err.String(), want) {
			t.Errorf("--keylog %q ends with %d and says %q, want %q", path, code, term.err.String(), want)
		}
	}
}
