package node_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/miniapp/updates"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/feature/miniapp"
	"github.com/demes-chat/demes/internal/feature/miniapp/archive"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/wire"
)

// withFiles lets a node have files.
func withFiles(t *testing.T) func(*node.Config) {
	return func(c *node.Config) {
		files, err := blob.Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		c.Files = files
	}
}

// sends sends a mini app that comes with DeMes.
func (p *party) sends(id demes.ChatID, file string, zipped []byte) (demes.MessageView, error) {
	return p.SendFile(context.Background(), id, demes.NewFile{Name: file, Caption: "Saturday"}, int64(len(zipped)), bytes.NewReader(zipped), "")
}

// updates are what the copies of an app are told: all serials and payloads.
func (p *party) updates(id demes.ChatID, app string) (out string) {
	p.w.t.Helper()
	all, err := p.AppUpdates(context.Background(), id, eventID(p.w.t, app), 0)
	if err != nil {
		p.w.t.Fatal(err)
	}
	for _, u := range all.Updates {
		out += fmt.Sprintf("%d %s by %s\n", u.Serial, u.Payload, u.By.Name)
	}
	return out
}

// TestAllCopiesOfAnAppAreToldTheSame has three people use an app in the same moment.
func TestAllCopiesOfAnAppAreToldTheSame(t *testing.T) {
	longtest.Only(t)
	w := newWorld(t)
	ann, bo, cem := w.add("Ann", withFiles(t)), w.add("Bo", withFiles(t)), w.add("Cem", withFiles(t))
	all := []*party{ann, bo, cem}
	id := ann.lobby("Ducks")
	for _, p := range all[1:] {
		p.join(ann.invite(id), "")
	}
	ctx := context.Background()
	w.until("all are in", func() bool { return len(ann.chat(id).Members) == 3 })
	if err := ann.StartChat(ctx, id); err != nil {
		t.Fatal(err)
	}
	w.live(id, all...)
	sent, err := ann.sends(id, "Shopping.xdc", archive.Own("checklist"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := ann.sends(id, "evil.xdc", []byte("no archive")); err == nil {
		t.Error("an archive that nobody could start was sent")
	}
	w.settled(id, 1, all...)
	if m := bo.message(id, sent.ID); m.App == nil || m.App.Name != "Shopping" || len(m.Files[0].Preview) == 0 || m.Files[0].Type != archive.Type {
		t.Fatalf("Bo sees %+v", m)
	}
	w.until("Bo can start it", func() bool {
		app, err := bo.OpenApp(ctx, id, eventID(t, sent.ID))
		return err == nil && app.Name == "Shopping"
	})
	var taps sync.WaitGroup
	for _, p := range all {
		taps.Go(func() {
			for n := range 5 {
				update := demes.AppUpdate{Payload: json.RawMessage(fmt.Sprintf(`{"n":%d}`, n)), Summary: p.name, Info: "tap\nof " + p.name}
				if err := p.UpdateApp(ctx, id, eventID(t, sent.ID), update); err != nil {
					t.Errorf("%s: %v", p.name, err)
				}
			}
		})
	}
	taps.Wait()
	w.until("all are told the same 15 things in one order", func() bool {
		told := ann.updates(id, sent.ID)
		return strings.Count(told, "\n") == 15 && !slices.ContainsFunc(all, func(p *party) bool { return p.updates(id, sent.ID) != told })
	})
	app := cem.message(id, sent.ID).App
	last, err := cem.AppUpdates(ctx, id, eventID(t, sent.ID), app.Serial-1)
	if err != nil || len(last.Updates) != 1 || last.Last != app.Serial || last.Earlier != 14 || last.Updates[0].Summary != app.Summary {
		t.Errorf("after the last but one there is %+v, %v; the message shows %+v", last, err, app)
	}
	if len(app.Notes) != updates.MaxNotes || app.Notes[updates.MaxNotes-1].Text != "tap of "+app.Summary || app.Pending != 0 {
		t.Errorf("the message shows %+v", app)
	}
	if apps, err := bo.Apps(ctx, id); err != nil || len(apps) != 1 || apps[0].ID != sent.ID {
		t.Errorf("Bo's apps are %v, %v", apps, err)
	}

	_ = ann.SetSettings(ctx, id, demes.SettingsChange{History: new(true)}) // a failure shows in what the guest has
	link, _, err := ann.Invite(ctx, id, 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	dora, eve := w.add("Dora"), w.add("Eve")
	dora.join(link, "")
	eve.join(ann.invite(id), "")
	w.until("a newcomer who may read the message is told the same", func() bool {
		_, err := dora.AppUpdates(ctx, id, eventID(t, sent.ID), 0)
		return err == nil && dora.updates(id, sent.ID) == ann.updates(id, sent.ID)
	})
	if told, err := eve.AppUpdates(ctx, id, eventID(t, sent.ID), 0); err == nil {
		t.Errorf("a newcomer who may not read the message is told %+v", told)
	}

	if err := ann.DeleteMessage(ctx, id, eventID(t, sent.ID)); err != nil {
		t.Fatal(err)
	}
	w.until("the app is gone everywhere, with all that was done in it", func() bool {
		return !slices.ContainsFunc(all, func(p *party) bool {
			_, err := p.AppUpdates(ctx, id, eventID(t, sent.ID), 0)
			return err == nil || p.message(id, sent.ID).App != nil
		})
	})
	if err := bo.UpdateApp(ctx, id, eventID(t, sent.ID), demes.AppUpdate{Payload: json.RawMessage(`1`)}); err == nil {
		t.Error("a deleted app was updated")
	}
}

// foundsWithApp founds a chat and sends an app to it.
func (p *party) foundsWithApp() (demes.ChatID, demes.MessageView) {
	p.w.t.Helper()
	created, err := p.FoundLive(context.Background(), "Ducks")
	if err != nil {
		p.w.t.Fatal(err)
	}
	id, _ := demes.ParseChatID(created.ID)
	sent, err := p.sends(id, "Four.xdc", archive.Own("four"))
	if err != nil {
		p.w.t.Fatal(err)
	}
	return id, sent
}

// TestAnAppNotifiesWhomItNames has Ann's moves notify Bo, as Bo wants it, and never Ann.
func TestAnAppNotifiesWhomItNames(t *testing.T) {
	w := newWorld(t)
	ann, bo := w.add("Ann", withFiles(t)), w.add("Bo", withFiles(t))
	ctx := context.Background()
	id, _ := ann.foundsWithApp()
	bo.join(ann.invite(id), "")
	w.until("Bo is in", func() bool { return len(ann.chat(id).Members) == 2 })
	sent, err := ann.sends(id, "Four.xdc", archive.Own("four")) // Bo cannot read what was sent before he came
	if err != nil {
		t.Fatal(err)
	}
	account := func(p *party) string { return p.Describe().Account }
	move := func(text string, notify map[string]string) {
		t.Helper()
		update := demes.AppUpdate{Payload: json.RawMessage(`1`), Info: text, Href: "index.html#" + text, Notify: notify}
		if err := ann.UpdateApp(ctx, id, eventID(t, sent.ID), update); err != nil {
			t.Fatal(err)
		}
	}
	told := func(p *party) (out []string) {
		p.mu.Lock()
		defer p.mu.Unlock()
		for _, e := range p.seen {
			if n, is := e.Detail.(demes.NotifyView); is && n.Message == sent.ID && n.Text != sent.Text {
				out = append(out, fmt.Sprintf("%s in %s: %s, %v", n.From, n.Title, n.Text, n.Mention))
			}
		}
		return out
	}
	w.until("Bo sees the app", func() bool { return bo.message(id, sent.ID).App != nil })

	move("one", map[string]string{account(bo): "your\nturn", demes.Everybody: "a game", account(ann): "mine", "nobody": "x"})
	w.until("Bo is told that it is his turn", func() bool { return slices.Equal(told(bo), []string{"Ann in Ducks: your turn, true"}) })
	level := demes.NotifyMentions
	if _, err := bo.SetDesk(ctx, id, demes.DeskChange{Notify: &level}); err != nil {
		t.Fatal(err)
	}
	move("two", map[string]string{demes.Everybody: "for all"})
	his, err := bo.StartOfApp(ctx, id, eventID(t, sent.ID))
	if err != nil {
		t.Fatal(err)
	}
	move("three", map[string]string{his.Address: "again"})
	w.until("Bo is told only what is meant for him", func() bool {
		return slices.Equal(told(bo), []string{"Ann in Ducks: your turn, true", "Ann in Ducks: again, true"})
	})
	if got := told(ann); len(got) != 0 {
		t.Errorf("Ann is told %q of her own moves", got)
	}
	notes := bo.message(id, sent.ID).App.Notes
	all, err := bo.AppUpdates(ctx, id, eventID(t, sent.ID), 0)
	if err != nil || len(notes) != 3 || notes[0].Href != "index.html#one" || all.Updates[1].Href != "index.html#two" || all.Updates[1].Notify["*"] != "for all" {
		t.Errorf("Bo sees %+v, and his app %+v, %v", notes, all, err)
	}
}

// TestWhatAnAppStoresStaysUntilItsMessageIsDeleted includes a restart.
func TestWhatAnAppStoresStaysUntilItsMessageIsDeleted(t *testing.T) {
	w := newWorld(t)
	ann := w.add("Ann", withFiles(t))
	ctx := context.Background()
	id, sent := ann.foundsWithApp()
	app := eventID(t, sent.ID)
	has := func(when, want string) {
		t.Helper()
		if items, err := ann.AppStorage(ctx, id, app); err != nil || items["level"] != want {
			t.Errorf("%s the app has stored %v, %v; want level %q", when, items, err, want)
		}
		if snapshot, err := ann.AppDatabases(ctx, id, app); err != nil || snapshot != want {
			t.Errorf("%s the app's databases are %q, %v; want %q", when, snapshot, err, want)
		}
	}
	if err := ann.StoreForApp(ctx, id, app, map[string]string{"level": "7"}); err != nil {
		t.Fatal(err)
	}
	if err := ann.KeepAppDatabases(ctx, id, app, "7"); err != nil {
		t.Fatal(err)
	}
	if err := ann.KeepAppDatabases(ctx, id, app, strings.Repeat("9", miniapp.MaxAppDatabases+1)); err == nil {
		t.Error("an app has larger databases than it may")
	}
	if err := ann.StoreForApp(ctx, id, app, map[string]string{"level": strings.Repeat("9", miniapp.MaxAppStorage)}); err == nil {
		t.Error("an app stored more than it may")
	}
	if err := ann.StoreForApp(ctx, id, eventID(t, ann.say(id, "no app").ID), map[string]string{"a": "b"}); err == nil {
		t.Error("a message without an app stored something")
	}
	ann.close()
	ann.open()
	has("after a restart", "7")
	if err := ann.DeleteMessage(ctx, id, app); err != nil {
		t.Fatal(err)
	}
	w.until("the app is deleted", func() bool { return ann.message(id, sent.ID).Deleted })
	if err := ann.StoreForApp(ctx, id, app, map[string]string{"level": "8"}); err != nil {
		t.Errorf("an app whose message was deleted while it ran: %v", err)
	}
	has("after its message was deleted", "")
}

func TestWhatAnAppCannotSay(t *testing.T) {
	w := newWorld(t)
	ann := w.add("Ann", withFiles(t))
	ctx := context.Background()
	id, sent := ann.foundsWithApp()
	text := ann.say(id, "no app")
	says := func(message, payload string) error {
		return ann.UpdateApp(ctx, id, eventID(t, message), demes.AppUpdate{Payload: json.RawMessage(payload)})
	}
	for name, payload := range map[string]string{
		"nothing": "", "no JSON": "{", "two things": "1 2", "what is no text": "\"\xff\"", "too much": `"` + strings.Repeat("a", 127_999) + `"`,
	} {
		if err := says(sent.ID, payload); err == nil {
			t.Errorf("an app said %s", name)
		}
	}
	if err := says(text.ID, "1"); err == nil {
		t.Error("a message without an app was updated")
	}
	if _, err := ann.OpenApp(ctx, id, eventID(t, text.ID)); err == nil {
		t.Error("a message without an app was started")
	}
	app, err := ann.OpenApp(ctx, id, eventID(t, sent.ID))
	if err != nil || app.Name != "Four" {
		t.Errorf("the app cannot be started: %v", err)
	}
	if _, content, err := ann.OpenFile(ctx, id, hashOf(t, ann.message(id, sent.ID).Files[0].ID)); err != nil {
		t.Error(err)
	} else if zipped, _ := io.ReadAll(content); !bytes.Equal(zipped, archive.Own("four")) {
		t.Error("the archive has changed on its way")
	}
}

func hashOf(t *testing.T, text string) demes.Hash {
	hash, err := demes.ParseHash(text)
	if err != nil {
		t.Fatal(err)
	}
	return hash
}

// readStore counts what is read of the log.
type readStore struct {
	*journaltest.MemoryStore
	read *atomic.Int64
}

func (s readStore) Event(id demes.ChatID, event demes.EventID) (journal.Entry, bool, error) {
	s.read.Add(1)
	return s.MemoryStore.Event(id, event)
}

func (s readStore) Amends(id demes.ChatID, targets []demes.EventID) ([]journal.Entry, error) {
	all, err := s.MemoryStore.Amends(id, targets)
	s.read.Add(int64(len(all)))
	return all, err
}

// TestTheHundredthUpdateCostsLikeTheTenth counts what is read from the disk, from one update to the next.
func TestTheHundredthUpdateCostsLikeTheTenth(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		read := new(atomic.Int64)
		ann := w.add("Ann", withFiles(t), func(c *node.Config) { c.Store = readStore{c.Store.(*journaltest.MemoryStore), read} })
		ctx := context.Background()
		id, sent := ann.foundsWithApp()
		app := eventID(t, sent.ID)
		cost, last := []int64{}, uint64(0)
		for n := range 100 {
			before := read.Load()
			time.Sleep(time.Second) // an app may say so much in a second, and not more
			if err := ann.UpdateApp(ctx, id, app, demes.AppUpdate{Payload: json.RawMessage("1"), Info: fmt.Sprint(n)}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			told, err := ann.AppUpdates(ctx, id, app, last)
			if err != nil || len(told.Updates) != 1 || told.Earlier != n || told.Updates[0].Info != fmt.Sprint(n) {
				t.Fatalf("update %d: the app is told %+v, %v", n, told, err)
			}
			last = told.Last
			cost = append(cost, read.Load()-before)
		}
		if cost[99] > cost[9] {
			t.Errorf("the 10th update reads %d events, the 100th %d", cost[9], cost[99])
		}
	})
}

// TestRealtimeReachesWhoListensToTheSameApp also sees that nothing of it is kept.
func TestRealtimeReachesWhoListensToTheSameApp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ann, bo := w.add("Ann", withFiles(t)), w.add("Bo", withFiles(t))
		ctx := context.Background()
		id, _ := ann.foundsWithApp()
		bo.join(ann.invite(id), "")
		w.until("Bo is in", func() bool { return len(ann.chat(id).Members) == 2 })
		var apps [2]demes.EventID
		for i := range apps {
			sent, err := ann.sends(id, "Four.xdc", archive.Own("four"))
			if err != nil {
				t.Fatal(err)
			}
			w.until("Bo sees the app", func() bool { return bo.message(id, sent.ID).State == demes.StateSettled })
			apps[i] = eventID(t, sent.ID)
		}
		says := func(app demes.EventID, text string) {
			if err := ann.SendRealtime(ctx, id, app, [][]byte{[]byte(text)}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		// The council takes Bo in, and both renew their keys. The first renewal restarts the delay of the second, which
		// may then have to wait for the gap.
		time.Sleep((2*(keys.FirstRefreshDelay+keys.RefreshJitter)+ledger.RefreshGap+keys.RefreshJitter)*time.Millisecond + time.Minute)
		if epoch := ann.chat(id).Epoch; epoch != 3 {
			t.Fatalf("the epoch is %d, so a renewal is still to come", epoch)
		}
		head := ann.chat(id).Head
		says(apps[0], "before he listens")
		_, next, _ := bo.ListenRealtime(ctx, id, apps[0], 0)
		says(apps[1], "in another app")
		says(apps[0], "now")
		if heard, _, err := bo.ListenRealtime(ctx, id, apps[0], next); err != nil || fmt.Sprintf("%s", heard) != "[now]" {
			t.Errorf("Bo hears %q, %v", heard, err)
		}
		_, next, _ = bo.ListenRealtime(ctx, id, apps[0], 0)
		says(apps[0], strings.Repeat("x", wire.MaxRealtime))
		if heard, _, err := bo.ListenRealtime(ctx, id, apps[0], next); err != nil || len(heard) != 1 || len(heard[0]) != wire.MaxRealtime {
			t.Errorf("of the largest packet, Bo hears %d, %v", len(heard), err)
		}
		if ann.SendRealtime(ctx, id, apps[0], [][]byte{make([]byte, wire.MaxRealtime+1)}) == nil {
			t.Error("a packet that is too large was taken")
		}
		if after := ann.chat(id).Head; after.Index != head.Index {
			t.Errorf("the log has grown from %d to %d", head.Index, after.Index)
		}
	})
}
