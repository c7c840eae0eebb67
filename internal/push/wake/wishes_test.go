package wake

import (
	"errors"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// browser is a subscribed Service with what it depends on.
type browser struct {
	*Service
	diskErr error
	changes int
}

func (*browser) Value(storekey.Profile) ([]byte, error) {
	return []byte(`{"on":true,"endpoint":"https://push.example/1"}`), nil
}

func (b *browser) SetValue(storekey.Profile, []byte) error { return b.diskErr }

var friendsChat, strangersChat = demes.ChatID{1}, demes.ChatID{2}

func newBrowser(t *testing.T) *browser {
	b := &browser{}
	isFromStranger := func(id demes.ChatID) bool { return id == strangersChat }
	b.Service = Open(Config{Store: b, Browser: true, OnChanged: func() { b.changes++ }, IsFromStranger: isFromStranger})
	t.Cleanup(b.Close)
	return b
}

func TestAnOfferedJoinGivesTheSubscriptionOnlyToAKnownServerForAKnownPerson(t *testing.T) {
	b, known, unknown := newBrowser(t), demes.DeviceID{1}, demes.DeviceID{2}
	b.addServer(known)
	for _, c := range []struct {
		name            string
		chat            demes.ChatID
		server          demes.DeviceID
		isOffered, want bool
	}{
		{"the user's own join", strangersChat, unknown, false, true},
		{"a friend's offer", friendsChat, known, true, true},
		{"a friend's offer with another server", friendsChat, unknown, true, false},
		{"a stranger's offer", strangersChat, known, true, false},
	} {
		memo := b.GuestMemo(c.chat, c.server, c.isOffered)
		if got := memo.Subscription != nil; got != c.want || memo.Limited != (c.want && c.isOffered) {
			t.Errorf("%s: the note has a subscription: %t, and is limited: %t", c.name, got, memo.Limited)
		}
	}
}

// Each change makes all chats call addServer again.
func TestAServerThatIsNotStoredCausesNoChange(t *testing.T) {
	b := newBrowser(t)
	b.diskErr = errors.New("the disk is full")
	b.addServer(demes.DeviceID{1})
	if b.changes != 0 {
		t.Errorf("a failed write causes %d changes", b.changes)
	}

	b.diskErr, b.changes = nil, 0
	for i := range maxServers + 1 {
		b.addServer(demes.DeviceID{1, byte(i)})
	}
	if b.changes != maxServers {
		t.Errorf("one server too many causes %d changes, want %d", b.changes, maxServers)
	}
}

// The page can subscribe in the middle of a chat's turn, which then ends with a verdict on the former subscription.
func TestASpentSubscriptionDoesNotEndItsReplacement(t *testing.T) {
	b := newBrowser(t)
	spent := wire.Marshal(b.current().subscription())
	b.renew(spent)
	if b.current().isSubscribed() {
		t.Fatal("the spent subscription stays")
	}
	if err := b.Subscribe("https://push.example/2", nil, nil); err != nil {
		t.Fatal(err)
	}
	b.renew(spent)
	if !b.current().isSubscribed() {
		t.Error("the page has to subscribe a third time")
	}
}
