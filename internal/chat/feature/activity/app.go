package activity

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of the updates of one mini app. To go on, somebody sends the app again.
const (
	MaxUpdates     = 2000
	MaxUpdateBytes = 4 << 20 // of their payloads
)

// App is the state of a mini app as far as the chat knows it. What the updates mean, only the
// app knows.
type App struct {
	Name     string
	Document string // the name of what people edit in it
	Summary  string // how things stand
	Updates  int
	Bytes    int
}

// BeginApp returns the state before the first update; nil if the activity is no mini app.
func BeginApp(a *wire.Activity) *App {
	if a.GetApp() == nil {
		return nil
	}
	return &App{Name: a.GetApp().GetName()}
}

// Full reports whether the app has reached a limit and accepts no further update.
func (a *App) Full() bool {
	return a.Updates >= MaxUpdates || a.Bytes > MaxUpdateBytes
}

// Apply applies an update, and reports whether it was accepted. Updates are applied in the settled order, so every
// device accepts the same ones.
func (a *App) Apply(u *wire.AppUpdate) bool {
	if u == nil || a.Full() {
		return false
	}
	a.Updates++
	a.Bytes += len(u.GetPayload())
	if u.GetDocument() != "" {
		a.Document = u.GetDocument()
	}
	if u.GetSummary() != "" {
		a.Summary = u.GetSummary()
	}
	return true
}

// Address returns a person's pseudonym in one mini app. Members can compute it. The app cannot derive the person's
// identity from it, because it never learns its chat's id.
func Address(chat demes.ChatID, app demes.EventID, person demes.AccountID) demes.AccountID {
	of := slices.Concat([]byte("demes app address"), chat[:], app.Device[:], person[:])
	return sha256.Sum256(binary.BigEndian.AppendUint64(of, app.Seq))
}

// Parts reassembles large updates. Each device sends one at a time, so it buffers at most one per device. The zero
// value is ready.
type Parts struct {
	begun map[demes.DeviceID]begun
}

type begun struct {
	events  []demes.EventID
	payload []byte
}

// Add processes the next action in the settled order. If the action is or completes an update, it returns the
// update and the events that carry it. Parts that are out of order are ignored.
func (p *Parts) Add(event demes.EventID, a *wire.Action) (*wire.AppUpdate, []demes.EventID) {
	part, before := a.GetAppPart(), p.begun[event.Device]
	if part == nil {
		return a.GetAppUpdate(), []demes.EventID{event}
	}
	delete(p.begun, event.Device)
	if part.GetIndex() == 0 {
		before = begun{}
	}
	if int64(part.GetIndex()) != int64(len(before.events)) {
		return nil, nil
	}
	now := begun{append(before.events, event), append(before.payload, part.GetPayload()...)}
	if part.GetRest() == nil {
		if p.begun == nil {
			p.begun = map[demes.DeviceID]begun{}
		}
		p.begun[event.Device] = now
		return nil, nil
	}
	if whole := wire.WithPayload(part.GetRest(), now.payload); wire.CheckAppUpdate(whole) == nil {
		return whole, now.events
	}
	return nil, nil
}
