package contents

import (
	"encoding/json"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/feature/activity"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// MaxAppNotes limits what a message shows of what has happened in its mini app.
	MaxAppNotes = 3
	// maxKeptApps limits the mini apps that are kept in memory, each with up to
	// activity.MaxUpdates ids.
	maxKeptApps = 4
)

// keptApp is what has settled in a mini app. It stays in memory, so that an update costs the
// same whether it is the first or the thousandth.
type keptApp struct {
	*activity.App
	through uint64  // index of the last settled amend in it
	updates []place // of those that count
	notes   []amend // the last updates that say what has happened

	parts     activity.Parts
	byAccount map[demes.AccountID]bool // of all who have updated it: their first update named no address of the app
}

// place is where an update settled, and who made it.
type place struct {
	index  uint64
	events []demes.EventID // the update, or its parts
	by     demes.AccountID
}

// saidAbout returns the amends of a message that still matter. If it has a mini app, that has the
// updates that have settled, and they are not among the amends.
func (c *Contents) saidAbout(id demes.EventID, content *wire.MessageContent) (app *keptApp, said []amend) {
	said = c.index.Of(id)
	if begin := activity.BeginApp(content.GetActivity()); begin != nil {
		app = c.appIn(id, begin)
		said = append(said, slices.DeleteFunc(amends.Open(c.pendingAmends(id)...), func(a amend) bool { return !wire.IsOfApp(a.Says.GetAction()) })...)
	}
	said = append(said, amends.Open(c.unsentAmends(id)...)...)
	return app, slices.DeleteFunc(said, func(a amend) bool { return a.Index == 0 && !c.counts(a, id) })
}

// appIn returns the mini app that begins in a message, with what has settled in it. It is kept
// if the disk has all that has settled.
func (c *Contents) appIn(id demes.EventID, begin *activity.App) *keptApp {
	if kept := c.apps[id]; kept != nil {
		return kept
	}
	kept := &keptApp{App: begin, byAccount: map[demes.AccountID]bool{}}
	for _, about := range amends.Open(c.amendsOf(id)...) {
		if about.Index != 0 {
			c.addToApp(kept, about)
		}
	}
	if !c.s.IsDurable() {
		return kept
	}
	if c.apps == nil || len(c.apps) >= maxKeptApps {
		c.apps = map[demes.EventID]*keptApp{}
	}
	c.apps[id] = kept
	return kept
}

// addToApp adds a settled amend behind the others.
func (c *Contents) addToApp(app *keptApp, about amend) {
	app.through = about.Index
	for _, a := range c.actionsAmong([]amend{about}) {
		update, events := app.parts.Add(about.Event.ID, a.does)
		if !app.Apply(update) {
			continue
		}
		app.updates = append(app.updates, place{about.Index, events, a.by})
		if _, known := app.byAccount[a.by]; !known {
			app.byAccount[a.by] = !update.GetAppAddress()
		}
		if update.GetInfo() != "" {
			app.notes = append(slices.Clone(app.notes[max(0, len(app.notes)+1-MaxAppNotes):]), about)
		}
	}
}

// settledInApp keeps the app in a message up to date when an amend has settled. What was read
// late has its place among the others: then the app is read anew.
func (c *Contents) settledInApp(target demes.EventID, about amend) {
	switch app := c.apps[target]; {
	case app == nil:
	case about.Index <= app.through:
		delete(c.apps, target)
	default:
		c.addToApp(app, about)
	}
}

// showApp returns a mini app with what has happened in it. Updates count once they are settled.
func (c *Contents) showApp(app *keptApp, amends []amend) *demes.AppView {
	v := &demes.AppView{Name: app.Name, Document: app.Document, Summary: app.Summary, Full: app.Full()}
	for _, about := range app.notes {
		said := wire.UpdateEndingIn(about.Says.GetAction())
		v.Notes = append(v.Notes, demes.AppNoteView{
			Text: said.GetInfo(), Href: said.GetHref(), By: c.author(about.Event.ID.Device), SentAt: session.TimeOf(about.Event.SentAt),
		})
	}
	if n := len(app.updates); n > 0 {
		v.Serial = app.updates[n-1].index
	}
	for _, a := range c.actionsAmong(amends) {
		if wire.UpdateEndingIn(a.does) != nil {
			v.Pending++
		}
	}
	return v
}

