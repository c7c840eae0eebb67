package waking

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

type oneBrowser struct {
	id      demes.DeviceID
	wroteAt int64
	held    uint64
}

func (b *oneBrowser) Subscribers() map[demes.DeviceID]Subscriber {
	return map[demes.DeviceID]Subscriber{b.id: {WroteAt: b.wroteAt}}
}

func (b *oneBrowser) HasAcknowledged(_ demes.DeviceID, id demes.EventID) bool {
	return id.Seq <= b.held
}

func TestABrowserIsWokenUnlessItAnswersOrWasJustWoken(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d := sessiontest.As(s, s.A[0])
	browser := &oneBrowser{id: s.A[1].ID, wroteAt: d.Now().Wall}
	w := NewSchedule(d.Facts, d.Roster, browser, &Stored{}, func() {})
	w.SetWakes(true)
	message := s.ContentEvent(s.A[0], demes.KindMessage, &wire.MessageContent{Text: "Hello"})
	writeNext := func() {
		message = s.ContentEvent(s.A[0], demes.KindMessage, &wire.MessageContent{Text: "Again"})
	}
	wantPushes := func(when string, wait int64, want int) {
		t.Helper()
		w.Add([]*wire.Event{wire.PutEvent(message)})
		d.Wait(wait)
		w.Review()
		wakes := w.DrainWakes()
		if len(wakes) != want {
			t.Errorf("%s: %d pushes, want %d", when, len(wakes), want)
		}
		for _, wake := range wakes {
			w.Finished(wake, Result{IsAccepted: true})
		}
	}
	wantPushes("while it may answer", wakeDelay-1, 0)
	wantPushes("after that", 1, 1)
	wantPushes("for a repost", Interval, 0)
	writeNext()
	wantPushes("for the next message", wakeDelay, 1)
	writeNext()
	wantPushes("soon after a push", wakeDelay, 0)
	w.HandleLetter(browser.id, nil)
	writeNext()
	wantPushes("after its next letter", wakeDelay, 1)
	writeNext()
	browser.held = message.ID.Seq
	wantPushes("when it has the message", Interval, 0)
}

func TestAnInstalledDeviceCannotSubscribe(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d := sessiontest.As(s, s.A[0])
	if kept := NewSchedule(d.Facts, d.Roster, &oneBrowser{}, &Stored{}, func() {}).HandleLetter(s.A[1].ID, &wire.LetterBody{Subscription: []byte{1}}); kept != nil {
		t.Errorf("its subscription is kept: %v", kept)
	}
}
