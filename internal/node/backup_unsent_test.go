package node_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestABackupHasWhatWasWrittenWhileNobodyWasOnline(t *testing.T) {
	longtest.OrRace(t)
	for _, sent := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := nodetest.ForTest(t)
			ann, bo, cy := w.Add("Ann"), w.Add("Bo"), w.Add("Cy")
			chat := w.Group("Ducks", ann, bo, cy)
			w.Settle(chat, ann.Say(chat, "before"), ann, bo, cy)
			ann.Stop()
			w.Close()
			ann.Start()
			must(t, ann.EditMessage(t.Context(), chat, ann.Say(chat, "otes"), "oats"))
			file := saveBackup(t, ann)
			if !sent {
				ann.Kill()
			}

			later := restoreBackup(t, w, "Ann's next", file)
			has := func(when string, state demes.MessageState) {
				t.Helper()
				messages, _, err := later.Messages(t.Context(), chat, 0, 0, 10)
				must(t, err)
				if len(messages) < 2 || messages[1].Text != "oats" || messages[1].State != state || countHits(t, later, "oats") != 1 {
					t.Fatalf("%s (sent: %v), the new device has %+v", when, sent, messages)
				}
			}
			has("after the restore", demes.StateFailed)
			bo.Start()
			cy.Start()
			w.Until("the new device is in", func() bool { return later.View(chat).Problem == nil })
			w.Settle(chat, later.Say(chat, "after"), later, bo, cy)
			time.Sleep(time.Minute)
			has("in the chat again", map[bool]demes.MessageState{false: demes.StateFailed, true: demes.StateSettled}[sent])
			atBo := slices.ContainsFunc(readableLines(t, bo, chat), func(line string) bool { return strings.Contains(line, "oats") })
			if n := len(readableLines(t, later, chat)); n != 3 || atBo != sent {
				t.Errorf("sent: %v, but the new device has %d messages, and Bo has it: %v", sent, n, atBo)
			}
		})
	}
}

func TestABackupHasTheFirstEventOfADeviceBeforeItIsSigned(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo, cy := w.Add("Ann"), w.Add("Bo"), w.Add("Cy")
		chat := w.Group("Ducks", ann, bo, cy)
		w.Close()
		bo.Start()
		if first := bo.Say(chat, "oats"); first.Seq != 1 {
			t.Fatalf("it has the number %d", first.Seq)
		}
		later := restoreBackup(t, w, "Bo's next", saveBackup(t, bo))
		bo.Kill()
		ann.Start()
		cy.Start()
		w.Until("the new device is in", func() bool { return later.View(chat).Problem == nil })
		w.Settle(chat, later.Say(chat, "after"), later, ann)
		if countHits(t, later, "oats") != 1 || len(readableLines(t, ann, chat)) != 1 {
			t.Errorf("the new device has %q, and Ann %q", readableLines(t, later, chat), readableLines(t, ann, chat))
		}
	})
}
