package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestInMemoryLeavesNoTrace(t *testing.T) {
	longtest.OrRace(t)
	if _, err := (client.Profile{Name: "test", Env: os.Getenv}).MemoryFolder(); err != nil {
		t.Skip("there are no folders in memory here:", err)
	}
	h := newHome(t)
	name := "test-" + filepath.Base(filepath.Dir(h.dir))
	node := h.start("--profile", name, "--port", "0", "--in-memory", "--name", "Ann")
	for _, args := range [][]string{{"new", "Ducks"}, {"send", "quack"}} {
		if _, errs, code := h.said(append(args, "--profile", name)...); code != exitOK {
			t.Fatalf("%v: %s", args, errs)
		}
	}
	if _, errs, code := h.said("node", "stop", "--profile", name); code != exitOK {
		t.Errorf("stop: %s", errs)
	}
	_ = node.Wait()
	_ = filepath.WalkDir(h.dir, func(path string, entry fs.DirEntry, _ error) error {
		if entry != nil && !entry.IsDir() {
			t.Errorf("%s is on the disk", path)
		}
		return nil
	})
	if dir, err := (client.Profile{Name: name, Env: os.Getenv}).MemoryFolder(); err != nil || !strings.Contains(dir, name) {
		t.Errorf("folder %q, %v", dir, err)
	} else if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("%s is still in memory: %v", dir, err)
	}
}
