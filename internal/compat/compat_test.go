package compat

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// emptyCache gives the test a cache folder of its own, on every system.
func emptyCache(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"XDG_CACHE_HOME", "HOME", "LocalAppData"} {
		t.Setenv(name, dir)
	}
}

func skipIfUnavailable(t *testing.T, err error) {
	t.Helper()
	if errors.Is(err, ErrUnavailable) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
}

func TestSourceIsTheWholeTreeOfItsCommit(t *testing.T) {
	emptyCache(t)
	dir, err := All()[0].Source()
	skipIfUnavailable(t, err)
	if _, err := os.Stat(filepath.Join(dir, "cmd", "demes", "main.go")); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "internal", "ledger")); err == nil {
		t.Error("the first release has a package that came later")
	}
	t.Setenv("PATH", "")
	if again, err := All()[0].Source(); again != dir {
		t.Errorf("without git, the cached source is %q (%v), want %q", again, err, dir)
	}
}

func TestMissingHistoryIsUnavailable(t *testing.T) {
	emptyCache(t)
	if _, err := (Release{Commit: strings.Repeat("1", 40)}).Binary(); !errors.Is(err, ErrUnavailable) {
		t.Errorf("an unknown commit: %v, want %v", err, ErrUnavailable)
	}
	t.Setenv("PATH", "")
	if _, err := Last().Binary(); !errors.Is(err, ErrUnavailable) {
		t.Errorf("without git: %v, want %v", err, ErrUnavailable)
	}
}

func TestTheLastReleaseBuilds(t *testing.T) {
	if os.Getenv("DEMES_LONG") == "" {
		t.Skip("builds the last release: DEMES_LONG=1")
	}
	binary, err := Last().Binary()
	skipIfUnavailable(t, err)
	out, err := exec.Command(binary, "version").CombinedOutput()
	if err != nil || !strings.Contains(string(out), Last().String()) {
		t.Errorf("release %s says %q (%v), want its own name", Last(), out, err)
	}
}
