package recovery_test

import (
	"testing"

	"github.com/demes-chat/demes/internal/chat/fanout"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestVisitsInAVeryLargeChatEndOnlyOnOneSide(t *testing.T) {
	longtest.Only(t)
	s := sessiontest.Chat(t, fanout.Threshold+1)
	host, other := s.A[0], s.A[2]
	for name, c := range map[string]struct {
		change func(*wire.Advert)
		ends   bool
	}{
		"the same side":            {func(*wire.Advert) {}, true},
		"another line":             {func(c *wire.Advert) { c.Head.Line++ }, false},
		"another host":             {func(c *wire.Advert) { c.Host = other.ID[:] }, false},
		"no working host":          {func(c *wire.Advert) { c.Followers = 0 }, false},
		"this device is not known": {func(c *wire.Advert) { c.Knows = false }, false},
	} {
		t.Run(name, func(t *testing.T) {
			d, r := member(s, s.A[1])
			d.Follow(host)
			advert := &wire.Advert{
				Chat: s.Chat[:], Proof: wire.AdvertProof(d.Found(), other.ID), Head: wire.PutHead(s.State.Head),
				Followers: 2, People: 2, Knows: true, Heeds: true, Host: host.ID[:], Term: s.State.Term,
			}
			c.change(advert)
			r.Reached(other.ID)
			visits := 0
			for range 120 {
				d.Wait(recovery.ReviewInterval)
				r.Review()
				for _, v := range r.DrainVisits() {
					visits++
					r.HandleVisitResponse(v.To, &wire.JoinAnswer{Advert: advert})
				}
			}
			if ended := visits == 1 && r.ReviewAt() == 0; ended != c.ends || visits == 0 {
				t.Errorf("%d visits in a minute, and the next review is at %d; want them to end after one: %v", visits, r.ReviewAt(), c.ends)
			}
			if answer := r.HandleAdvert(other.ID, advert); !answer.GetHeeds() {
				t.Errorf("the member's own visit is answered with %v, want the whole advert", answer)
			}
		})
	}
}
