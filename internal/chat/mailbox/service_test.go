package mailbox

import (
	"encoding/json"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAServiceEndsWithItsBudgetUntilTheNextRequest(t *testing.T) {
	var s service
	s.begin(day, 1)
	s.charge(serviceBudget - 1)
	if !s.isActive(2 * day) {
		t.Error("it ends within its budget")
	}
	s.charge(1)
	if s.isActive(2 * day) {
		t.Error("it outlasts its budget")
	}
	s.begin(3*day, 1)
	if !s.isActive(4 * day) {
		t.Error("a new request is not served")
	}
}

func TestWhatTheLastReleaseHasPostedStaysMailed(t *testing.T) {
	log := sessiontest.Chat(t, 2)
	m := mailboxOf(sessiontest.As(log, log.A[1]))
	self := m.facts.Self()
	stored := `{"Order":7,"Settled":8,"Reposted":1000,"Posted":{"` + self.String() + `":{"First":2,"Last":5}}}`
	if err := json.Unmarshal([]byte(stored), m.state()); err != nil {
		t.Fatal(err)
	}
	m.restoreLegacy([]byte(stored))
	if m.backlog.mailedSpan() != (span{2, 5}) || m.backlog.stored.cursor != (cursor{7, 8}) {
		t.Errorf("events %v are mailed, and the cursor is %v", m.backlog.mailedSpan(), m.backlog.stored.cursor)
	}
	inv := m.backlog.stored.Inventory
	if want := int64(1000 + letterTTL); inv.Event(demes.EventID{Device: self, Seq: 3}).Until != want || inv.Order.Find(7).Until != want {
		t.Errorf("the inventory is %+v, want copies until %d", inv, want)
	}
}

func TestARepeatedWelcomeRestartsNoBudget(t *testing.T) {
	log := sessiontest.Chat(t, 2)
	m, guest := mailboxOf(sessiontest.As(log, log.A[0])), log.A[1].ID
	m.storedJoinBoxes.Requests = []joinbox.Request{{Device: guest, Since: day}}
	for i, want := range []bool{true, true, false} {
		m.answers.queueGuestAsk(guest, &wire.EnclosureAsk{}, serviceBudget/2)
		if got := m.readers.recipient(guest).Service.isActive(2 * day); got != want {
			t.Errorf("after %d repetitions of half the budget, the guest is served: %t", i, got)
		}
	}
}
