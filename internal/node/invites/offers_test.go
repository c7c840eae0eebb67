package invites_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/wire"
)

var (
	ducks = demes.ChatID{1}
	bo    = demes.PersonView{Account: demes.AccountID{2}.String(), Name: "Bo"}
)

var guestBo = invites.Guest{Account: demes.AccountID{2}, Name: bo.Name, Devices: 1}

// inviter has one chat, and has invited Bo to it. It implements invites.Chats.
type inviter struct {
	t      *testing.T
	offers *invites.Offers
	store  *journaltest.MemoryStore
	now    demes.Now

	chat    invites.Chat
	deleted bool
	links   byte                        // made so far
	status  map[[32]byte]invites.Status // of those that are not valid

	inherited invites.Status // of the links that other devices have made

	guests    []invites.Guest  // of the links so far
	submitted int              // how often prekeys were
	prekeys   *invites.Prekeys // of Bo; nil: the server does not answer

	blocked bool             // Bo
	answer  *wire.JoinAnswer // of Bo; nil: offline
	got     []*wire.Link     // by Bo
}

func newInviter(t *testing.T) *inviter {
	i := &inviter{t: t, chat: invites.Chat{NextIndex: 7}, store: journaltest.NewMemoryStore(), status: map[[32]byte]invites.Status{}}
	i.restart()
	if err := i.offers.Add(t.Context(), ducks, guestBo); err != nil {
		t.Fatal(err)
	}
	return i
}

func (i *inviter) restart() {
	var err error
	i.offers, err = invites.OpenOffers(invites.Config{
		Values: i.store, Chats: i, IsBlocked: func(demes.AccountID) bool { return i.blocked },
		Hurry: func() {}, Now: func() demes.Now { return i.now }, Log: slog.New(slog.DiscardHandler),
		Sleeps: func(fmt.Stringer) func() bool { return func() bool { return false } },
	})
	if err != nil {
		i.t.Fatal(err)
	}
}

// after lets time pass, and sends the offers.
func (i *inviter) after(d time.Duration) {
	i.now.Mono, i.now.Wall = i.now.Mono+d.Milliseconds(), i.now.Wall+d.Milliseconds()
	if err := i.offers.Send(i.t.Context()); err != nil {
		i.t.Fatal(err)
	}
}

// cancel cancels the links of all open offers.
func (i *inviter) cancel(how invites.Status) {
	for key := range i.offers.Names() {
		i.status[key] = how
	}
}

func (i *inviter) State(context.Context, demes.ChatID) (invites.Chat, error) {
	if i.deleted {
		return invites.Chat{IsOut: true}, nil
	}
	return i.chat, nil
}

func (i *inviter) Mail(context.Context, demes.AccountID, *wire.Link, bool) invites.Mailing {
	return invites.Unposted
}
func (i *inviter) Admit(context.Context, *wire.Link, [][]byte) { i.submitted++ }
func (i *inviter) Dismiss(context.Context, demes.ChatID, demes.AccountID) error {
	return nil
}
func (i *inviter) Withdraw(context.Context, demes.ChatID, demes.AccountID) {}
func (i *inviter) CancelUnused(context.Context, demes.ChatID, string)      {}
func (i *inviter) Show(context.Context, demes.ChatID)                      {}

func (i *inviter) InviteByName(_ context.Context, id demes.ChatID, guest invites.Guest, validFor time.Duration) (string, error) {
	i.guests = append(i.guests, guest)
	i.links++
	link := &wire.Link{
		Chat: id[:], Account: make([]byte, 32), Secret: append(make([]byte, 15), i.links),
		NotAfterMs: i.now.Wall + validFor.Milliseconds(), Contacts: []*wire.Contact{{Device: make([]byte, 32)}},
	}
	return wire.PutLink(link), nil
}

func (i *inviter) Status(_ context.Context, _ demes.ChatID, key [32]byte, _ demes.AccountID) (invites.Status, error) {
	return i.status[key], nil
}

