package node_test

import (
	"crypto/ed25519"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/text/tokenize"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/view/live"
	"github.com/demes-chat/demes/internal/wire"
)

// feedReader is Ann's feed of a chat, without a node. The test writes the log.
type feedReader struct {
	t       *testing.T
	store   *journaltest.MemoryStore
	cfg     view.Config
	now     demes.Now
	invited []demes.PersonView
	chat    *chat.Chat
	id      demes.ChatID
	feed    *view.Feed
	events  <-chan demes.LiveEvent
	said    uint64         // messages
	replyTo *demes.EventID // what the next messages answer
}

func newFeedReader(t *testing.T, title string) *feedReader {
	r := &feedReader{t: t, store: journaltest.NewMemoryStore(), now: demes.Now{Mono: 1_000, Wall: 1_700_000_000_000}}
	me := orPanic(profile.Open(r.store, "Ann", r.now))
	r.cfg = view.Config{
		HasDropped: func(demes.ChatID, demes.DeviceID) bool { return false },
		Store:      r.store, Me: me, Verified: orPanic(profile.OpenVerified(r.store)), Consent: orPanic(profile.OpenConsent(r.store, me.Account, nil)),
		ServerRequest: func(demes.ChatID) *demes.ServerRequestView { return nil },
		Hub:           live.NewHub(), Invited: func(demes.ChatID) []demes.PersonView { return r.invited },
		MailSettings:   func() demes.NetworkSettings { return demes.NetworkSettings{} },
		IsBeingFounded: func(demes.ChatID) bool { return false },
		IsMoving:       func() bool { return false },
		Offers:         func(demes.ChatID) view.Offers { return view.Offers{} },
		Now:            func() demes.Now { return r.now }, Log: slog.New(slog.DiscardHandler),
	}
	own := session.Config{Key: me.Key, Cert: me.Cert, Log: r.store, Rand: rand.Uint64, Salt: func() (salt [16]byte) { return salt }}
	r.chat = orPanic(chat.Create(own, r.now, title, "Ann", [16]byte{}, nil))
	r.id = orPanic(demes.ParseChatID(r.chat.View().ID))
	r.events, _ = r.cfg.Hub.Subscribe(t.Context(), "", live.FromNow)
	r.restart()
	return r
}

func orPanic[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// restart makes a new feed on the same store.
func (r *feedReader) restart() {
	r.feed = orPanic(view.Open(r.cfg)).New(r.id, func(*chat.Chat) {})
	r.feed.Build(r.chat)
	r.heard()
}

// settle stores messages of another device, a second apart, and returns the output that tells of them.
func (r *feedReader) settle(texts ...string) *session.Output {
	r.t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	batch, notice := &journal.Batch{Chat: r.id}, session.Notice{Kind: session.NoticeSettled}
	for _, text := range texts {
		r.said++
		r.now.Wall += 1_000
		id := demes.EventID{Device: demes.DeviceID(key.Public().(ed25519.PublicKey)), Seq: r.said}
		content := &wire.MessageContent{Text: text}
		if r.replyTo != nil {
			content.ReplyTo = wire.PutRef(*r.replyTo)
		}
		plain, commit := wire.PutContent([16]byte{}, content)
		e := wire.Seal(key, wire.Draft{Chat: r.id, ID: id, Kind: demes.KindMessage, SentAt: r.now.Wall, Content: commit, Payload: []byte("encrypted")})
		e.Plain = plain
		batch.Settled = append(batch.Settled, journal.Entry{Index: r.said, Position: r.said, LogMs: r.now.Wall, Event: e})
		batch.Contents = append(batch.Contents, journal.Content{Event: id, Plain: plain, SentMs: r.now.Wall})
		notice.Ids = append(notice.Ids, id)
	}
	if err := r.store.Commit([]*journal.Batch{batch}); err != nil {
		r.t.Fatal(err)
	}
	return &session.Output{Batch: batch, Notices: []session.Notice{notice}}
}

// heard returns the live events since the last call.
func (r *feedReader) heard() (events []demes.LiveEvent) {
	for len(r.events) > 0 {
		events = append(events, <-r.events)
	}
	return events
}

// notified returns what the notifications since the last call quote.
func (r *feedReader) notified() (texts []string) {
	for _, e := range r.heard() {
		if note, is := e.Detail.(demes.NotifyView); is {
			texts = append(texts, note.Text)
		}
	}
	return texts
}

func TestADeskSaysWhichMessagesNotify(t *testing.T) {
	longtest.OrRace(t)
	mentions, none, later := demes.NotifyMentions, demes.NotifyNone, time.UnixMilli(1_800_000_000_000)
	for _, test := range []struct {
		name string
		desk demes.DeskChange
		text string
		want []string
	}{
		{"any message, without its marks", demes.DeskChange{}, "**hello**", []string{"hello"}},
		{"a mention", demes.DeskChange{Notify: &mentions}, "hello @ann!", []string{"hello @ann!"}},
		{"a longer name", demes.DeskChange{Notify: &mentions}, "hello @anna", nil},
		{"an e-mail address", demes.DeskChange{Notify: &mentions}, "info@ann.example", nil},
		{"code", demes.DeskChange{Notify: &mentions}, "`@Ann`", nil},
		{"no spaces", demes.DeskChange{Notify: &mentions}, "请@Ann看", []string{"请@Ann看"}},
		{"none wanted", demes.DeskChange{Notify: &none}, "@Ann", nil},
		{"muted", demes.DeskChange{MutedUntil: &later}, "@Ann", nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := newFeedReader(t, "Ducks")
			orPanic(r.feed.ChangePrefs(r.chat, test.desk))
			r.restart()
			r.feed.Publish(r.chat, r.settle(test.text))
			if got := r.notified(); !slices.Equal(got, test.want) {
				t.Errorf("notified of %q, want %q", got, test.want)
			}
			if got := r.feed.Build(r.chat).Desk.Unread; got != 1 {
				t.Errorf("%d messages are unread, want 1", got)
			}
		})
	}
}

