package node_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// deletes deletes a chat, and checks that nothing of it can be seen or read from the store.
func (p *party) deletes(id demes.ChatID) {
	p.w.t.Helper()
	if err := p.DeleteChat(context.Background(), id); err != nil {
		p.w.t.Fatalf("%s deletes the chat: %v", p.name, err)
	}
	p.lacks(id)
}

func (p *party) lacks(id demes.ChatID) {
	t := p.w.t
	t.Helper()
	if _, err := p.Chat(t.Context(), id); !errors.Is(err, &demes.Error{Code: demes.CodeUnknownChat}) {
		t.Errorf("%s opens the deleted chat: %v", p.name, err)
	}
	views, err := p.Chats(t.Context())
	if listed := fmt.Sprint(views, p.Returns(t.Context())); err != nil || strings.Contains(listed, id.String()) {
		t.Errorf("%s lists the deleted chat (%v)", p.name, err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	events, _ := p.Live(ctx, "", 0)
	cancel()
	for e := range events {
		if e.Chat == id.String() && e.Type != "deleted" {
			t.Errorf("%s keeps the live event %q of the deleted chat", p.name, e.Type)
		}
	}
	saved, err := p.store.Load(id)
	if err != nil {
		t.Fatal(err)
	}
	entries, _ := p.store.Messages(id, 0, 0, 1000)
	for _, entry := range entries {
		saved.Tail = append(saved.Tail, entry.Event)
	}
	for _, e := range saved.Tail {
		if e.Plain != nil {
			t.Errorf("%s stores the content %q", p.name, wire.TextIn(e.Plain))
		}
	}
	for _, item := range saved.Outbox {
		if item.Kind.HasContent() {
			t.Errorf("%s stores the unsent content %q", p.name, wire.TextIn(item.Payload))
		}
	}
}

// isPurged reports whether only the remnant of a chat is stored.
func (p *party) isPurged(id demes.ChatID) bool {
	saved, err := p.store.Load(id)
	entries, _ := p.store.Settled(id, 1, 1)
	return err == nil && chat.IsRemnant(saved) && len(saved.Values) <= 2 && len(saved.Secrets)+len(saved.Raft)+len(entries) == 0
}

func TestAChatOfOneIsDeletedWithAllThatBelongsToIt(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	w.files = true
	ann := w.add("Ann")
	id, app := ann.foundsWithApp()
	other, _ := ann.FoundLive(ctx, "Geese")
	ann.say(id, "quack")
	ann.say(parse(other.ID), "quack too")
	message, _ := demes.ParseEventID(app.ID)
	_, err := ann.SetDesk(ctx, id, demes.DeskChange{Draft: new("unsaid")})
	if err = errors.Join(err, ann.StoreForApp(ctx, id, message, map[string]string{"score": "7"}), ann.KeepAppDatabases(ctx, id, message, "[]")); err != nil {
		t.Fatal(err)
	}
	ann.deletes(id)
	ann.hears("the deletion", func(e demes.LiveEvent) bool { return e.Type == "deleted" && e.Chat == id.String() })
	for range 2 {
		files, _ := os.ReadDir(ann.folder)
		space, _ := ann.Storage(ctx)
		items, _ := ann.AppStorage(ctx, id, message)
		if snapshot, _ := ann.AppDatabases(ctx, id, message); snapshot != "" {
			t.Errorf("left over: the app's databases %s", snapshot)
		}
		draft, _ := ann.store.Value(storekey.StoredProfile("desk " + id.String()))
		if len(files) > 0 || space.Used > 0 || len(items) > 0 || len(draft) > 0 || !ann.isPurged(id) {
			t.Errorf("left over: files %v, %+v, app storage %v, draft %q; purged: %v", files, space, items, draft, ann.isPurged(id))
		}
		if found := ann.finds(demes.SearchQuery{Text: "quack"}); found != `["quack too"]` {
			t.Errorf("the search finds %s", found)
		}
		ann.close()
		ann.open()
		ann.lacks(id)
	}
	if err := ann.DeleteChat(ctx, id); !errors.Is(err, &demes.Error{Code: demes.CodeUnknownChat}) {
		t.Errorf("deleting it again: %v", err)
	}
}

// The other one is away, and the power fails right after the deletion.
func TestWhoDeletesAChatStrandsNobody(t *testing.T) {
	longtest.OrRace(t)
	for leaver := range 2 {
		t.Run(fmt.Sprint(leaver), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				id, all := w.group("Ann", "Bo")
				goes, stays := all[leaver], all[1-leaver]
				stays.say(id, "before")
				w.settled(id, 1, all...)
				stays.close()
				goes.close()
				goes.open()
				goes.say(id, "unsent")
				goes.deletes(id)
				goes.kill()
				stays.open()
				stays.say(id, "after")
				goes.open()
				goes.lacks(id)
				w.alone(id, stays)
				goes.lacks(id)
				w.until("the rest is deleted", func() bool { return goes.isPurged(id) })
				w.shows(stays, id, "before", "after", "alone")
			})
		})
	}
}

