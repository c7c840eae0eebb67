package desktop

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestOneProgramOpensLinks registers two copies of the program, one after the other.
func TestOneProgramOpensLinks(t *testing.T) {
	home := t.TempDir()
	t.Setenv("PATH", home) // without xdg-mime, which would change this machine
	env := func(name string) string { return map[string]string{"HOME": home}[name] }
	first, second := filepath.Join(home, "a folder", "demes"), filepath.Join(home, "demes")
	for _, exe := range []string{first, second} {
		if err := os.MkdirAll(filepath.Dir(exe), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(exe, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	opens := func() string {
		entry, err := os.ReadFile(filepath.Join(home, ".local/share/applications/demes.desktop"))
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(entry)) {
			if command, is := strings.CutPrefix(line, "Exec="); is {
				return strings.TrimSpace(command)
			}
		}
		return ""
	}
	_, _ = claimLinks(first, env)
	if got, want := opens(), `"`+first+`" open %u`; got != want {
		t.Errorf("links are opened by %s, want %s", got, want)
	}
	if where, err := claimLinks(second, env); where != "" || err != nil || !strings.Contains(opens(), first) {
		t.Errorf("a second copy took the links over: %s (%v)", where, err)
	}
	if err := os.Remove(first); err != nil {
		t.Fatal(err)
	}
	if _, _ = claimLinks(second, env); opens() != second+" open %u" {
		t.Errorf("links are still opened by %s, which is gone", opens())
	}
	if where, err := claimLinks(first, env); where != "" || err != nil {
		t.Errorf("the second copy is still here, and the first one took the links back: %s (%v)", where, err)
	}
	if _, err := claimLinks(home+`/a"b`, env); err == nil {
		t.Error("a path that cannot be quoted was taken")
	}
}