func (i *inviter) InheritedStatus(context.Context, demes.ChatID, demes.AccountID) (invites.Status, error) {
	return i.inherited, nil
}

func (i *inviter) Offer(_ context.Context, _ demes.AccountID, question []byte) *wire.JoinAnswer {
	if ask := (&wire.JoinAsk{}); i.answer != nil && wire.Unmarshal(question, ask) == nil {
		i.got = append(i.got, ask.GetOffer())
	}
	return i.answer
}

func TestAnOfferWaitsForItsPersonAndIsRepeatedSeldom(t *testing.T) {
	i := newInviter(t)
	i.after(time.Hour)
	i.restart()
	i.answer = &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
	for n, step := range []struct {
		wait time.Duration
		want int
	}{{time.Second, 1}, {59 * time.Second, 1}, {time.Second, 2}} {
		i.after(step.wait)
		if len(i.got) != step.want {
			t.Errorf("at look %d Bo has got %d offers, want %d", n+1, len(i.got), step.want)
		}
	}
	if got := i.offers.Of(ducks); len(got) != 1 || got[0] != bo {
		t.Errorf("invited are %v, want Bo", got)
	}
}

func (i *inviter) admit(person demes.PersonView) {
	account, err := demes.ParseAccountID(person.Account)
	if err != nil {
		i.t.Fatal(err)
	}
	i.chat.People = map[demes.AccountID]invites.Presence{account: invites.Admitted}
}

func TestAnOfferIsClosed(t *testing.T) {
	for name, event := range map[string]func(*inviter){
		"its person is in":      func(i *inviter) { i.admit(bo) },
		"its person refuses":    func(i *inviter) { i.answer = &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED} },
		"its person is blocked": func(i *inviter) { i.blocked = true },
		"its link is cancelled": func(i *inviter) { i.cancel(invites.Cancelled) },
		"its link has expired":  func(i *inviter) { i.now.Wall += (91 * 24 * time.Hour).Milliseconds() },
		"the inviter has left":  func(i *inviter) { i.chat.IsOut = true },
		"the chat is deleted":   func(i *inviter) { i.deleted = true },
	} {
		t.Run(name, func(t *testing.T) {
			i := newInviter(t)
			event(i)
			i.after(time.Second)
			i.restart()
			if len(i.offers.Of(ducks)) > 0 {
				t.Error("Bo is still invited")
			}
		})
	}
}

func TestARenewedOfferEndsWhenTheFirstWould(t *testing.T) {
	i := newInviter(t)
	i.answer = &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
	i.after(time.Second)
	i.cancel(invites.Renewable)
	i.after(time.Hour)
	i.after(time.Second)
	if len(i.got) != 2 || string(i.got[0].GetSecret()) == string(i.got[1].GetSecret()) || i.got[0].GetNotAfterMs() != i.got[1].GetNotAfterMs() {
		t.Errorf("Bo has got %v, want two links with the same end", i.got)
	}
}

func TestARenewedOfferKeepsWhereItsGuestWasAdded(t *testing.T) {
	for isPrivate, want := range map[bool]uint64{false: 7, true: invites.AtFounding} {
		i := newInviter(t)
		i.chat.IsUntitled, i.chat.NextIndex = isPrivate, 20
		i.restart()
		i.cancel(invites.Renewable)
		i.after(time.Second)
		if len(i.guests) != 2 || i.guests[0].AddedAt != 0 || i.guests[1].AddedAt != want {
			t.Errorf("private: %v: the links are for %+v, want the second from %d", isPrivate, i.guests, want)
		}
	}
}

func TestTheOfferOfAPrivateChatIsRenewedWhenItExpires(t *testing.T) {
	i := newInviter(t)
	i.chat.IsUntitled = true
	i.answer = &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
	i.after(91 * 24 * time.Hour)
	i.after(time.Second)
	if len(i.got) != 1 || i.got[0].GetNotAfterMs() < i.now.Wall+(89*24*time.Hour).Milliseconds() {
		t.Errorf("Bo has got %v, want one link for 90 more days", i.got)
	}
}

