package mailbox

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/mailbox/nostr"
	"github.com/demes-chat/demes/internal/feature/mailbox/relaytest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestARequestThatTheChatDropsIsRetriedForSomeMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := relaytest.NewNetwork()
		relay := network.Add("wss://one.example")
		ms := &Mailboxes{cfg: Config{Key: make([]byte, 64)}, client: nostr.New(nostr.Config{Dial: network.Dial})}
		defer ms.Close()
		var submitted []time.Duration
		began := time.Now()
		co := ms.Courier(demes.ChatID{}, func(context.Context, func(*chat.Chat, demes.Now) error, func(*chat.Chat) error) error {
			submitted = append(submitted, time.Since(began))
			return nil
		}, nil)
		co.invites = &openBox{mail: ms.client.Open([]string{relay.URL}, []nostr.Secret{{1}}, nil)}
		co.reported.read, co.state.members.checked = true, true
		co.guests.open = map[demes.DeviceID]*guest{{1}: {letter: &wire.LetterBody{Number: 1}}}
		time.Sleep(time.Second)

		for end := time.After(time.Hour); end != nil; {
			co.reportRead(t.Context(), co.reported)
			select {
			case <-co.wake:
			case <-end:
				end = nil
			}
		}
		if n := len(submitted); n < 5 || submitted[1] > 3*time.Second || submitted[n-1] > 10*time.Minute {
			t.Errorf("the request was submitted after %v, want a retry within seconds and none after some minutes", submitted)
		}
	})
}

func TestTheFallbacksAreTheNewestRequestsOfTheOtherBoxes(t *testing.T) {
	boxOf := map[rune]nostr.Secret{'1': {'c'}, '2': {'b'}, '3': {'b'}, '4': {'a'}, '5': {'a'}}
	for _, arrivals := range []string{"12345", "54321", "45123", "34512", "42531", "531531"} {
		var newest *guest
		for _, number := range arrivals {
			newest = withRequest(newest, &guest{letter: &wire.LetterBody{Number: uint64(number - '0')}, box: boxOf[number]})
		}
		if got := requestNumbers(newest); !slices.Equal(got, []uint64{5, 3, 1}) {
			t.Errorf("after %s come the requests %v, want 5, 3 and 1", arrivals, got)
		}
	}
}

func TestOnlyTheNewestRequestsOfAGuestAreKept(t *testing.T) {
	var newest *guest
	for number := range byte(maxRequestsPerGuest + 1) {
		newest = withRequest(newest, &guest{letter: &wire.LetterBody{Number: uint64(number)}, box: nostr.Secret{number}})
	}
	if got := requestNumbers(newest); len(got) != maxRequestsPerGuest || slices.Contains(got, 0) {
		t.Errorf("the requests are %v, want all but the oldest", got)
	}
}

func requestNumbers(newest *guest) (numbers []uint64) {
	for one := newest; one != nil; one = one.fallback {
		numbers = append(numbers, one.letter.GetNumber())
	}
	return numbers
}
