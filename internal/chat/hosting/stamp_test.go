package hosting_test

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

// A message that is ordered after the setting gets its timer, although it names none.
func TestAPendingTimerEndsTheHoldForAGuest(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d, h := host(s)
	hold := max(d.Facts.Now().Wall, d.Facts.State().LogMs)
	d.Status.SetMail(session.Mail{HoldMs: hold})
	d.Wait(3_600_000)
	if got := h.Sequencer().Stamp(); got != hold {
		t.Fatalf("without a timer the stamp is %d, want %d", got, hold)
	}
	d.Hold(s.Write(s.A[0], s.Draft(s.A[0], demes.KindSettings, wire.Marshal(&wire.Settings{DisappearAfterMs: 60_000}))))
	if age := d.Facts.Now().Wall - h.Sequencer().Stamp(); age != 0 {
		t.Errorf("a timer of a minute would begin %d ms ago", age)
	}
}
