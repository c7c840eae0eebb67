package parts

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
)

func TestAFileServiceEndsWithItsBudgetAndOnlyANewRequestRestartsIt(t *testing.T) {
	m, id, asker := &Planner{stored: storedFiles{Files: map[string]*fileRecord{}}}, demes.Hash{1}, demes.DeviceID{1}
	request := func(at timing.Wall) func() {
		return func() { m.beginService(id, asker, fileRequest{At: at, Parts: 1}) }
	}
	postHalf := func() { m.chargeServices(m.edit(id), 0, session.ServiceBudget/2) }
	for _, step := range []struct {
		name string
		do   func()
		want bool
	}{
		{"a request", request(1), true},
		{"half the budget", postHalf, true},
		{"the whole budget", postHalf, false},
		{"a replay", request(1), false},
		{"a new request", request(3), true},
		{"an older receipt", func() { m.get(id).endService(asker, 2) }, true},
		{"a receipt", func() { m.get(id).endService(asker, 4) }, false},
		{"another replay", request(3), false},
	} {
		step.do()
		if got := m.awaitsPart(m.get(id), asker, 0); got != step.want {
			t.Fatalf("after %s, the device is served: %t", step.name, got)
		}
	}
}

func TestFilesThatWerePostedWithADateAheadArePostedAgain(t *testing.T) {
	for ahead, isKept := range map[timing.Wall]bool{hour: true, 31 * day: false} {
		m, id := &Planner{stored: storedFiles{Files: map[string]*fileRecord{}}}, demes.Hash{1}
		number := m.wall + ahead
		m.stored.Last, m.lastOwn = number, number
		m.edit(id).editPart(0).Posted, m.edit(id).Confirmed = number, number
		m.discardFuture()
		for _, kept := range []timing.Wall{m.stored.Last, m.get(id).lastPrompt(), m.get(id).Confirmed} {
			if (kept == number) != isKept {
				t.Errorf("%d ms ahead: a number is %d, and was %d", ahead, kept, number)
			}
		}
	}
}
