package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
)

func TestMessagesAndFilesComeBackFromABackup(t *testing.T) {
	longtest.Only(t)
	h := newHome(t)
	p := h.start("--port", "0", "--name", "Ann")
	file, cut, folder, recipe := filepath.Join(h.dir, "all.demes-backup"), filepath.Join(h.dir, "cut"), filepath.Join(h.dir, "backups"), filepath.Join(h.dir, "recipe.txt")
	if err := os.WriteFile(recipe, []byte("14/03/2021, 09:00 - Mum: bread"), 0o600); err != nil {
		t.Fatal(err)
	}
	h.wants(exitOK, "", "", "new", "Ducks")
	h.wants(exitOK, "", "", "send", "mallard")
	h.wants(exitOK, "", "", "send", "--file", recipe)
	h.wants(exitOK, "Only this device has it", "", "chat", "import", recipe)
	h.wants(exitOK, "none yet", "", "backup")
	h.wants(exitError, "too short", "x\n", "backup", "save", file, "-")
	h.wants(exitOK, "1 chat, 2 messages, 2 files", "of the file\n", "backup", "save", file, "-")
	h.wants(exitError, "already", "of the file\n", "backup", "save", file, "-")
	h.wants(exitUsage, "neither daily nor weekly", "of the file\n", "backup", "schedule", "hourly", folder, "-")
	h.wants(exitOK, folder, "of the file\n", "backup", "schedule", "weekly", folder, "-")
	h.wants(exitOK, "weekly into "+folder+", keeping 3", "", "backup")
	h.wants(exitOK, "2 messages", "", "backup", "now")
	h.wants(exitOK, "", "", "backup", "off")
	h.wants(exitError, "no schedule", "", "backup", "now")
	p.stop(h)

	whole, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(cut, whole[:len(whole)-1], 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	h.wants(exitError, "--profile NAME", "of the file\n", "import", file, "-")
	h.wants(exitError, "passphrase is wrong", "another\n", "import", file, "--profile", "new", "-")
	h.wants(exitError, "damaged", "of the file\n", "import", cut, "--profile", "new", "-")
	if _, err := os.Stat(filepath.Join(h.dir, "data", "demes", "new")); !os.IsNotExist(err) {
		t.Errorf("a bad backup made a profile: %v", err)
	}
	h.wants(exitOK, "demes node passphrase set", "of the file\n", "import", file, "--profile", "told", "-")
	h.wants(exitOK, "demes run --profile new", "of the file\n", "import", file, "--profile", "new", "-")
	h.wants(exitError, "--profile NAME", "of the file\n", "import", file, "--profile", "new", "-")
	p = h.start("--port", "0", "--profile", "new")
	h.wants(exitOK, "restored from a backup", "", "chats", "--profile", "new")
	h.wants(exitOK, "mallard", "", "search", "mallard", "--profile", "new")
	h.wants(exitOK, "recipe.txt", "", "files", "--profile", "new")
	h.wants(exitOK, "Mum: bread", "", "chat", "imports", "show", "--profile", "new")
	p.stop(h, "--profile", "new")
}

func TestStatusAndDoctorTellOfAFailedBackup(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		folder := filepath.Join(t.TempDir(), "backups")
		told := func(want bool) {
			t.Helper()
			for _, args := range [][]string{{"status"}, {"status", "--json"}, {"doctor"}} {
				if got := s.run(args...); strings.Contains(got, "Your last backup failed") != want {
					t.Errorf("failed: %v, but %v says:\n%s", want, args, got)
				}
			}
		}
		s.tell("of the file\n", "backup", "schedule", "daily", folder, "-")
		told(false)
		s.must(os.RemoveAll(folder))
		s.run("backup", "now")
		told(true)
		s.must(os.Mkdir(folder, 0o700))
		s.run("backup", "now")
		told(false)
	})
}

func TestABackupCountsOnlyWhenItsFileIsSaved(t *testing.T) {
	folder := t.TempDir()
	blocked := filepath.Join(folder, "blocked")
	// While the node makes the backup, a folder takes the file's name. So the last step of saving fails.
	blockFile := func(c *node.Config) {
		clock := node.Clock(0)
		c.Now = func() demes.Now {
			if begun, _ := filepath.Glob(blocked + "?*"); len(begun) > 0 {
				_ = os.Mkdir(blocked, 0o700) // it may be there already
			}
			return clock()
		}
	}
	inScene(t, func(t *testing.T, s *scene) {
		if got := s.tell("of the file\n", "backup", "save", blocked, "-"); !strings.Contains(got, "cannot be written") {
			t.Fatalf("the scene needs a failure:\n%s", got)
		}
		if got := s.run("backup"); !strings.Contains(got, "none yet") {
			t.Errorf("after a failure:\n%s", got)
		}
		s.tell("of the file\n", "backup", "save", filepath.Join(folder, "free"), "-")
		if got := s.run("account"); !strings.Contains(got, "saved with your messages") {
			t.Errorf("after a success:\n%s", got)
		}
	}, blockFile)
}
