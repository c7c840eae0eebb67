package traffic

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestKeyLogIsPrivateSharedAndAppendedTo(t *testing.T) {
	path := filepath.Join(t.TempDir(), "keys.log")
	if err := os.WriteFile(path, []byte("old\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	var logs []*KeyLog
	for range 2 {
		k, err := OpenKeyLog(path, slog.Default())
		if err != nil {
			t.Fatal(err)
		}
		logs = append(logs, k)
	}
	for i, line := range []string{"a\n", "b\n", "c\n"} {
		_, _ = logs[i%2].Write([]byte(line))
	}
	if got, err := os.ReadFile(path); string(got) != "old\na\nb\nc\n" {
		t.Errorf("the file has %q: %v", got, err)
	}
	if info, err := os.Stat(path); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
		t.Errorf("the file is %v: %v", info, err)
	}
}

func TestKeyLogThatFailsLaterEndsNoConnection(t *testing.T) {
	dir := t.TempDir()
	var logged bytes.Buffer
	k, err := OpenKeyLog(filepath.Join(dir, "keys.log"), slog.New(slog.NewTextHandler(&logged, nil)))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if n, err := k.Write([]byte("secret\n")); n != 7 || err != nil || !strings.Contains(logged.String(), "a key is missing") || strings.Contains(logged.String(), "secret") {
		t.Errorf("wrote %d bytes with %v, and logged %q", n, err, &logged)
	}
}
