package chat

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
)

// TestWhoLostFramesCatchesUp: a device that is too busy drops frames, and nobody is told. It
// gets what it lacks, though nobody writes any more.
func TestWhoLostFramesCatchesUp(t *testing.T) {
	longtest.Only(t)
	for _, n := range []int{2, 3, 8} {
		for i := range n {
			t.Run(fmt.Sprintf("%d people, number %d", n, i), func(t *testing.T) {
				r := newRoom(t, n)
				busy := r.guests[i]
				busy.busy = true
				want := r.guests[0].chat.facts.State().Position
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
						if g.chat.facts.State().Position != want {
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

// TestAHostThatCameLaterIsNotAskedForEver: it left and came in again, and so it does not have
// what somebody lacks who was away. Others have it.
func TestAHostThatCameLaterIsNotAskedForEver(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 8)
	host, away := r.host(), r.guests[7]
	away.busy = true
	for range 3 {
		_, _ = r.backup().chat.At(r.clock()).outbox.SendText("did you hear that?", nil, "")
		r.run(200)
	}
	away.busy = false
	host.chat.status.SetFirst(host.chat.facts.State().Head.Index)
	if !r.until(20_000, func() bool { return away.chat.facts.State().Head == host.chat.facts.State().Head }) {
		t.Errorf("%s lacks messages\n%s", away.Name, r)
	}
}

// TestANewHostIsAskedAtOnce: right after a start, a member answers before this device knows that it is host,
// so the answer does not count. That must not delay the next question.
func TestANewHostIsAskedAtOnce(t *testing.T) {
	r := newRoom(t, 3)
	host, g := r.host(), r.backup()
	asks := func() bool {
		g.chat.replication.Request(host.ID)
		return slices.ContainsFunc(g.sent(), func(f session.Outgoing) bool { return f.To == host.ID && f.Frame.GetFetch() != nil })
	}
	if !asks() || asks() {
		t.Fatal("the host is not asked once in the same moment")
	}
	g.chat.hostWatch.greetHost(host.ID, host.ID)
	if !asks() {
		t.Error("the new host is asked only after a second")
	}
}
