package test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
)

// nextRelease are the changes of a release to come, by file. It has newer rules and waits only seconds for a
// device that is away. It sends a text that begins with "sticker" as a content of a new kind.
var nextRelease = map[string][][2]string{
	"internal/wire/version.go": {{"\tRelease = ", "\tRelease = 1 + "}, {"\tRules = ", "\tRules = 1 + "}},
	"internal/chat/hosting/rules.go": {
		{"RulesMaxDelay = 30 * 24 * 3_600_000", "RulesMaxDelay = 3_000"},
		{"connectGracePeriod = 60_000", "connectGracePeriod = 3_000"},
	},
	"internal/wire/event.go": {
		{"\tsealed.Content = Marshal(content)\n", `	sealed.Content = Marshal(content)
	if bytes.HasPrefix([]byte(content.GetText()), []byte("sticker")) {
		sealed.Content = protowire.AppendString(protowire.AppendTag(nil, 900, protowire.BytesType), content.GetText())
	}
`},
		{"\tattachFileKeys(content, sealed)\n\treturn content, nil\n", `	if number, _, n := protowire.ConsumeTag(content.ProtoReflect().GetUnknown()); number == 900 {
		content.Text, _ = protowire.ConsumeString(content.ProtoReflect().GetUnknown()[n:])
		content.ProtoReflect().SetUnknown(nil)
	}
	attachFileKeys(content, sealed)
	return content, nil
`},
	},
}

// buildNextRelease builds today's source with these changes.
func buildNextRelease(t *testing.T) string {
	t.Helper()
	dir, replace := t.TempDir(), map[string]string{}
	for name, changes := range nextRelease {
		path, _ := filepath.Abs(filepath.Join("..", name))
		source, err := os.ReadFile(path)
		text := string(source)
		for _, change := range changes {
			if strings.Count(text, change[0]) != 1 {
				t.Fatalf("%s does not have %q once (%v): adapt nextRelease", name, change[0], err)
			}
			text = strings.Replace(text, change[0], change[1], 1)
		}
		replace[path] = filepath.Join(dir, filepath.Base(name))
		if err := os.WriteFile(replace[path], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": replace})
	if err := os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o600); err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(dir, "next.exe")
	if out, err := exec.Command("go", "build", "-overlay", filepath.Join(dir, "overlay.json"), "-o", program, "../cmd/demes").CombinedOutput(); err != nil {
		t.Fatalf("build the next release: %v\n%s", err, out)
	}
	return program
}

// TestTodaysProgramMeetsTheNextRelease leaves one member with today's program, while the others update.
func TestTodaysProgramMeetsTheNextRelease(t *testing.T) {
	long(t)
	next := buildNextRelease(t)
	g := live(t, 3)
	ann, bo, cy := g.Nodes[0], g.Nodes[1], g.Nodes[2]
	update(ann, next)
	update(bo, next)
	shown(g, cy, ann, demes.ReleaseNewer, false)

	ann.Send("sticker of a cat")
	g.UntilSettled(1)
	if kept, _, _, err := cy.Log(g.Chat); err != nil || kept[0].Problem == nil || kept[0].Problem.Code != demes.CodeNeedsUpdate {
		t.Fatalf("a content of a newer kind is shown as %+v (%v)", kept, err)
	}
	export := filepath.Join(t.TempDir(), "minutes.html")
	if out, err := exec.Command(next, "chat", "export", "--data", ann.Dir, export).CombinedOutput(); err != nil {
		t.Fatalf("export: %v\n%s", err, out)
	}
	if out, err := exec.Command(binary, "verify", export).CombinedOutput(); err == nil || !strings.Contains(string(out), "needs a newer version") {
		t.Errorf("verify of a newer export: %v\n%s", err, out)
	}

	update(cy, binary)
	shown(g, cy, bo, demes.ReleaseNewer, false)
	cy.Kill()
	renames := 0
	g.Until(group.WaitTimeout, "the next rules", func() error {
		renames++ // log time goes on only with entries
		ann.Must("PATCH", "/node", map[string]string{"name": fmt.Sprint("Ann ", renames)}, nil)
		for _, m := range ann.View().Members {
			if m.Incompatible {
				return nil
			}
		}
		return errors.New("they are not on")
	})
	bo.Send("by the next rules")
	g.UntilSettled(2)
	cy.Start()
	g.Until(group.WaitTimeout, "the old device to ask for an update", func() error {
		if cy.View().Problem == nil {
			return errors.New("it shows no problem")
		}
		return nil
	})
	shown(g, cy, ann, demes.ReleaseNewer, true)
	shown(g, cy, bo, demes.ReleaseNewer, true)
	if view := cy.View(); view.Problem.Title != "Update DeMes to go on in this chat" || view.Position != 1 {
		t.Errorf("the old device is at message %d, and says %+v", view.Position, view.Problem)
	}

	update(cy, next)
	cy.Send("updated")
	g.UntilSettled(3)
	wantOnce(t, g.UntilEqual(), "sticker of a cat", "by the next rules", "updated")
}
