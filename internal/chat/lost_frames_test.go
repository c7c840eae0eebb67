package chat

import (
	"fmt"
	"testing"

	"github.com/demes-chat/demes/internal/chat/session"
)

// TestWhoLostFramesCatchesUp: a device that is too busy drops frames, and nobody is told. It
// gets what it lacks, though nobody writes any more.
func TestWhoLostFramesCatchesUp(t *testing.T) {
	for _, n := range []int{2, 3, 8} {
		for i := range n {
			t.Run(fmt.Sprintf("%d people, number %d", n, i), func(t *testing.T) {
				r := newRoom(t, n)
				busy := r.guests[i]
				busy.busy = true
				want := r.guests[0].chat.State().Position
				for _, g := range r.guests {
					if g != busy {
						want++
						_, _ = g.chat.At(r.clock()).outbox.SendText("did you hear that?", nil, "")
						r.run(200)
					}
				}
				busy.busy = false
				if !r.until(30_000, func() bool {
					for _, g := range r.guests {
						if g.chat.State().Position != want {
							return false
						}
					}
					return true
				}) {
					t.Errorf("%s lacks messages\n%s", busy.Name, r)
				}
			})
		}
	}
}

// TestAnOldSilenceDoesNotCount: an answer was lost, and the log came by another way. Long after that,
// the order is taken from nobody but the host.
func TestAnOldSilenceDoesNotCount(t *testing.T) {
	r := newRoom(t, 3)
	host, u := r.host(), r.backup().chat.catchUp
	for range 4 {
		u.requestHost(host.ID)
		u.Now.Mono += session.AskAgain
	}
	if !u.isSilent(host.ID) {
		t.Error("a host that does not answer is not silent")
	}
	if u.Now.Mono += hour; u.isSilent(host.ID) || u.requestHost(host.ID) {
		t.Error("the host is still silent, though nobody has asked it for an hour")
	}
}

// TestAHostThatCameLaterIsNotAskedForEver: it left and came in again, and so it does not have
// what somebody lacks who was away. Others have it.
func TestAHostThatCameLaterIsNotAskedForEver(t *testing.T) {
	r := newRoom(t, 8)
	host, away := r.host(), r.guests[7]
	away.busy = true
	for range 3 {
		_, _ = r.backup().chat.At(r.clock()).outbox.SendText("did you hear that?", nil, "")
		r.run(200)
	}
	away.busy = false
	host.chat.Log().First = host.chat.State().Head.Index
	if !r.until(20_000, func() bool { return away.chat.State().Head == host.chat.State().Head }) {
		t.Errorf("%s lacks messages\n%s", away.Name, r)
	}
}

// TestANewHostIsAskedAtOnce: right after a start, a member answers before this device knows that it is host,
// so the answer does not count. That must not delay the next question.
func TestANewHostIsAskedAtOnce(t *testing.T) {
	r := newRoom(t, 3)
	host, u := r.host(), r.backup().chat
	u.catchUp.request(host.ID)
	if u.Peer(host.ID).FetchAt == 0 {
		t.Fatal("nothing was asked")
	}
	u.greetHost(host.ID)
	if u.Peer(host.ID).FetchAt != 0 {
		t.Error("the new host is asked only after a second")
	}
}
