package node_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/storekey"
)

// flaky is a store in which some reads fail.
type flaky struct {
	node.Store
	failing atomic.Pointer[failure]
}

// failure names the reads that fail: a method, or the beginning of a value's name.
type failure struct {
	read string
	code demes.Code
}

// fail makes some reads fail with an error of a code, until heal.
func (f *flaky) fail(read string, code demes.Code) { f.failing.Store(&failure{read, code}) }
func (f *flaky) heal()                             { f.failing.Store(nil) }

func (f *flaky) check(read string) error {
	if is := f.failing.Load(); is != nil && strings.HasPrefix(read, is.read) {
		return demes.Problem(is.code, "The profile cannot be read", "Check the disk.")
	}
	return nil
}

func (f *flaky) Value(name storekey.Profile) ([]byte, error) {
	if err := f.check(name.String()); err != nil {
		return nil, err
	}
	return f.Store.Value(name)
}

func (f *flaky) Load(id demes.ChatID) (*journal.Saved, error) {
	if err := f.check("Load"); err != nil {
		return nil, err
	}
	return f.Store.Load(id)
}

func (f *flaky) Messages(id demes.ChatID, after, before uint64, limit int) ([]journal.Entry, error) {
	if err := f.check("Messages"); err != nil {
		return nil, err
	}
	return f.Store.Messages(id, after, before, limit)
}

func (f *flaky) Search(q journal.Query) ([]journal.Hit, error) {
	if err := f.check("Search"); err != nil {
		return nil, err
	}
	return f.Store.Search(q)
}

// restartFailing restarts a node on a store in which some reads fail, and forgets its live events.
func (p *party) restartFailing(read string, code demes.Code) *flaky {
	p.close()
	p.seen = nil
	store := &flaky{Store: p.store}
	store.fail(read, code)
	p.config.Store = store
	p.open()
	return store
}

// diary starts a node that has a chat of its own.
func diary(t *testing.T) (*party, demes.ChatID) {
	ann := newWorld(t).add("Ann")
	v, err := ann.FoundLive(t.Context(), "Diary")
	if err != nil {
		t.Fatal(err)
	}
	return ann, parse(v.ID)
}

// TestANodeStartsWithoutWhatIsDamagedButNotWithoutWhatIsUnreadable because it would replace what
// is still there.
func TestANodeStartsWithoutWhatIsDamagedButNotWithoutWhatIsUnreadable(t *testing.T) {
	for _, value := range []string{"last seen", "addresses", "returns"} {
		t.Run(value, func(t *testing.T) {
			ann := newWorld(t).add("Ann")
			store := ann.restartFailing(value, demes.CodeProfileDamaged)
			ann.close()
			ann.store.Reopen()
			store.fail(value, demes.CodeStorage)
			var err error
			ann.Node, err = node.New(ann.config)
			wantCode(t, err, demes.CodeStorage, "")
		})
	}
}

func TestADraftThatCannotBeReadIsNotReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, id := diary(t)
		draft, yes := "not finished", true
		if _, err := ann.SetDesk(t.Context(), id, demes.DeskChange{Draft: &draft}); err != nil {
			t.Fatal(err)
		}
		store := ann.restartFailing("desk", demes.CodeStorage)
		_, err := ann.SetDesk(t.Context(), id, demes.DeskChange{Pinned: &yes})
		wantCode(t, err, demes.CodeStorage, "")
		if problem := ann.chat(id).Problem; problem == nil || problem.Code != demes.CodeStorage {
			t.Errorf("the chat's problem is %+v, want that of the store", problem)
		}
		store.heal()
		ann.hears("the chat with its draft", func(e demes.LiveEvent) bool {
			v, is := e.Detail.(demes.ChatView)
			return is && v.Desk.Draft == draft && v.Problem == nil
		})
		ann.restartFailing("desk", demes.CodeProfileDamaged)
		if desk, err := ann.SetDesk(t.Context(), id, demes.DeskChange{Pinned: &yes}); err != nil || !desk.Pinned {
			t.Errorf("a damaged desk is not replaced: %+v, %v", desk, err)
		}
	})
}

func TestUnreadMessagesThatCannotBeCountedAreCountedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo")
		ann := all[0]
		all[1].say(id, "hello")
		w.settled(id, 1, all...)
		store := ann.restartFailing("Messages", demes.CodeStorage)
		if v := ann.chat(id); v.Problem == nil {
			t.Errorf("%d messages are unread, and the chat has no problem", v.Desk.Unread)
		}
		store.heal()
		ann.hears("that one message is unread", func(e demes.LiveEvent) bool {
			desk, is := e.Detail.(demes.DeskView)
			return is && desk.Unread == 1
		})
	})
}

