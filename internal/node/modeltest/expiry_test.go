package modeltest

import (
	"fmt"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
)

// checkLifetimes checks that no running device has erased a message, or plans to, before its timer can have run out.
// Each row of the table in spec/contents.md#timers begins when the message is written, or later.
func (w *world) checkLifetimes() error {
	for _, m := range w.messages {
		earliest := m.writtenAt.Add(timerS * time.Second).Truncate(time.Second)
		if !m.expires || m.deleted != nil || !time.Now().Before(earliest) {
			continue
		}
		for _, d := range w.devices() {
			if err := d.checkLastsUntil(m, earliest); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *device) checkLastsUntil(m *message, earliest time.Time) error {
	if !d.isRunning() || d.deletesHere || d.isRestored {
		return nil
	}
	all, _ := d.messages(d.world.chat) // it may not have the chat
	for _, v := range all {
		switch {
		case v.ID != m.id && d.world.modelOf(v) != m:
		case v.Deleted && !v.Discarded && m.sent.holds():
			return fmt.Errorf("S12: %s has erased %s, which has %v left", d.name, m.words[0], time.Until(earliest))
		case v.ExpiresAt != nil && v.ExpiresAt.Before(earliest):
			return fmt.Errorf("S12: on %s, %s expires %v early", d.name, m.words[0], earliest.Sub(*v.ExpiresAt))
		}
	}
	return nil
}

func TestATimerThatWasSetAloneErasesNothingEarly(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, _, _, ben, _ *device) {
		for _, d := range w.devices() {
			d.stop()
		}
		w.pass(time.Hour)
		ben.start()
		w.play(ben, "timer", "say")
		w.sync()
	})
}
