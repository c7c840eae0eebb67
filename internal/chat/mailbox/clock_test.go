package mailbox

import (
	"testing"

	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

// loneMailbox returns a mailbox with a box of this week, and a function that lets it run for some ms.
func loneMailbox(t *testing.T) (*Mailbox, func(ms int64)) {
	log := sessiontest.Chat(t, 2)
	s := sessiontest.As(log, log.A[1])
	s.Wait(100 * wire.WeekMs)
	m := mailboxOf(s)
	m.boxes.stored.Boxes = []*box{{Secret: make([]byte, 32), Week: weekOf(m.wall())}}
	m.reviewClock()
	return m, s.Wait
}

func TestSecretsAreDeletedOnceTheTimeIsConfirmed(t *testing.T) {
	for name, c := range map[string]struct {
		confirm      func(*Mailbox)
		weeksDeleted uint32
	}{
		"by nothing":               {func(*Mailbox) {}, 0},
		"by a relay":               {func(m *Mailbox) { m.SetRelayTime(m.wall()) }, 8},
		"by a relay that is ahead": {func(m *Mailbox) { m.SetRelayTime(m.wall() + 400*day) }, 8},
		"in part":                  {func(m *Mailbox) { m.SetRelayTime(m.wall() - 5*wire.WeekMs) }, 3},
		"by running":               {func(m *Mailbox) { m.clock.reviewedAt = m.now() - 10*wire.WeekMs }, 8},
	} {
		m, pass := loneMailbox(t)
		b := m.boxes.newest()
		first := b.Week
		pass(10 * wire.WeekMs)
		*m.clock = clock{} // a restart
		c.confirm(m)
		m.reviewClock()
		m.boxes.deleteExpired(m.boxes.confirmedTime(), m.readers.hasReadersBefore)
		if b.Week-first != c.weeksDeleted {
			t.Errorf("confirmed %s: the secrets of %d weeks are deleted, want %d", name, b.Week-first, c.weeksDeleted)
		}
	}
}
