package daemon

import (
	"context"
	"log/slog"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
)

// teller is a node that tells what a test wants.
type teller struct {
	events  chan demes.LiveEvent
	chats   []demes.ChatView
	account demes.AccountView
}

func (n *teller) Account(context.Context) (demes.AccountView, error) { return n.account, nil }

func (n *teller) Skim(ctx context.Context, _ string, _ uint64) (<-chan demes.LiveEvent, bool) {
	out := make(chan demes.LiveEvent)
	go func() {
		defer close(out)
		for {
			select {
			case event := <-n.events:
				out <- event
			case <-ctx.Done():
				return
			}
		}
	}()
	return out, false
}

func (n *teller) Chats(context.Context) ([]demes.ChatView, error) { return n.chats, nil }

func (n *teller) tell(event demes.LiveEvent) {
	n.events <- event
	time.Sleep(countInterval)
	synctest.Wait()
}

// wall is a Notifier that has the texts of its notifications by chat.
type wall map[string]string

func (w wall) Show(chat string, notification demes.NotifyView) error {
	w[chat] = notification.Text
	return nil
}

func (w wall) Withdraw(chat string) { delete(w, chat) }

// pocket is a Phone whose page is hidden or not.
type pocket struct {
	Phone
	hidden bool
}

func (p *pocket) IsHidden() bool { return p.hidden }

// withPages is a chooser for open pages that show every notification while they can be seen.
func withPages(pages *int) chooser {
	return func(_ context.Context, _ demes.LiveEvent, unseen bool, show func() bool) {
		if unseen || *pages == 0 {
			show()
		}
	}
}

func TestAPhoneNotifiesBehindAHiddenPage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, shown, phone := &teller{events: make(chan demes.LiveEvent)}, wall{}, new(pocket)
		s := newScreen(Config{Notify: shown, Phone: phone})
		s.open(t.Context(), node, withPages(new(1)))
		node.tell(demes.LiveEvent{Chat: "a", Detail: demes.NotifyView{Text: "seen"}})
		phone.hidden = true
		node.tell(demes.LiveEvent{Chat: "b", Detail: demes.NotifyView{Text: "unseen"}})
		if want := (wall{"b": "unseen"}); !reflect.DeepEqual(shown, want) {
			t.Errorf("it shows %v, want %v", shown, want)
		}
	})
}

func TestNotificationsAreShownWhileNoPageIsOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, shown, pages := &teller{events: make(chan demes.LiveEvent)}, wall{}, 0
		s := newScreen(Config{Notify: shown, Log: slog.New(slog.DiscardHandler)})
		s.open(t.Context(), node, withPages(&pages))
		notification := func(chat, text string) demes.LiveEvent {
			return demes.LiveEvent{Type: "notify", Chat: chat, Detail: demes.NotifyView{Text: text}}
		}
		for _, step := range []struct {
			what  string
			pages int
			event demes.LiveEvent
			want  wall
		}{
			{"a message", 0, notification("hike", "hello"), wall{"hike": "hello"}},
			{"one that a page shows", 1, notification("hike", "seen"), wall{"hike": "hello"}},
			{"reading another chat", 0, demes.LiveEvent{Type: "withdraw", Chat: "work"}, wall{"hike": "hello"}},
			{"reading it", 0, demes.LiveEvent{Type: "withdraw", Chat: "hike"}, wall{}},
			{"another message", 0, notification("hike", "oops"), wall{"hike": "oops"}},
			{"deleting the chat", 0, demes.LiveEvent{Type: "deleted", Chat: "hike"}, wall{}},
			{"one in another chat", 0, notification("work", "bye"), wall{"work": "bye"}},
		} {
			pages = step.pages
			node.tell(step.event)
			if !reflect.DeepEqual(shown, step.want) {
				t.Fatalf("after %s the notifications are %v, want %v", step.what, shown, step.want)
			}
		}
		s.lock()
		synctest.Wait()
		if len(shown) > 0 {
			t.Errorf("a locked profile shows %v", shown)
		}
	})
}

func TestEachNewHostIsReportedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := &teller{events: make(chan demes.LiveEvent)}
		var reported string
		go reportHosts(t.Context(), node, func(chat demes.ChatView) { reported += chat.ID + ":" + chat.Host.Device + " " })
		for _, host := range []*demes.Peer{{Device: "ann"}, {Device: "ann"}, nil, {Device: "bo"}} {
			node.chats = []demes.ChatView{
				{ID: "group", Host: host, Members: make([]demes.MemberView, 3)},
				{ID: "notes", Host: host, Members: make([]demes.MemberView, 1)},
			}
			node.tell(demes.LiveEvent{Type: "host"})
		}
		if want := "group:ann group:bo "; reported != want {
			t.Errorf("reported %q, want %q", reported, want)
		}
	})
}

func TestAStartAndAMissingHostAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, ann := &teller{events: make(chan demes.LiveEvent)}, demes.Peer{Device: "ann"}
		reports := 0
		go reportHosts(t.Context(), node, func(demes.ChatView) { reports++ })
		started := demes.ChatView{Host: &ann, HostChanges: []demes.HostChangeView{{ID: "start", Host: ann}}}
		for i, chat := range []demes.ChatView{{Host: &ann}, started, {Phase: demes.PhaseLive, WaitingCount: 1, WaitingText: "Ann"}, started} {
			chat.Members = make([]demes.MemberView, 3)
			node.chats = []demes.ChatView{chat}
			node.tell(demes.LiveEvent{Type: "mode"})
			if reports != i+1 {
				t.Fatalf("%d reports after %d changes", reports, i+1)
			}
		}
	})
}

func TestUnreadIsCountedAsThePageDoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := &teller{events: make(chan demes.LiveEvent), chats: []demes.ChatView{
			{ID: "read"},
			{ID: "few", Desk: demes.DeskView{Unread: 1, Notify: demes.NotifyMentions}},
			{ID: "many", Desk: demes.DeskView{Unread: 7}},
			{ID: "silent", Desk: demes.DeskView{Unread: 2, Notify: demes.NotifyNone}},
			{ID: "muted", Desk: demes.DeskView{Unread: 3, MutedUntil: new(time.Now().Add(time.Hour))}},
			{ID: "request", Desk: demes.DeskView{Unread: 4}, Request: &demes.PersonView{}},
			{ID: "blocked", Desk: demes.DeskView{Unread: 5}, Blocked: true},
		}}
		reports := make(chan Unread, 1)
		s := newScreen(Config{Unread: func(now Unread) { reports <- now }})
		s.open(t.Context(), node, nil)
		node.tell(demes.LiveEvent{Type: "hello"})
		if got, want := (<-reports).Chats, []UnreadChat{{ID: "many", Count: 7}, {ID: "few", Count: 1}}; !slices.Equal(got, want) {
			t.Errorf("unread are %v, want %v", got, want)
		}
		if got := (<-reports).Chats; len(got) != 3 || got[1].ID != "muted" {
			t.Errorf("an hour later, unread are %v, want the muted chat too", got)
		}
		s.lock()
		if !reflect.DeepEqual(<-reports, Unread{Locked: true}) {
			t.Error("a locked profile says more than that")
		}
	})
}

func TestAFailedBackupNotifiesOnceUntilOneWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, shown := &teller{events: make(chan demes.LiveEvent)}, wall{}
		newScreen(Config{Notify: shown}).open(t.Context(), node, withPages(new(1)))
		after := func(event string, failed bool, want int) {
			t.Helper()
			node.account.BackupFailed = failed
			node.tell(demes.LiveEvent{Type: event})
			if len(shown) != want {
				t.Errorf("%d notifications are shown, want %d", len(shown), want)
			}
		}
		after("hello", true, 1)
		after("account", false, 0)
		after("account", true, 1)
		clear(shown) // the user closes it
		after("account", true, 0)
	})
}
