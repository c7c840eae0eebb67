package chat

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

func (r *room) sendsApp(by *guest) demes.EventID {
	r.t.Helper()
	file := &wire.File{Id: make([]byte, 32), Key: make([]byte, 32), Size: 1, Name: "a.xdc", Type: "application/webxdc+zip"}
	id, err := by.chat.At(r.clock()).outbox.SendFiles([]*wire.File{file}, "App", "", nil, "")
	r.done(by, err)
	return id
}

func (r *room) updatesApp(by *guest, app demes.EventID, u *wire.AppUpdate) {
	r.t.Helper()
	r.done(by, by.chat.At(r.clock()).Features().Apps.Update(app, u))
}

func TestALargeUpdateArrivesWhole(t *testing.T) {
	r := newRoomIn(t, mls.X25519, 2)
	ann, bo := r.guests[0], r.guests[1]
	app := r.sendsApp(ann)
	large := &wire.AppUpdate{Payload: `"` + strings.Repeat("€", 42_666) + `"`, Info: "a drawing", Summary: "1"}
	r.updatesApp(ann, app, large)
	told, _ := bo.chat.Features().Apps.Updates(bo.entry(app), 0)
	if shown := bo.shows(app).App; len(told.Updates) != 1 || string(told.Updates[0].Payload) != large.Payload || shown.Serial != told.Last || shown.Notes[0].Text != "a drawing" || shown.Summary != "1" {
		t.Errorf("Bo's app is told %d updates, and his chat shows %+v", len(told.Updates), shown)
	}
}

func TestAPersonHasAnotherAddressInEachAppAndKeepsAnOldOne(t *testing.T) {
	r := newRoomIn(t, mls.X25519, 2)
	ann, bo := r.guests[0], r.guests[1]
	account := ann.chat.facts.State().AccountOf(ann.ID)
	old, one, other := r.sendsApp(bo), r.sendsApp(bo), r.sendsApp(bo)
	r.updatesApp(ann, old, &wire.AppUpdate{Payload: "1"}) // of release 2
	addresses := map[demes.AccountID]demes.EventID{}
	for _, app := range []demes.EventID{old, one, other} {
		own := ann.chat.Features().Apps.Address(app, account)
		r.updatesApp(ann, app, &wire.AppUpdate{Payload: "2", AppAddress: true})
		told, _ := bo.chat.Features().Apps.Updates(bo.entry(app), 0)
		if seen := told.Updates[len(told.Updates)-1].Address; seen != own.String() {
			t.Errorf("Ann's address is %s for her, and %s for Bo", own, seen)
		}
		addresses[own] = app
	}
	if len(addresses) != 3 || addresses[account] != old {
		t.Errorf("the account %s has the addresses %v", account, addresses)
	}
}

func TestAnAppInMemoryHasTheSameUpdatesAsOneFromTheDisk(t *testing.T) {
	r := newRoomIn(t, mls.X25519, 2)
	ann, bo := r.guests[0], r.guests[1]
	app := r.sendsApp(ann)
	r.updatesApp(bo, app, &wire.AppUpdate{Payload: "1"})
	count := func() int {
		told, _ := ann.chat.Features().Apps.Updates(ann.entry(app), 0)
		return len(told.Updates)
	}
	count()
	update := feature.Act(app, &wire.Action{Cert: bo.chat.facts.Config().Cert, Kind: &wire.Action_AppUpdate{AppUpdate: &wire.AppUpdate{Payload: "2"}}})
	update.Board = &wire.BoardChange{} // which Bo has no right to
	r.submits(bo, demes.KindAmend, &wire.MessageContent{Amend: update})
	inMemory := count()
	ann.chat.Features().Apps.Unsettle(0)
	if inMemory != 1 || count() != 1 {
		t.Errorf("the app has %d updates in memory and %d from the disk, want only the first", inMemory, count())
	}
}
