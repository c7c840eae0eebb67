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
	"github.com/demes-chat/demes/internal/longtest"
)

func (p *party) unread(id demes.ChatID) int { return p.chat(id).Desk.Unread }

// TestUnreadAndDraftsAreTheNodes has every browser see the same, also after a restart.
func TestUnreadAndDraftsAreTheNodes(t *testing.T) {
	w := newWorld(t)
	id, all := w.group("Alice", "Bob")
	alice, bob := all[0], all[1]
	ctx := context.Background()
	bob.say(id, "one")
	bob.say(id, "two")
	alice.say(id, "my own")
	w.settled(id, 3, alice, bob)
	w.until("Alice has two unread", func() bool { return alice.unread(id) == 2 })
	if n := bob.unread(id); n != 1 {
		t.Errorf("Bob has %d unread, want 1", n)
	}
	if err := alice.MarkRead(ctx, id, alice.chat(id).Position); err != nil {
		t.Fatal(err)
	}
	alice.hears("that all is read", func(e demes.LiveEvent) bool {
		desk, is := e.Detail.(demes.DeskView)
		return e.Type == "desk" && is && desk.Unread == 0
	})
	draft := "not finished"
	if _, err := alice.SetDesk(ctx, id, demes.DeskChange{Draft: &draft}); err != nil {
		t.Fatal(err)
	}
	bob.say(id, "three")
	w.settled(id, 4, alice, bob)
	alice.close()
	alice.open()
	w.until("Alice's desk is as she left it", func() bool {
		desk := alice.chat(id).Desk
		return desk.Draft == draft && desk.Unread == 1 && desk.Read == 3
	})
	if _, err := alice.SetDesk(ctx, demes.ChatID{1}, demes.DeskChange{}); !errors.Is(err, &demes.Error{Code: demes.CodeUnknownChat}) {
		t.Errorf("a draft for an unknown chat: %v", err)
	}
}

func TestNotificationsAreAsTheUserWantsThem(t *testing.T) {
	w := newWorld(t)
	id, all := w.group("Alice", "Bob")
	alice, bob := all[0], all[1]
	said, title := 0, "Ducks"
	// told is what notifications quote of what Bob says.
	told := func(texts ...string) (out string) {
		t.Helper()
		for _, text := range texts {
			bob.say(id, text)
			said++
		}
		w.settled(id, said, alice, bob)
		alice.hears("the last message", func(e demes.LiveEvent) bool {
			for _, m := range e.Messages {
				if m.Text == texts[len(texts)-1] {
					return true
				}
			}
			return false
		})
		alice.mu.Lock()
		defer alice.mu.Unlock()
		for _, e := range alice.seen {
			if n, is := e.Detail.(demes.NotifyView); is && e.Type == "notify" {
				if n.From != "Bob" || n.Title != title {
					t.Errorf("a notification says %+v", n)
				}
				out += n.Text + "\n"
			}
		}
		alice.seen = nil
		return out
	}
	set := func(level demes.NotifyLevel, muted time.Time) {
		t.Helper()
		if _, err := alice.SetDesk(context.Background(), id, demes.DeskChange{Notify: &level, MutedUntil: &muted}); err != nil {
			t.Fatal(err)
		}
	}
	if got := told("hello"); got != "hello\n" {
		t.Errorf("told of %q, want one notification", got)
	}
	set(demes.NotifyMentions, time.Time{})
	if got := told("hello all", "hello @alicea", "hello @alice!"); strings.Contains(got, "all") || strings.Contains(got, "alicea") || !strings.Contains(got, "@alice!") {
		t.Errorf("told of %q, want the mention alone", got)
	}
	set(demes.NotifyNone, time.Time{})
	if got := told("@Alice?"); got != "" {
		t.Errorf("told of %q, want nothing", got)
	}
	set(demes.NotifyAll, time.Now().Add(time.Hour))
	if got := told("@Alice??"); got != "" {
		t.Errorf("told of %q while it is muted", got)
	}
	set(demes.NotifyAll, time.Time{})
	title = "Geese"
	if err := alice.Retitle(context.Background(), id, title); err != nil {
		t.Fatal(err)
	}
	w.until("the chat has its new title", func() bool { return alice.chat(id).Title == title })
	if got := told("bye"); got != "bye\n" {
		t.Errorf("told of %q after the chat was renamed, want one notification", got)
	}
}

