package node_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/wire"
)

// stranger is a member who shares only one chat with a person, and counts what that person's devices show it.
type stranger struct {
	*party
	known  atomic.Pointer[[]demes.DeviceID] // the devices that may connect; nil: nothing is counted yet
	visits atomic.Int32                     // connections and join requests of other devices
}

// strangersDoor reports to a stranger who connects.
type strangersDoor struct {
	node.Handler
	of *stranger
}

func (d strangersDoor) count(from demes.DeviceID) {
	if known := d.of.known.Load(); known != nil && !slices.Contains(*known, from) {
		d.of.visits.Add(1)
	}
}

func (d strangersDoor) Connected(from demes.DeviceID, addresses []string) {
	d.count(from)
	d.Handler.Connected(from, addresses)
}

func (d strangersDoor) HandleJoin(ctx context.Context, from demes.DeviceID, address string, ask []byte) []byte {
	d.count(from)
	return d.Handler.HandleJoin(ctx, from, address, ask)
}

// requestScene is a group that Cy hosts, and to which Ann has added Ben. Ben knows only Ann.
type requestScene struct {
	*world
	id       demes.ChatID
	ann, ben *party
	cy       *stranger
}

func newRequestScene(t *testing.T) *requestScene {
	s := &requestScene{world: newWorld(t), cy: &stranger{}}
	_, both := s.group("Ann", "Ben")
	s.ann, s.ben = both[0], both[1]
	s.cy.party = s.add("Cy", func(c *node.Config) {
		open := c.OpenTransport
		c.OpenTransport = func(key ed25519.PrivateKey, h node.Handler) (node.Transport, error) {
			return open(key, strangersDoor{h, s.cy})
		}
	})
	v, err := s.cy.Message(t.Context(), "Party", nil)
	if err != nil {
		t.Fatal(err)
	}
	s.id = parse(v.ID)
	s.ann.join(s.cy.invite(s.id), "")
	s.live(s.id, s.ann, s.cy.party)
	s.cy.known.Store(&[]demes.DeviceID{s.ann.device()})
	if err := s.ann.AddPeople(t.Context(), s.id, []demes.AccountID{s.ben.person()}); err != nil {
		t.Fatal(err)
	}
	s.until("Ben has the request", func() bool { return s.ben.titled("Party") != nil })
	return s
}

// checkSecluded fails if, within some minutes, one of Ben's devices shows itself to Cy or gets a vote.
func (s *requestScene) checkSecluded(when string, devices ...*party) {
	s.t.Helper()
	time.Sleep(3 * time.Minute)
	if n := s.cy.visits.Load(); n > 0 {
		s.t.Errorf("%s, Ben has connected to Cy %d times", when, n)
	}
	saved, err := s.cy.store.Load(s.id)
	if err != nil {
		s.t.Fatal(err)
	}
	log, err := s.cy.store.Settled(saved.Chat, 1, wire.MaxBatch)
	if err != nil {
		s.t.Fatal(err)
	}
	link, err := wire.GetLink(s.cy.invite(s.id))
	if err != nil {
		s.t.Fatal(err)
	}
	for _, p := range devices {
		address := p.endpoint.Addresses()[0]
		for _, entry := range log {
			if entry.Event != nil && bytes.Contains(entry.Event.Payload, []byte(address)) {
				s.t.Errorf("%s, entry %d of Cy's log has the address of %s", when, entry.Index, p.name)
			}
		}
		if slices.ContainsFunc(link.GetContacts(), func(c *wire.Contact) bool { return wire.Device(c.GetDevice()) == p.device() }) {
			s.t.Errorf("%s, Cy's link names %s", when, p.name)
		}
		if s.votes(p) {
			s.t.Errorf("%s, %s has a vote", when, p.name)
		}
	}
}

func (s *requestScene) votes(p *party) bool {
	isVoter := func(m demes.MemberView) bool { return m.Device == p.device().String() && m.Council }
	return slices.ContainsFunc(s.cy.chat(s.id).Members, isVoter)
}

func (s *requestScene) accept(p *party) {
	if err := p.AcceptChat(s.t.Context(), s.id); err != nil {
		s.t.Fatal(err)
	}
}

