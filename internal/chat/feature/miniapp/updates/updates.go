// Package updates carries the state updates that the instances of a mini app exchange through the chat. The app
// itself is a file, which package archive validates (spec/contents.md#actions).
package updates

import (
	"encoding/json"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/feature/activity"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// MaxRemovalProofs limits what a message shows of what has happened in its mini app.
	MaxNotes = 3
	// maxCachedApps limits the mini apps that are cached in memory, each with up to activity.MaxUpdates ids.
	maxCachedApps = 4
)

// Apps are the mini apps of one chat.
type Apps struct {
	feature.Base
	writer feature.Writer
	log    feature.Log
	people feature.People

	cache   map[demes.EventID]*cachedApp // by message
	limiter *rate.Limiter                // of the updates that all apps send
}

// New returns the mini apps of a chat.
func New(writer feature.Writer, log feature.Log, people feature.People) *Apps {
	return &Apps{writer: writer, log: log, people: people, limiter: rate.NewLimiter(Rate, Burst)}
}

// cachedApp is the settled state of a mini app. It is cached, so that an update costs the same whether it is the
// first or the thousandth.
type cachedApp struct {
	*activity.App
	through uint64           // index of the last settled change in it
	updates []settlement     // the accepted updates
	notes   []feature.Change // the latest updates that have an info text

	parts     activity.Parts
	byAccount map[demes.AccountID]bool // of all who have updated it: their first update named no address of the app
}

// settlement is where an update settled, and who made it.
type settlement struct {
	index  uint64
	events []demes.EventID // the update, or its parts
	by     demes.AccountID
}

// appIn returns the settled state of the mini app in message id, starting from begin. It caches the result if all
// settled events are persisted.
func (x *Apps) appIn(id demes.EventID, begin *activity.App) *cachedApp {
	if app := x.cache[id]; app != nil {
		return app
	}
	app := &cachedApp{App: begin, byAccount: map[demes.AccountID]bool{}}
	for _, about := range x.log.ActionsOf(id) {
		x.addToApp(app, about)
	}
	if !x.log.IsDurable() {
		return app
	}
	if x.cache == nil || len(x.cache) >= maxCachedApps {
		x.cache = map[demes.EventID]*cachedApp{}
	}
	x.cache[id] = app
	return app
}

// addToApp applies the next settled change to an app's state.
func (x *Apps) addToApp(app *cachedApp, about feature.Change) {
	app.through = about.Index
	for _, a := range feature.Actions(x.people, about) {
		update, events := app.parts.Add(about.Event.ID, a.Payload)
		if !app.Apply(update) {
			continue
		}
		app.updates = append(app.updates, settlement{about.Index, events, a.By})
		if _, known := app.byAccount[a.By]; !known {
			app.byAccount[a.By] = !update.GetAppAddress()
		}
		if update.GetInfo() != "" {
			app.notes = append(slices.Clone(app.notes[max(0, len(app.notes)+1-MaxNotes):]), about)
		}
	}
}

// Settled applies a change to the cached state of its app. A change that was decrypted late, and so is out of
// order, evicts the app from the cache.
func (x *Apps) Settled(about feature.Change) {
	target := about.Target()
	switch app := x.cache[target]; {
	case app == nil:
	case about.Index <= app.through:
		delete(x.cache, target)
	default:
		x.addToApp(app, about)
	}
}

// Unsettle clears the cache of apps after a rollback of the log.
func (x *Apps) Unsettle(uint64) { x.cache = nil }

// Deleted clears the cache of apps, because the deleted event may be an update of one of them.
func (x *Apps) Deleted(demes.EventID) { x.cache = nil }

// ShowMessage adds the mini app, if the message has one.
func (x *Apps) ShowMessage(v *demes.MessageView, m feature.Message) {
	switch begin := activity.BeginApp(m.Content.GetActivity()); {
	case begin == nil:
	case m.ActionsMissing:
		v.App = &demes.AppView{Name: begin.Name}
	default:
		v.App = x.view(x.appIn(m.ID, begin), m.Changes)
	}
}

// view returns the view of a mini app with its recent activity. Updates apply once they are settled.
func (x *Apps) view(app *cachedApp, changes []feature.Change) *demes.AppView {
	v := &demes.AppView{Name: app.Name, Document: app.Document, Summary: app.Summary, Full: app.Full()}
	for _, about := range app.notes {
		said := wire.UpdateEndingIn(about.Says.GetAction())
		v.Notes = append(v.Notes, demes.AppNoteView{
			Text: said.GetInfo(), Href: said.GetHref(), By: x.people.Author(about.Event.ID.Device), SentAt: time.UnixMilli(about.Event.SentAt).UTC(),
		})
	}
	if n := len(app.updates); n > 0 {
		v.Serial = app.updates[n-1].index
	}
	for _, a := range feature.Actions(x.people, changes...) {
		if wire.UpdateEndingIn(a.Payload) != nil {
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

// Updates returns the updates of the mini app in a message whose serial number is above after. ok is false if the
// message has no mini app.
func (x *Apps) Updates(entry journal.Entry, after uint64) (out demes.AppUpdatesView, ok bool) {
	content, err := wire.OpenContent(entry.Event, entry.Event.Plain)
	begin := activity.BeginApp(content.GetActivity())
	if err != nil || begin == nil || !x.log.Shows(entry.Event.ID) {
		return out, false
	}
	out.Updates, out.Generation = []demes.AppUpdateView{}, x.log.Generation()
	app := x.appIn(entry.Event.ID, begin)
	for _, at := range app.updates {
		if at.index <= after {
			out.Last = at.index
			out.Earlier++
			continue
		}
		update, last := x.readUpdate(at)
		if update == nil {
			break // it is on its way to the disk
		}
		out.Last = at.index
		out.Updates = append(out.Updates, demes.AppUpdateView{
			AppUpdate: updateView(update), Serial: at.index, By: demes.PersonView{Account: at.by.String(), Name: x.people.PersonName(last.ID.Device)},
			Address: x.addressIn(app, entry.Event.ID, at.by).String(), SentAt: time.UnixMilli(last.SentAt).UTC(),
		})
	}
	return out, true
}

// readUpdate reads an update from the disk, with its last event; nil if it is not there.
func (x *Apps) readUpdate(at settlement) (update *wire.AppUpdate, last *demes.Event) {
	var parts activity.Parts
	for _, id := range at.events {
		said, known := x.log.Stored(id)
		if !known || said.Index == 0 {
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

// Address returns a person's pseudonym in the mini app in a message.
func (x *Apps) Address(id demes.EventID, person demes.AccountID) demes.AccountID {
	app := &cachedApp{} // until its message is stored, nothing has settled in it
	if entry, known := x.log.Stored(id); known {
		content, _ := wire.OpenContent(entry.Event, entry.Event.Plain)
		if begin := activity.BeginApp(content.GetActivity()); begin != nil {
			app = x.appIn(id, begin)
		}
	}
	return x.addressIn(app, id, person)
}

// addressIn returns the address that a person first used in an app, because it may be part of the app's state.
// Release 2 gave apps the account as the address.
func (x *Apps) addressIn(app *cachedApp, id demes.EventID, person demes.AccountID) demes.AccountID {
	if app.byAccount[person] {
		return person
	}
	return activity.Address(x.log.ChatID(), id, person)
}