func TestADraftThatCannotBeStoredIsNotShown(t *testing.T) {
	r, draft, full := newFeedReader(t, "Ducks"), "not finished", errors.New("the disk is full")
	r.store.Fail(full)
	if _, err := r.feed.ChangePrefs(r.chat, demes.DeskChange{Draft: &draft}); !errors.Is(err, full) {
		t.Errorf("storing the draft: %v, want %v", err, full)
	}
	if got := r.feed.Build(r.chat).Desk.Draft; got != "" {
		t.Errorf("the draft is %q, want none", got)
	}
}

func TestChangesOfMembersAreGathered(t *testing.T) {
	r := newFeedReader(t, "Ducks")
	change := func() int {
		r.feed.Publish(r.chat, &session.Output{Notices: []session.Notice{{Kind: session.NoticeMembers}}})
		r.feed.Update(r.chat)
		return len(r.heard())
	}
	if first, next := change(), change()+change(); first != 1 || next != 0 {
		t.Fatalf("%d events for the first change and %d for the next two, want 1 and 0", first, next)
	}
	r.now.Mono = r.feed.Due()
	r.feed.Update(r.chat)
	if got := r.heard(); len(got) != 1 || r.feed.Due() != 0 {
		t.Errorf("when they are due: %d events, and the next at %d; want 1, and none", len(got), r.feed.Due())
	}
}

func TestAHiddenChatPublishesNothing(t *testing.T) {
	r := newFeedReader(t, "Ducks")
	if first, second := r.feed.Hide(), r.feed.Hide(); !first || second {
		t.Errorf("hiding twice reports %v and %v, want true and false", first, second)
	}
	r.feed.Publish(r.chat, r.settle("hello"))
	r.feed.ShowMembers(r.chat)
	if got := r.heard(); len(got) > 0 {
		t.Errorf("published %+v", got)
	}
}

func TestAChatWithoutATitleIsNamedAfterWhoIsInvited(t *testing.T) {
	r := newFeedReader(t, "")
	if got := r.feed.Last(); got.Title != demes.EmptyTitle || !got.Empty {
		t.Errorf("alone, the title is %q and empty is %v, want an empty chat", got.Title, got.Empty)
	}
	r.invited = []demes.PersonView{{Name: "Bo"}}
	if got := r.feed.Build(r.chat); got.Title != "Bo" || got.Empty {
		t.Errorf("the title is %q and empty is %v, want Bo", got.Title, got.Empty)
	}
}

func TestMessagesAreReadByPageTimeAndWord(t *testing.T) {
	r := newFeedReader(t, "Ducks")
	start, messages := r.now.Wall, r.feed.Messages()
	r.settle("one duck", "two geese", "three ducks", "four swans")
	page := orPanic(messages.Page(r.chat, 1, 0, 2, 0))
	if got := page.Messages; len(got) != 2 || got[0].Text != "two geese" || got[1].Text != "three ducks" || page.Head.Position != 4 {
		t.Errorf("two messages after the first: %+v", page)
	}
	if got := orPanic(messages.PositionBefore(start + 2_500)); got != 2 {
		t.Errorf("position %d is the last of 2.5 s, want 2", got)
	}
	words := tokenize.Parse("duck")
	indexed := orPanic(r.store.Search(journal.Query{Terms: words.Terms(), Limit: 10}))
	hits := orPanic(messages.VisibleHits(r.chat, indexed, demes.SearchQuery{}, words))
	if len(hits) != 2 || hits[0].Snippet != "three ducks" || hits[1].Snippet != "one duck" {
		t.Errorf("a search for duck finds %+v", hits)
	}
	if _, err := messages.Lookup(r.chat, demes.EventID{Seq: 9}); !errors.Is(err, &demes.Error{Code: demes.CodeUnknownMessage}) {
		t.Errorf("an unknown message: %v", err)
	}
}

func TestListenersLoadAnewIfAChangedMessageCannotBeRead(t *testing.T) {
	r := newFeedReader(t, "Ducks")
	changed := session.Notice{Kind: session.NoticeMessage, Event: r.settle("hello").Notices[0].Ids[0]}
	if err := r.store.Close(); err != nil { // every read fails
		t.Fatal(err)
	}
	r.feed.Publish(r.chat, &session.Output{Notices: []session.Notice{changed}})
	r.feed.Update(r.chat)
	if got := r.heard(); len(got) != 1 || got[0].Type != "reset" {
		t.Errorf("published %+v, want one reset", got)
	}
}