func TestCallsReportWhatCannotBeRead(t *testing.T) {
	for read, call := range map[string]func(context.Context, *party, *flaky) error{
		"Search": func(ctx context.Context, p *party, _ *flaky) error {
			_, err := p.Search(ctx, demes.SearchQuery{Text: "duck", Limit: 10})
			return err
		},
		"Load": func(ctx context.Context, p *party, _ *flaky) error {
			_, err := p.ExportAccount(ctx, "correct horse battery staple")
			return err
		},
		"a list that fails later": func(ctx context.Context, p *party, store *flaky) error {
			store.fail("returns", demes.CodeStorage)
			_, err := p.Chat(ctx, demes.ChatID{1})
			return err
		},
	} {
		t.Run(read, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ann, _ := diary(t)
				wantCode(t, call(t.Context(), ann, ann.restartFailing(read, demes.CodeStorage)), demes.CodeStorage, "")
			})
		})
	}
}

func (f *flaky) Event(id demes.ChatID, event demes.EventID) (journal.Entry, bool, error) {
	if err := f.check("Event"); err != nil {
		return journal.Entry{}, false, err
	}
	return f.Store.Event(id, event)
}

func TestAChatThatCannotBeReadDoesNothingAndGoesOnAfterwards(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, id := diary(t)
		event := ann.writes(id, "kept")
		store := ann.restartFailing("nothing", demes.CodeStorage)
		time.Sleep(5 * time.Second)

		store.fail("Event", demes.CodeStorage)
		if err := ann.DeleteHere(t.Context(), id, event); !errors.Is(err, &demes.Error{Code: demes.CodeStorage}) {
			t.Fatalf("deleting while the store cannot be read: %v, want the store's error", err)
		}
		store.fail("Load", demes.CodeStorage)
		time.Sleep(10 * time.Second)
		if v, _ := ann.Chat(t.Context(), id); v.Problem == nil || v.Problem.Code != demes.CodeStorage {
			t.Fatalf("the chat shows the problem %v, want that of the store", v.Problem)
		}

		store.heal()
		time.Sleep(time.Minute)
		ann.writes(id, "later")
		time.Sleep(time.Second)
		if got := ann.texts(id); !slices.Equal(got, []string{"kept", "later"}) {
			t.Errorf("the chat has %q, want both messages", got)
		}
	})
}

func (f *flaky) Amends(id demes.ChatID, targets []demes.EventID) ([]journal.Entry, error) {
	if err := f.check("Amends"); err != nil {
		return nil, err
	}
	return f.Store.Amends(id, targets)
}

func TestAMessageWhoseEditsCannotBeReadIsNotShownWithoutThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, id := diary(t)
		event := ann.writes(id, "old text")
		ann.ok(ann.EditMessage(t.Context(), id, event, "new text"))
		store := ann.restartFailing("nothing", demes.CodeStorage)
		time.Sleep(5 * time.Second)

		store.fail("Amends", demes.CodeStorage)
		if v, err := ann.FindMessage(t.Context(), id, event); !errors.Is(err, &demes.Error{Code: demes.CodeStorage}) {
			t.Errorf("the message is %q, with the error %v; want the store's error", v.Text, err)
		}
		store.heal()
		time.Sleep(5 * time.Second)
		if v, err := ann.FindMessage(t.Context(), id, event); err != nil || v.Text != "new text" {
			t.Errorf("after the store has healed, the message is %q, %v", v.Text, err)
		}
	})
}

// keyless is the store of a device that has not been able to decrypt one message.
type keyless struct {
	node.Store
	lacks demes.EventID
}

func (k keyless) Settled(id demes.ChatID, from uint64, limit int) ([]journal.Entry, error) {
	entries, err := k.Store.Settled(id, from, limit)
	for i, entry := range entries {
		if entry.Event != nil && entry.Event.ID == k.lacks {
			sealed := *entry.Event
			sealed.Plain = nil
			entries[i].Event = &sealed
		}
	}
	return entries, err
}

// A late guest can have the keys of an edit, and lack those of its message. The chat then shows the edit.
func TestASavedChatHasAMessageOfWhichOnlyTheEditIsReadable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, id := diary(t)
		event := ann.writes(id, "old text")
		ann.ok(ann.EditMessage(t.Context(), id, event, "new text"))
		time.Sleep(5 * time.Second)
		ann.close()
		ann.config.Store = keyless{ann.store, event}
		ann.open()
		wantSaved(t, ann, id, transcript.Part{}, "new text")
		wantSaved(t, ann, id, transcript.Part{Hide: []uint64{1}}, "")
	})
}