func TestADeletedChatIsJoinedAgainOnlyByALink(t *testing.T) {
	longtest.AndRace(t)
	for name, leave := range map[string]func(w *world, id demes.ChatID, ann, cy *party){
		"a member": func(*world, demes.ChatID, *party, *party) {},
		"removed": func(w *world, id demes.ChatID, ann, cy *party) {
			ann.remove(id, cy.device())
			w.until("Cy knows", func() bool { return cy.chat(id).Phase == demes.PhaseRemoved })
		},
	} {
		for _, wait := range []time.Duration{0, time.Minute} {
			t.Run(fmt.Sprint(name, " ", wait), func(t *testing.T) {
				if wait != 0 {
					longtest.Only(t)
				}
				synctest.Test(t, func(t *testing.T) {
					w := newWorld(t)
					id, all := w.group("Ann", "Bo", "Cy")
					ann, bo, cy := all[0], all[1], all[2]
					first, _ := demes.ParseEventID(cy.say(id, "before").ID)
					w.settled(id, 1, all...)
					leave(w, id, ann, cy)
					cy.deletes(id)
					w.until("Cy is out", func() bool { return len(ann.chat(id).Members) == 2 })
					time.Sleep(wait)
					if wait != 0 {
						cy.close()
						cy.open()
					}
					if v := cy.join(ann.invite(id), ""); v.State != demes.JoinJoined {
						t.Fatalf("Cy joins again: %+v", v.Problem)
					}
					if next, _ := demes.ParseEventID(cy.say(id, "again").ID); next.Seq <= first.Seq {
						t.Errorf("Cy signs the number %d after %d", next.Seq, first.Seq)
					}
					w.shows(bo, id, "before", "again")
					cy.close()
					cy.open()
					w.shows(cy, id, "again")
				})
			})
		}
	}
}

func TestOffersAndOwnDevicesDoNotBringADeletedChatBack(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		shared, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		v, err := ann.Message(t.Context(), "Party", []demes.AccountID{bo.person()})
		if err != nil {
			t.Fatal(err)
		}
		id := parse(v.ID)
		w.until("Bo is in", func() bool { return bo.titled("Party") != nil })
		bo.deletes(id)
		w.until("the rest is deleted", func() bool { return bo.isPurged(id) })
		bo.close()
		bo.open()
		if err := ann.AddPeople(t.Context(), id, []demes.AccountID{bo.person()}); err != nil {
			t.Fatal(err)
		}
		w.until("the offer is refused", func() bool { return len(ann.chat(id).Invited) == 0 })
		laptop := w.enrol(bo, "Bo's laptop")
		w.until("the laptop is known", func() bool { return len(bo.chat(shared).Members) == 3 })
		bo.handler.HandleJoin(t.Context(), laptop.device(), "10.0.0.1", wire.Marshal(&wire.JoinAsk{Own: &wire.AddedChat{Chat: id[:], Title: "Party"}}))
		bo.lacks(id)
	})
}

func TestAnAccountFileDoesNotBringADeletedChatBack(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		older := bo.exports()
		bo.deletes(id)
		if newer := w.imports(bo.exports(), "newer"); len(newer.Returns(t.Context())) > 0 {
			t.Error("a new account file names the deleted chat")
		}
		w.alone(id, ann)
		laptop := w.imports(older, "older")
		time.Sleep(2 * time.Minute)
		if laptop.titled("Ducks") != nil {
			t.Fatal("an older account file has brought the chat back")
		}
		laptop.deletes(id) // it is listed as a chat that waits to come back
	})
}

func TestAChatThatCannotBeOpenedCanBeDeleted(t *testing.T) {
	w := newWorld(t)
	ann := w.add("Ann")
	id := ann.lobby("Ducks")
	ann.close()
	ann.store.Reopen()
	if err := ann.store.Commit([]*journal.Batch{{Chat: id, Put: []journal.Put{{Key: storekey.StoredChat("fold"), Data: []byte("damaged")}}}}); err != nil {
		t.Fatal(err)
	}
	ann.open()
	ann.store.Fail(errors.New("the disk fails"))
	if err := ann.DeleteChat(t.Context(), id); err == nil || ann.chat(id).Problem == nil {
		t.Errorf("with a failing disk, the chat is deleted or has no problem: %v", err)
	}
	ann.store.Fail(nil)
	ann.deletes(id)
	if !ann.isPurged(id) {
		t.Error("the chat is still stored")
	}
}
