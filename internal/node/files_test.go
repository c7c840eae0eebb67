package node_test

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// TestAFileDisappearsWithItsMessage from the disks of all members.
func TestAFileDisappearsWithItsMessage(t *testing.T) {
	longtest.Only(t)
	w := newWorld(t)
	w.files = true
	id, all := w.group("Ann", "Bo")
	ann, ctx := all[0], context.Background()
	seconds := int64(3)
	if err := ann.SetSettings(ctx, id, demes.SettingsChange{DisappearAfterS: &seconds}); err != nil {
		t.Fatal(err)
	}
	w.until("both have the rule", func() bool {
		return ann.chat(id).Settings.DisappearAfterS == seconds && all[1].chat(id).Settings.DisappearAfterS == seconds
	})
	if _, err := ann.SendFile(ctx, id, demes.NewFile{Name: "duck.txt", Type: "text/plain"}, -1, strings.NewReader("quack"), ""); err != nil {
		t.Fatal(err)
	}
	kept := func(p *party) int {
		entries, err := os.ReadDir(p.folder)
		if err != nil {
			t.Fatal(err)
		}
		return len(entries)
	}
	if kept(ann) != 1 {
		t.Fatal("the file is not on the disk of its sender")
	}
	w.settled(id, 1, all...)
	w.until("Bo has the file, or its time is over already", func() bool { return kept(all[1]) == 1 || kept(ann) == 0 })
	w.until("nobody has the file", func() bool { return kept(ann)+kept(all[1]) == 0 })
}