func TestWhatIsMarkedNotifiesAndSoDoesAPhoto(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		w.files = true
		id, all := w.group("Ben Lee", "Ann")
		ben, ann := all[0], all[1]
		done := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		told := func(want ...string) {
			t.Helper()
			time.Sleep(5 * time.Second)
			ben.mu.Lock()
			defer ben.mu.Unlock()
			var got []string
			for _, e := range ben.seen {
				if n, is := e.Detail.(demes.NotifyView); is && n.Change == nil {
					got = append(got, n.Text)
				}
			}
			ben.seen = nil
			if !slices.Equal(got, want) {
				t.Errorf("told of %q, want %q", got, want)
			}
		}
		done(ann.SendFile(ctx, id, demes.NewFile{Name: "a.png", Type: "image/png"}, -1, strings.NewReader("x"), ""))
		told("photo")
		done(ann.SendFile(ctx, id, demes.NewFile{Name: "plan.txt", Type: "text/plain"}, -1, strings.NewReader("y"), ""))
		told("plan.txt")

		done(ben.SetDesk(ctx, id, demes.DeskChange{Notify: new(demes.NotifyMentions)}))
		ann.say(id, "@Ben\u00a0Lee")
		told("@Ben\u00a0Lee")
		if marked := ben.messages(id, 1)[0].Tree[0].Children[0]; !slices.Equal(marked.Accounts, []string{ben.Describe().Account}) {
			t.Errorf("the mention is %+v, want Ben's account", marked)
		}
		message, err := demes.ParseEventID(ann.say(id, "info@ben.example").ID)
		told()
		done(nil, errors.Join(err, ann.EditMessage(ctx, id, message, "ask @ben")))
		told("ask @ben")
	})
}

// TestArchivedChatComesBackWithANotification has a muted chat stay in the archive.
func TestArchivedChatComesBackWithANotification(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob")
		alice, bob := all[0], all[1]
		yes := true
		set := func(change demes.DeskChange) demes.DeskView {
			t.Helper()
			desk, err := alice.SetDesk(context.Background(), id, change)
			if err != nil {
				t.Fatal(err)
			}
			return desk
		}
		if desk := set(demes.DeskChange{Pinned: &yes}); !desk.Pinned {
			t.Errorf("a pinned chat is shown as %+v", desk)
		}
		if desk := set(demes.DeskChange{Archived: &yes}); !desk.Archived || desk.Pinned {
			t.Errorf("archived after it was pinned, a chat is shown as %+v", desk)
		}
		later, never := time.Now().Add(time.Hour), time.Time{}
		set(demes.DeskChange{MutedUntil: &later})
		bob.say(id, "nobody hears this")
		w.until("Alice has the message", func() bool { return alice.unread(id) == 1 })
		if !alice.chat(id).Desk.Archived {
			t.Error("a muted chat came out of the archive")
		}
		set(demes.DeskChange{MutedUntil: &never})
		bob.say(id, "hello")
		alice.hears("that the chat is back", func(e demes.LiveEvent) bool {
			desk, is := e.Detail.(demes.DeskView)
			return e.Type == "desk" && is && !desk.Archived
		})
		set(demes.DeskChange{Archived: &yes})
		if desk := set(demes.DeskChange{Pinned: &yes}); desk.Archived || !desk.Pinned {
			t.Errorf("pinned after it was archived, a chat is shown as %+v", desk)
		}
	})
}

func TestPositionBeforeATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var hours atomic.Int64
		alice := w.add("Alice", shiftedClock(&hours))
		ctx := context.Background()
		v, err := alice.FoundLive(ctx, "Diary")
		if err != nil {
			t.Fatal(err)
		}
		id, start := parse(v.ID), time.Now()
		for hour := range 6 { // two messages each hour
			hours.Store(int64(hour))
			alice.say(id, "one")
			alice.say(id, "two")
			w.settled(id, 2*(hour+1), alice)
		}
		for _, test := range []struct {
			after time.Duration
			want  uint64
		}{{-time.Hour, 0}, {30 * time.Minute, 2}, {150 * time.Minute, 6}, {24 * time.Hour, 12}} {
			got, err := alice.PositionBefore(ctx, id, start.Add(test.after))
			if err != nil || got != test.want {
				t.Errorf("before %v stands position %d, %v; want %d", test.after, got, err, test.want)
			}
		}
	})
}
