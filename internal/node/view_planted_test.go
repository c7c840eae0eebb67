package node_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// plantedViewBugs break one check of sparseChat.judge each. In a file, the code is replaced with one in which "bug" is the switch.
var plantedViewBugs = []struct{ check, file, code, with string }{
	{"listed", "../view/messages.go", "p.Messages = append(p.Messages, m.complete(c, v))", "if p.Messages = append(p.Messages, m.complete(c, v)); bug { p.Messages = append(p.Messages, v) }"},
	{"counted", "../view/unread.go", "isUnread(c, e, 0)", "!bug && isUnread(c, e, 0)"},
	{"notified", "../view/notify.go", "if m.Problem == nil {", "if m.Problem == nil && !bug {"},
	{"found", "../view/search.go", "range c.Outbox().Unsigned() {", "range c.Outbox().Unsigned() { if bug { break }"},
	{"sent", "../chat/outbox/sent.go", "IsSent(seq uint64) bool {", "IsSent(seq uint64) bool { if bug { return false }"},
	{"exported", "../feature/export/draft.go", "if part.To == 0 {", "if part.To == 0 && !bug {"},
}

// sourceWith returns the text of a file, which must contain code once.
func sourceWith(t *testing.T, file, code string) string {
	t.Helper()
	source, err := os.ReadFile(file)
	if err != nil || strings.Count(string(source), code) != 1 {
		t.Fatalf("%s must have %q once (%v)", file, code, err)
	}
	return string(source)
}

func TestTheBugsOfASparseChatCanBePlanted(t *testing.T) {
	for _, bug := range plantedViewBugs {
		sourceWith(t, bug.file, bug.code)
	}
}

// TestEachCheckOfASparseChatCatchesItsBug builds the tests once more, with the bugs laid over the source.
func TestEachCheckOfASparseChatCatchesItsBug(t *testing.T) {
	longtest.Only(t)
	dir, overlay := t.TempDir(), map[string]string{}
	write := func(name string, content []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for _, bug := range plantedViewBugs {
		planted := strings.Replace(sourceWith(t, bug.file, bug.code), bug.code, strings.ReplaceAll(bug.with, "bug", fmt.Sprintf(`(os.Getenv("DEMES_BUG") == %q)`, bug.check)), 1)
		overlay[bug.file] = write(bug.check+".go", []byte(strings.Replace(planted, "import (", "import (\n\"os\"", 1)))
	}
	list, _ := json.Marshal(map[string]any{"Replace": overlay})
	program := filepath.Join(dir, "tests.exe")
	if out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", write("overlay.json", list), "-o", program).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, bug := range plantedViewBugs {
		t.Run(bug.check, func(t *testing.T) {
			run := exec.CommandContext(t.Context(), program, "-test.failfast", "-test.run", "^TestWhatADeviceHolds")
			run.Env = append(os.Environ(), "DEMES_BUG="+bug.check)
			if out, err := run.CombinedOutput(); err == nil || !strings.Contains(string(out), ": "+bug.check+": ") {
				t.Errorf("the check has not failed (%v):\n%.2000s", err, out)
			}
		})
	}
}