func TestARequestShowsNoStrangerWhereTheUserIs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRequestScene(t)
		s.cy.say(s.id, "hello")
		s.shows(s.ben, s.id, "hello")
		s.checkSecluded("before he answers", s.ben)
		s.cy.say(s.id, "later")
		s.shows(s.ben, s.id, "hello", "later")

		s.ben.close()
		s.ben.open()
		if err := s.ben.Rename(t.Context(), "Benjamin"); err != nil {
			t.Fatal(err)
		}
		s.checkSecluded("after a restart and a new name", s.ben)

		s.accept(s.ben)
		s.until("Ben votes, and is connected to Cy", func() bool { return s.votes(s.ben) && s.cy.visits.Load() > 0 })
	})
}

func TestAStrangerInARequestCannotOfferAnotherChat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRequestScene(t)
		link, err := wire.GetLink(s.cy.invite(s.cy.lobby("Bait")))
		if err != nil {
			t.Fatal(err)
		}
		s.ben.handler.HandleJoin(t.Context(), s.cy.device(), "", wire.Marshal(&wire.JoinAsk{Offer: link})) // as if by mail
		s.checkSecluded("after an offer of Cy", s.ben)
	})
}

func TestARequestIsAcceptedForAllDevices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRequestScene(t)
		laptop := s.enrol(s.ben, "laptop")
		s.until("the laptop has the request", func() bool { return laptop.titled("Party") != nil })
		s.checkSecluded("with a second device", s.ben, laptop)

		s.accept(laptop)
		s.until("Cy is connected to both", func() bool { return s.cy.online(s.id) == 4 && s.cy.visits.Load() >= 2 })
	})
}

func TestADeclinedRequestShowsNoStrangerWhereTheUserIs(t *testing.T) {
	for how, decline := range map[string]func(*node.Node, context.Context, demes.ChatID) error{
		"left": (*node.Node).LeaveChat, "deleted": (*node.Node).DeleteChat,
	} {
		t.Run(how, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newRequestScene(t)
				s.ann.close()
				if err := decline(s.ben.Node, t.Context(), s.id); err != nil {
					t.Fatal(err)
				}
				s.ben.close()
				s.ben.open()
				s.checkSecluded("while the inviter is away", s.ben)

				s.ann.open()
				s.until("Ben is out", func() bool { return !s.cy.lists(s.id, s.ben.device()) })
				s.checkSecluded("after he is out", s.ben)
			})
		})
	}
}

func TestARequestCanBeAcceptedAfterItsInviterHasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRequestScene(t)
		if err := s.ann.LeaveChat(t.Context(), s.id); err != nil {
			t.Fatal(err)
		}
		s.checkSecluded("without the inviter", s.ben)
		s.cy.say(s.id, "hello")

		s.accept(s.ben)
		s.shows(s.ben, s.id, "hello")
		s.ben.say(s.id, "hi")
		s.settled(s.id, 2, s.ben, s.cy.party)
	})
}

func TestAVoterLeavesWhileTheThirdPersonHasNotAccepted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRequestScene(t)
		di := s.add("Di")
		s.cy.known.Store(&[]demes.DeviceID{s.ann.device(), di.device()})
		di.join(s.cy.invite(s.id), "")
		s.until("Di votes", func() bool { return s.votes(di) })
		if err := di.LeaveChat(t.Context(), s.id); err != nil {
			t.Fatal(err)
		}
		s.until("Di is out", func() bool { return !s.cy.lists(s.id, di.device()) && voters(s.cy.chat(s.id)) == 1 })
		s.checkSecluded("after a voter has left", s.ben)
	})
}

func TestAPrivateRequestOutlastsItsOnlyVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		shared, both := w.group("Ann", "Ben")
		ann, ben := both[0], both[1]
		id := ann.brings(ben, "Two")
		if err := ann.LeaveChat(t.Context(), shared); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		ann.say(id, "hello")
		w.settled(id, 1, ann, ben)
		if err := ann.LeaveChat(t.Context(), id); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if ben.memberOf(id, ben.device()).Council {
			t.Error("Ben has a vote in a request")
		}
		ben.say(id, "anybody?")
		w.settled(id, 2, ben)
	})
}
