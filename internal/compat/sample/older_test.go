package sample_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/compat/sample"
	"github.com/demes-chat/demes/internal/lab/group"
)

// lastProgram returns the binary of the last release, which does not know today's format of profiles.
func lastProgram(t *testing.T) string {
	if os.Getenv("DEMES_LONG") == "" {
		t.Skip("builds and runs the last release: DEMES_LONG=1")
	}
	if !group.Offline() {
		t.Skip("old releases look for the router: run this in a network namespace")
	}
	binary, err := compat.Last().Binary()
	if errors.Is(err, compat.ErrUnavailable) {
		t.Skip(err)
	}
	return must(binary, err)(t)
}

func TestTheLastProgramLeavesAnUpdatedProfileAlone(t *testing.T) {
	binary := lastProgram(t)
	inEachRelease(t, "friends", func(w *world) {
		t := w.t
		for _, name := range []string{"Bo", "Ann"} { // without and with a passphrase
			p := w.open(name)
			must(p.SendMessage(t.Context(), w.chat("Ducks"), "only in the redo log", nil, ""))(t)
			killed := must(sample.ReadFolder(p.dir))(t)
			p.stop()
			for how, files := range map[string]map[string][]byte{"killed": killed, "stopped": must(sample.ReadFolder(p.dir))(t)} {
				refuses(t, binary, name+", "+how, &sample.Profile{Files: files, HasPassphrase: w.Profile(name).HasPassphrase})
			}
		}
	})
}

// refuses runs an older program on a profile, and compares the files.
func refuses(t *testing.T, binary, what string, p *sample.Profile) {
	dir := t.TempDir()
	must(0, p.Unpack(dir))(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	run := exec.CommandContext(ctx, binary, "run", "--data", dir, "--port", "0", "--no-browser")
	if p.HasPassphrase {
		run.Args = append(run.Args, "--passphrase", "-")
	}
	var problems bytes.Buffer
	run.Env, run.Stdin, run.Stderr = append(os.Environ(), "DEMES_KEYCHAIN=off"), strings.NewReader(sample.Passphrase+"\n"), &problems
	run.Stdout = onWrite(cancel) // it has started: that ends it
	if err := run.Run(); err == nil || !strings.Contains(problems.String(), "newer") || !strings.Contains(problems.String(), "Nothing was changed") {
		t.Errorf("%s: %s says %q (%v), want it to refuse a newer profile", what, binary, &problems, err)
	}
	after := must(sample.ReadFolder(dir))(t)
	for name := range p.Files {
		if _, there := after[name]; !there {
			t.Errorf("%s: %s has deleted %s", what, binary, name)
		}
	}
	for name, data := range after {
		if name != "demes.db-shm" && !bytes.Equal(data, p.Files[name]) { // SQLite builds that index anew whenever it opens a database
			t.Errorf("%s: %s has changed %s", what, binary, name)
		}
	}
}

type onWrite func()

func (f onWrite) Write(p []byte) (int, error) { f(); return len(p), nil }