// updateView returns an update as apps know it.
func updateView(u *wire.AppUpdate) demes.AppUpdate {
	out := demes.AppUpdate{Payload: json.RawMessage(u.GetPayload()), Info: u.GetInfo(), Document: u.GetDocument(), Summary: u.GetSummary(), Href: u.GetHref()}
	for _, n := range u.GetNotices() {
		if out.Notify == nil {
			out.Notify = map[string]string{}
		}
		out.Notify[nameOfNotified(n)] = n.GetText()
	}
	return out
}

// nameOfNotified returns whom a notice is for, as apps write it.
func nameOfNotified(n *wire.AppNotice) string {
	if len(n.GetAccount()) == 0 {
		return demes.Everybody
	}
	return demes.AccountID(n.GetAccount()).String()
}

// AppUpdates returns what the copies of the mini app in a message have told each other after a
// serial. ok is false if the message has no mini app.
func (c *Contents) AppUpdates(entry journal.Entry, after uint64) (out demes.AppUpdatesView, ok bool) {
	content, err := wire.OpenContent(entry.Event, entry.Event.Plain)
	begin := activity.BeginApp(content.GetActivity())
	if err != nil || begin == nil || c.IsWithheld(entry.Event, entry.Index) {
		return out, false
	}
	out.Updates, out.Generation = []demes.AppUpdateView{}, c.s.State().Head.Line
	app := c.appIn(entry.Event.ID, begin)
	for _, at := range app.updates {
		if at.index <= after {
			out.Last = at.index
			out.Earlier++
			continue
		}
		update, last := c.readUpdate(at)
		if update == nil {
			break // it is on its way to the disk
		}
		out.Last = at.index
		out.Updates = append(out.Updates, demes.AppUpdateView{
			AppUpdate: updateView(update), Serial: at.index, By: demes.PersonView{Account: at.by.String(), Name: c.s.PersonName(last.ID.Device)},
			Address: c.addressIn(app, entry.Event.ID, at.by).String(), SentAt: session.TimeOf(last.SentAt),
		})
	}
	return out, true
}

// readUpdate reads an update from the disk, with its last event; nil if it is not there.
func (c *Contents) readUpdate(at place) (update *wire.AppUpdate, last *demes.Event) {
	var parts activity.Parts
	for _, id := range at.events {
		said, known, err := c.s.Store().Event(c.s.ChatID(), id)
		if err != nil || !known || said.Index == 0 {
			return nil, nil
		}
		content, err := wire.OpenContent(said.Event, said.Event.Plain)
		if err != nil {
			return nil, nil
		}
		update, _ = parts.Add(id, content.GetAmend().GetAction())
		last = said.Event
	}
	return update, last
}

// AppAddress returns what a person is called in the mini app in a message.
func (c *Contents) AppAddress(id demes.EventID, person demes.AccountID) (demes.AccountID, error) {
	app := &keptApp{} // until its message is stored, nothing has settled in it
	entry, known, err := c.s.Store().Event(c.s.ChatID(), id)
	if err == nil && known {
		content, _ := wire.OpenContent(entry.Event, entry.Event.Plain)
		if begin := activity.BeginApp(content.GetActivity()); begin != nil {
			app = c.appIn(id, begin)
		}
	}
	return c.addressIn(app, id, person), err
}

// addressIn lets people keep the address with which they came into an app: it may be part of the
// app's state. Release 2 told apps the account.
func (c *Contents) addressIn(app *keptApp, id demes.EventID, person demes.AccountID) demes.AccountID {
	if app.byAccount[person] {
		return person
	}
	return activity.Address(c.s.ChatID(), id, person)
}