func TestAnInheritedOfferIsSentOnlyOnceTheFirstHasLapsed(t *testing.T) {
	for name, want := range map[string]struct {
		first        invites.Status
		got, invited int
	}{
		"valid": {invites.Valid, 0, 1}, "lapsed": {invites.Renewable, 1, 1}, "cancelled": {invites.Cancelled, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			i := newInviter(t)
			i.chat.IsUntitled, i.inherited = true, want.first
			i.answer = &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
			if err := errors.Join(i.offers.Forget(ducks), i.offers.Inherit(ducks, bo)); err != nil {
				t.Fatal(err)
			}
			i.restart()
			i.after(time.Second)
			i.after(time.Second)
			if invited := len(i.offers.Of(ducks)); len(i.got) != want.got || invited != want.invited {
				t.Errorf("Bo has got %d links and is invited %d times, want %d and %d", len(i.got), invited, want.got, want.invited)
			}
		})
	}
}

func TestAnOfferChangesOnlyOnceThatIsStored(t *testing.T) {
	i, full := newInviter(t), errors.New("the disk is full")
	i.store.Fail(full)
	if err := i.offers.Forget(ducks); !errors.Is(err, full) || len(i.offers.Of(ducks)) != 1 {
		t.Errorf("forgetting on a full disk: %v, and %v are invited; want the error, and Bo", err, i.offers.Of(ducks))
	}
	i.store.Fail(nil)
	if err := i.offers.Add(t.Context(), ducks, guestBo); err != nil || len(i.offers.Of(ducks)) != 1 {
		t.Errorf("inviting Bo again: %v, and %v are invited; want Bo once", err, i.offers.Of(ducks))
	}
}

func TestPrekeysThatAChatDoesNotAdmitLeaveAnOrdinaryOffer(t *testing.T) {
	i := newInviter(t)
	i.addBoWithPrekeys()
	i.prekeys = &invites.Prekeys{Letters: [][]byte{{1}}, IsComplete: true}
	i.after(time.Second)
	i.after(time.Minute)
	i.restart()
	i.after(time.Minute)
	if i.submitted != 2 || len(i.got) > 0 || i.offers.ProgressOf(ducks).NeedsAuthor {
		t.Fatalf("while the mailbox is unread, %d submissions and %d offers", i.submitted, len(i.got))
	}
	i.chat.IsRead = true
	i.after(time.Minute)
	i.after(time.Second)
	if len(i.got) != 1 || !i.offers.ProgressOf(ducks).NeedsAuthor {
		t.Errorf("then %d offers, and the progress %+v", len(i.got), i.offers.ProgressOf(ducks))
	}
}

func (i *inviter) Prekeys(context.Context, demes.AccountID) (invites.Prekeys, bool) {
	return *cmp.Or(i.prekeys, &invites.Prekeys{}), i.prekeys != nil
}

func (i *inviter) addBoWithPrekeys() {
	guest := guestBo
	guest.MayHavePrekeys, i.answer = true, &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
	if err := i.offers.Add(i.t.Context(), ducks, guest); err != nil {
		i.t.Fatal(err)
	}
}

func TestAnOfferWaitsForPrekeysOnlyWhileTheMailboxIsUnreadAndBriefly(t *testing.T) {
	i := newInviter(t)
	i.addBoWithPrekeys()
	i.after(time.Minute)
	i.after(time.Hour)
	if len(i.got) > 0 {
		t.Fatal("the offer is sent before the server could answer")
	}
	i.chat.IsRead = true
	i.after(time.Minute)
	i.after(time.Second)
	if len(i.got) != 1 || i.submitted > 0 || !i.offers.ProgressOf(ducks).NeedsAuthor {
		t.Errorf("then %d offers and %d submissions, and the progress %+v", len(i.got), i.submitted, i.offers.ProgressOf(ducks))
	}
}
