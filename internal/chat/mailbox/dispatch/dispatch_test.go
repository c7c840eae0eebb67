package dispatch

import (
	"fmt"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

func queueOf(d *sessiontest.Device) *Queue {
	return NewQueue(d.Facts, d.Roster, &inventory.Table{}, Owner{Persist: func() {}, Reschedule: func() {}, IsCutOff: func(demes.DeviceID) bool { return false }})
}

func post(q *Queue) (sealed [][]byte) {
	records := q.Seal(1<<20, func(_ demes.DeviceID, one []byte) { sealed = append(sealed, one) })
	q.Posted(records, q.now()+session.LetterTTL)
	return sealed
}

func TestOnlyItsRecipientOpensADispatchAndOnlyFromItsSender(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	q := queueOf(sessiontest.As(s, s.A[0]))
	q.Send(Dispatch{To: s.A[1].ID, Frame: &wire.Frame{}, TTL: 1000})
	sealed := post(q)[0]
	for _, c := range []struct{ reader, sender, want int }{{1, 0, 1}, {2, 0, 0}, {1, 2, 0}} {
		reader := queueOf(sessiontest.As(s, s.A[c.reader]))
		reader.Open(s.Groups[s.A[c.reader].ID], s.A[c.sender].ID, [][]byte{sealed})
		if got := len(reader.DrainReceived()); got != c.want {
			t.Errorf("%+v: got %d frames", c, got)
		}
	}
}

func TestAnExpiredDispatchIsRenewedOnlyOnRequestAndIfItLasts(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d, to := sessiontest.As(s, s.A[0]), s.A[1].ID
	q := queueOf(d)
	q.Send(Dispatch{To: to, Topic: "fleeting", TTL: minLastingTTL - 1})
	q.Send(Dispatch{To: to, Topic: "lasting", TTL: minLastingTTL})
	post(q)
	d.Wait(2 * minLastingTTL)
	q.owed.MarkLost()
	if got := len(post(q)); got != 0 {
		t.Errorf("%d expired dispatches are repeated", got)
	}
	q.Renew(to)
	post(q)
	if q.IsPosted(to, "fleeting") || !q.IsPosted(to, "lasting") {
		t.Errorf("after a request, the records are %v", q.owed.Rows)
	}
}

func TestDispatchesBeyondALetterGoIntoTheNext(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	q := queueOf(sessiontest.As(s, s.A[0]))
	for i := range maxDispatchesPerLetter + 1 {
		q.Send(Dispatch{To: s.A[1].ID, Topic: fmt.Sprint(i), TTL: 1000})
	}
	for _, want := range []int{maxDispatchesPerLetter, 1, 0} {
		if got := len(post(q)); got != want {
			t.Errorf("a letter has %d dispatches, want %d", got, want)
		}
	}
}
