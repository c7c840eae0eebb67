package hosting_test

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAStampThatIsHeldForAGuestStartsNoTimer(t *testing.T) {
	const hour, week = 3_600_000, wire.WeekMs
	timer := wire.Marshal(&wire.Settings{DisappearAfterMs: week})
	for name, c := range map[string]struct {
		settledTimer, pendingTimer bool
		message                    *wire.MessageContent
		waitMs                     int64
		isHeld                     bool
	}{
		"a message without a timer":      {message: &wire.MessageContent{}, waitMs: hour, isHeld: true},
		"a timer without a message":      {settledTimer: true, waitMs: 2 * week, isHeld: true},
		"a message that names a timer":   {message: &wire.MessageContent{DisappearAfterMs: new(int64(week))}, waitMs: hour},
		"a message under a timer":        {settledTimer: true, message: &wire.MessageContent{}, waitMs: hour},
		"a message behind a pending one": {pendingTimer: true, message: &wire.MessageContent{}, waitMs: hour},
		"more than three weeks":          {waitMs: wire.InviteBoxMs + hour},
	} {
		t.Run(name, func(t *testing.T) {
			s := sessiontest.Chat(t, 2)
			if c.settledTimer {
				s.ApplyEvent(s.A[0], demes.KindSettings, timer, "")
			}
			d, h := host(s)
			hold := max(d.Facts.Now().Wall, d.Facts.State().LogMs)
			d.Status.SetMail(session.Mail{HoldMs: hold})
			d.Wait(c.waitMs)
			if c.pendingTimer {
				d.Hold(s.Write(s.A[0], s.Draft(s.A[0], demes.KindSettings, timer)))
			}
			if c.message != nil {
				e := s.ContentEvent(s.A[1], demes.KindMessage, c.message)
				e.Plain, _ = wire.PutContent([16]byte{1}, c.message)
				d.Hold(e)
			}
			want := d.Facts.Now().Wall
			if c.isHeld {
				want = hold
			}
			if got := h.Sequencer().Stamp(); got != want {
				t.Errorf("the stamp is %d ms after the hold, want %d", got-hold, want-hold)
			}
		})
	}
}
