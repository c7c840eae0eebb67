package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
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
	h.wants(exitOK, "Only you have it", "", "chat", "import", recipe)
	h.wants(exitOK, "none yet", "", "account", "backup")
	h.wants(exitError, "too short", "x\n", "account", "backup", "save", file, "-")
	h.wants(exitOK, "1 chat, 2 messages, 2 files", "of the file\n", "account", "backup", "save", file, "-")
	h.wants(exitError, "already", "of the file\n", "account", "backup", "save", file, "-")
	h.wants(exitUsage, "neither daily nor weekly", "of the file\n", "account", "backup", "schedule", "hourly", folder, "-")
	h.wants(exitOK, folder, "of the file\n", "account", "backup", "schedule", "weekly", folder, "-")
	h.wants(exitOK, "weekly into "+folder+", keeping 3", "", "account", "backup")
	h.wants(exitOK, "2 messages", "", "account", "backup", "now")
	h.wants(exitOK, "", "", "account", "backup", "off")
	h.wants(exitError, "no schedule", "", "account", "backup", "now")
	p.stop(h)

	whole, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(cut, whole[:len(whole)-1], 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	h.wants(exitError, "--profile NAME", "of the file\n", "account", "import", file, "-")
	h.wants(exitError, "passphrase is wrong", "another\n", "account", "import", file, "--profile", "new", "-")
	h.wants(exitError, "damaged", "of the file\n", "account", "import", cut, "--profile", "new", "-")
	if _, err := os.Stat(filepath.Join(h.dir, "data", "demes", "new")); !os.IsNotExist(err) {
		t.Errorf("a bad backup made a profile: %v", err)
	}
	h.wants(exitOK, "demes node passphrase set", "of the file\n", "account", "import", file, "--profile", "told", "-")
	h.wants(exitOK, "demes run --profile new", "of the file\n", "account", "import", file, "--profile", "new", "-")
	h.wants(exitError, "--profile NAME", "of the file\n", "account", "import", file, "--profile", "new", "-")
	p = h.start("--port", "0", "--profile", "new")
	h.wants(exitOK, "restored from a backup", "", "chats", "--profile", "new")
	h.wants(exitOK, "mallard", "", "search", "mallard", "--profile", "new")
	h.wants(exitOK, "recipe.txt", "", "file", "list", "--profile", "new")
	h.wants(exitOK, "Mum: bread", "", "chat", "imports", "show", "--profile", "new")
	p.stop(h, "--profile", "new")
}

func TestARestoredProfileIsLockedIfTheOldOneWas(t *testing.T) {
	longtest.Only(t)
	h := newHome(t)
	p := h.start("--port", "0", "--name", "Ann")
	file, profiles := filepath.Join(h.dir, "all.demes-backup"), filepath.Join(h.dir, "data", "demes")
	const both = "of the profile\nof the file\n"
	h.wants(exitOK, "", "", "new", "Ducks")
	h.wants(exitOK, "is set", "of the profile\n", "node", "passphrase", "set", "-")
	h.wants(exitError, "own folder", both, "account", "backup", "save", filepath.Join(profiles, "default", "backup"), "-")
	h.wants(exitOK, "1 chat", both, "account", "backup", "save", file, "-")
	p.stop(h)

	h.wants(exitOK, "is locked with the passphrase of the file", "of the file\n", "account", "import", file, "--profile", "shell", "-")

	p = h.start("--port", "0", "--profile", "page")
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	running, err := client.Find(filepath.Join(profiles, "page"))
	if err == nil {
		err = running.Call(t.Context(), "POST", "/account/restore", map[string]any{"file": content, "passphrase": "of the file"}, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	h.wants(exitOK, "Ducks", "", "chats", "--profile", "page")
	p.stop(h, "--profile", "page")

	for _, profile := range []string{"shell", "page"} {
		if _, err := os.Stat(filepath.Join(profiles, profile, "key")); !os.IsNotExist(err) {
			t.Errorf("%s: the key file is still there: %v", profile, err)
		}
		p = h.start("--port", "0", "--profile", profile)
		h.wants(exitError, "locked", "", "chats", "--profile", profile)
		h.wants(exitOK, "unlocked", "of the file\n", "node", "unlock", "--profile", profile, "-")
		h.wants(exitOK, "Ducks", "", "chats", "--profile", profile)
		p.stop(h, "--profile", profile)
	}
}

func TestStatusAndDoctorTellOfAFailedBackup(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		folder := filepath.Join(t.TempDir(), "backups")
		told := func(want bool) {
			t.Helper()
			for _, args := range [][]string{{"status"}, {"status", "--json"}, {"node", "doctor"}} {
				if got := s.run(args...); strings.Contains(got, "Your last backup failed") != want {
					t.Errorf("failed: %v, but %v says:\n%s", want, args, got)
				}
			}
		}
		s.tell("of the file\n", "account", "backup", "schedule", "daily", folder, "-")
		told(false)
		s.must(os.RemoveAll(folder))
		s.run("account", "backup", "now")
		told(true)
		s.must(os.Mkdir(folder, 0o700))
		s.run("account", "backup", "now")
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
		if got := s.tell("of the file\n", "account", "backup", "save", blocked, "-"); !strings.Contains(got, "cannot be written") {
			t.Fatalf("the scene needs a failure:\n%s", got)
		}
		if got := s.run("account", "backup"); !strings.Contains(got, "none yet") {
			t.Errorf("after a failure:\n%s", got)
		}
		s.tell("of the file\n", "account", "backup", "save", filepath.Join(folder, "free"), "-")
		if got := s.run("account"); !strings.Contains(got, "saved with your messages") {
			t.Errorf("after a success:\n%s", got)
		}
	}, blockFile)
}
