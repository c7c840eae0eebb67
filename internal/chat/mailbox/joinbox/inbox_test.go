package joinbox

import (
	"crypto/ed25519"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

func TestARequestThatTheChatDropsIsRetriedForSomeMinutes(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	key, guest := s.Invites(s.A[0], 1, 1, hour), s.A[2]
	d, b := boxesOf(s, s.A[0])
	d.Status.MarkChecked()
	var submitted []timing.Mono
	began := b.now()
	b.owner.MayServe = func(demes.DeviceID) bool { return false }
	b.owner.HandleJoin = func(demes.DeviceID, *wire.JoinAsk) *wire.JoinAnswer {
		submitted = append(submitted, b.now()-began)
		return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
	}
	b.owner.Post = func(_ demes.DeviceID, _ demes.Hash, _ Response, onPosted func()) func() bool {
		onPosted()
		return nil
	}
	answerKey := &wire.EnclosureAsk{Key: wire.EnvelopeKey(guest.ID[:]).PublicKey().Bytes()}
	letter := &wire.LetterBody{Number: 1, Join: &wire.JoinAsk{Request: s.Request(guest, key)}, Ask: answerKey}
	b.guests.put(&Guest{Device: guest.ID, Letter: letter, Box: wire.InviteSecret(s.Chat, key.Public().(ed25519.PublicKey))})
	b.SetRead(true)
	for b.Answer(); b.Deadline() != 0 && b.now() < began+hour; b.Answer() {
		d.Wait(b.Deadline() - int64(b.now()))
	}
	if n := len(submitted); n < 5 || submitted[1] > 3_000 || submitted[n-1] > 600_000 {
		t.Errorf("the request was submitted after %v ms, want a retry within seconds and none after some minutes", submitted)
	}
}

func TestTheFallbacksAreTheNewestRequestsOfTheOtherBoxes(t *testing.T) {
	boxOf := map[rune]demes.Hash{'1': {'c'}, '2': {'b'}, '3': {'b'}, '4': {'a'}, '5': {'a'}}
	for _, arrivals := range []string{"12345", "54321", "45123", "34512", "42531", "531531"} {
		var newest *Guest
		for _, number := range arrivals {
			newest = withRequest(newest, &Guest{Letter: &wire.LetterBody{Number: uint64(number - '0')}, Box: boxOf[number]})
		}
		if got := requestNumbers(newest); !slices.Equal(got, []uint64{5, 3, 1}) {
			t.Errorf("after %s come the requests %v, want 5, 3 and 1", arrivals, got)
		}
	}
}

func TestOnlyTheNewestRequestsOfAGuestAreKept(t *testing.T) {
	var newest *Guest
	for number := range byte(maxRequestsPerGuest + 1) {
		newest = withRequest(newest, &Guest{Letter: &wire.LetterBody{Number: uint64(number)}, Box: demes.Hash{number}})
	}
	if got := requestNumbers(newest); len(got) != maxRequestsPerGuest || slices.Contains(got, 0) {
		t.Errorf("the requests are %v, want all but the oldest", got)
	}
}

func requestNumbers(newest *Guest) (numbers []uint64) {
	for one := newest; one != nil; one = one.fallback {
		numbers = append(numbers, one.Letter.GetNumber())
	}
	return numbers
}
