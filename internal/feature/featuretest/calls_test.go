package featuretest

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"net"
	"regexp"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/calls/player"
	"github.com/demes-chat/demes/internal/feature/calls/sframe"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/view/live"
)

// These tests have real nodes, MLS and WebRTC, on the simulated network.

const words = "\x78 what is said"

// caller is a person whose player is in a call, and talks.
type caller struct {
	*nodetest.Person
	t      *testing.T
	w      *nodetest.World
	chat   demes.ChatID
	joined demes.CallAnswer
	sender *player.Sender
}

func try(t *testing.T, w *nodetest.World, p *nodetest.Person, chat demes.ChatID, resume bool) (c *caller, err error) {
	c = &caller{Person: p, t: t, w: w, chat: chat}
	c.sender, err = player.Send(t.Context(), func(offer string) (_ string, err error) {
		c.joined, err = p.JoinCall(t.Context(), chat, demes.CallOffer{Offer: offer, Resume: resume})
		return c.joined.Answer, err
	})
	if err == nil {
		t.Cleanup(c.sender.Close)
		go func() {
			_ = c.sender.Play(t.Context(), func() (player.Sound, error) {
				return player.Sound{Data: []byte(words), Length: 20 * time.Millisecond, Level: player.Speech}, nil
			})
		}()
	}
	return c, err
}

func join(t *testing.T, w *nodetest.World, p *nodetest.Person, chat demes.ChatID) *caller {
	t.Helper()
	c, err := try(t, w, p, chat, false)
	succeeds(t, err)
	return c
}

func succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func fails(t *testing.T, err error, code demes.Code) {
	t.Helper()
	if !errors.Is(err, &demes.Error{Code: code}) {
		t.Errorf("got %v, want %s", err, code)
	}
}

func sees(w *nodetest.World, p *nodetest.Person, chat demes.ChatID, what string, is func(demes.CallView) bool) (v demes.CallView) {
	w.Until(p.Name+" sees "+what, func() bool {
		v, _ = p.Call(chat)
		return is(v)
	})
	return v
}

func people(n int) func(demes.CallView) bool {
	return func(v demes.CallView) bool { return len(v.People) == n }
}

func dropIn(t *testing.T, w *nodetest.World, p *nodetest.Person, chat demes.ChatID) *caller {
	sees(w, p, chat, "a call", func(v demes.CallView) bool { return len(v.People) > 0 })
	return join(t, w, p, chat)
}

// hears waits until one gets ten more packets of the other.
func (c *caller) hears(other *caller) {
	sees(c.w, c.Person, c.chat, other.Name, func(v demes.CallView) bool {
		return slices.ContainsFunc(v.People, func(p demes.CallerView) bool { return p.Session == other.joined.Session })
	})
	var packets atomic.Int32
	feed, err := player.Receive(c.t.Context(), func(offer string) (string, error) {
		fed, err := c.FeedCall(c.t.Context(), c.chat, other.joined.Session, offer)
		return fed.Answer, err
	}, func(p *rtp.Packet) {
		if string(p.Payload) == words {
			packets.Add(1)
		}
	}, nil)
	succeeds(c.t, err)
	defer feed.Close()
	c.w.Until(c.Name+" hears "+other.Name, func() bool { return packets.Load() >= 10 })
}

func lineIs(w *nodetest.World, p *nodetest.Person, chat demes.ChatID, message string, is func(demes.CallLineView) bool) {
	id, _ := demes.ParseEventID(message)
	w.Until("the line for "+p.Name, func() bool {
		m, err := p.FindMessage(context.Background(), chat, id)
		return err == nil && m.Text == "Call" && m.Call != nil && is(*m.Call)
	})
}

// tapped sees the packets that come to a node.
type tapped struct {
	node.Handler
	see func(packet []byte)
}

func (h tapped) Packet(from demes.DeviceID, packet []byte) {
	h.see(packet)
	h.Handler.Packet(from, packet)
}

func TestAKeeperForwardsWithoutKeysAndARemovalChangesThem(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	w := nodetest.ForTest(t)
	var epoch atomic.Uint64 // in the KID of the last voice that the keeper got
	ann, bo, cy, di := w.Add("Ann"), w.Add("Bo"), w.Add("Cy"), w.Add("Di")
	kim := w.Add("Kim", func(cfg *node.Config) {
		open := cfg.OpenTransport
		cfg.Keeper, cfg.OpenTransport = true, func(key ed25519.PrivateKey, h node.Handler) (node.Transport, error) {
			return open(key, tapped{h, func(packet []byte) {
				if bytes.Contains(packet, []byte(words)) {
					t.Error("the keeper can read a packet")
				}
				if sealed, _, err := sframe.ReadHeader(packet[6:]); packet[0] == 0x82 && err == nil {
					epoch.Store(sealed.KID % 64)
				}
			}})
		}
	})
	chat := w.Group("Ducks", ann, bo, cy, di)
	link, _, err := ann.InviteKeeper(t.Context(), chat)
	succeeds(t, err)
	kim.Enter(link)
	a := join(t, w, ann, chat)
	b, _, d := dropIn(t, w, bo, chat), dropIn(t, w, cy, chat), dropIn(t, w, di, chat)
	sees(w, bo, chat, "the keeper forward", func(v demes.CallView) bool { return v.Forwarder != nil && v.Forwarder.Device == kim.DeviceID.String() })
	d.hears(b)
	before := ann.View(chat).Epoch
	w.Until("voices come under the chat's epoch", func() bool { return epoch.Load() == before%64 })

	succeeds(t, ann.RemoveMember(t.Context(), chat, di.DeviceID))
	sees(w, di, chat, "that it is out", func(v demes.CallView) bool { return v.Ended == demes.CallOut || v.Session == "" && len(v.People) == 0 })
	<-d.sender.Done()
	w.Until("voices come under the next epoch", func() bool { return epoch.Load() > before })
	sees(w, ann, chat, "three", people(3))
	a.hears(b)
	_, err = try(t, w, di, chat, false)
	fails(t, err, demes.CodeWrongPhase)
}

func TestACallNeedsNoMajority(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	w := nodetest.ForTest(t)
	all := []*nodetest.Person{w.Add("Ann"), w.Add("Bo"), w.Add("Cy"), w.Add("Di"), w.Add("Ed")}
	chat := w.Group("Ducks", all...)
	members := all[0].View(chat).Members
	slices.SortStableFunc(members, func(a, b demes.MemberView) int { // the voters first
		return map[bool]int{false: 1}[a.Council] - map[bool]int{false: 1}[b.Council]
	})
	for _, m := range members[:3] {
		w.Person(m.Name).Kill()
	}
	one, other := w.Person(members[3].Name), w.Person(members[4].Name)
	a := join(t, w, one, chat)
	b := dropIn(t, w, other, chat)
	a.hears(b)
	b.hears(a)
	message := sees(w, one, chat, "two", people(2)).Message
	lineIs(w, one, chat, message, func(l demes.CallLineView) bool { return l.Answered })
	id, _ := demes.ParseEventID(message)
	if m, err := one.FindMessage(t.Context(), chat, id); err != nil || m.Position != nil {
		t.Errorf("the chat had a majority after all: %+v, %v", m, err)
	}
}

func TestTheLinesOfCallsOfTwo(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	w := nodetest.ForTest(t)
	ann, bo := w.Add("Ann"), w.Add("Bo")
	chat := w.Group("Ducks", ann, bo)
	events, _ := bo.Live(t.Context(), "", live.FromNow)
	ring := func() (*caller, string) {
		a := join(t, w, ann, chat)
		own := sees(w, ann, chat, "that it waits", func(v demes.CallView) bool { return v.Waiting })
		return a, sees(w, bo, chat, "it ring", func(v demes.CallView) bool { return v.Ringing && v.Message == own.Message }).Message
	}

	a, missed := ring()
	for event := range events {
		if note, is := event.Detail.(demes.NotifyView); is {
			if note.Kind != demes.NotifyCall {
				t.Errorf("the notification is %+v", note)
			}
			break
		}
	}
	a.sender.Close() // as a tab does
	sees(w, bo, chat, "nobody", people(0))
	lineIs(w, bo, chat, missed, func(l demes.CallLineView) bool { return l == demes.CallLineView{Ended: true} })

	_, declined := ring()
	succeeds(t, bo.DeclineCall(chat))
	sees(w, ann, chat, "it declined", func(v demes.CallView) bool { return v.Ended == demes.CallDeclined })
	lineIs(w, ann, chat, declined, func(l demes.CallLineView) bool {
		return l == demes.CallLineView{Joined: true, Declined: true, Ended: true}
	})

	a, answered := ring()
	a.hears(join(t, w, bo, chat))
	fails(t, bo.LeaveCall(chat, "another tab's"), demes.CodeNoCall)
	succeeds(t, bo.LeaveCall(chat, ""))
	<-a.sender.Done()
	lineIs(w, bo, chat, answered, func(l demes.CallLineView) bool { return l.Answered && l.Joined && l.LengthMs > 0 })

	id, _ := demes.ParseEventID(answered)
	fails(t, ann.EditMessage(t.Context(), chat, id, "something else"), demes.CodeNotAllowed)
	if hits, err := bo.Search(t.Context(), demes.SearchQuery{Text: "update"}); err != nil || len(hits) > 0 {
		t.Errorf("the text for older releases is found: %v, %v", hits, err)
	}
	_, err := try(t, w, bo, chat, true)
	fails(t, err, demes.CodeNoCall)
}

func TestTwoWhoStartTogetherHaveNoMissedCall(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	w := nodetest.ForTest(t)
	ann, bo := w.Add("Ann"), w.Add("Bo")
	chat := w.Group("Ducks", ann, bo)
	events := map[*nodetest.Person]<-chan demes.LiveEvent{}
	started := map[*nodetest.Person]string{}
	bo.Cut()
	for _, p := range w.People() {
		events[p], _ = p.Live(t.Context(), "", live.FromNow)
		join(t, w, p, chat)
		started[p] = sees(w, p, chat, "an own call", people(1)).Message
	}
	bo.Heal()
	var stays string
	w.Until("both are in one call", func() bool {
		a, _ := ann.Call(chat)
		b, _ := bo.Call(chat)
		stays = a.Message
		return a.Message == b.Message
	})
	winner, loser := ann, bo
	if stays == started[bo] {
		winner, loser = bo, ann
	}
	for _, p := range w.People() {
		lineIs(w, p, chat, stays, func(l demes.CallLineView) bool { return l.Joined && !l.Ended && !l.Merged })
		lineIs(w, p, chat, started[loser], func(l demes.CallLineView) bool { return l.Merged })
	}

	isMerged := func(m demes.MessageView) bool { return m.Call != nil && m.Call.Merged }
	standing, hasSaid := 0, false
	for event := range events[winner] {
		showsMerge := event.Message != nil && isMerged(*event.Message) || slices.ContainsFunc(event.Messages, isMerged)
		if showsMerge && !hasSaid { // in the turn of the merge, a text would replace the notification without a withdrawal
			loser.Say(chat, "Can you hear me?") // its notification ends the loop
			hasSaid = true
		}
		note, notifies := event.Detail.(demes.NotifyView)
		if notifies && note.Kind != demes.NotifyCall {
			break
		}
		if notifies {
			standing = note.Count
		} else if event.Type == "withdraw" {
			standing = 0
		}
	}
	if standing != 0 {
		t.Errorf("%s is still notified of the call that %s started", winner.Name, loser.Name)
	}
}

func TestWhoMayStartACallAndWhoIsNotDisturbed(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	w := nodetest.ForTest(t)
	ann, bo := w.Add("Ann"), w.Add("Bo")
	chat := w.Group("Ducks", ann, bo)
	succeeds(t, ann.SetSettings(t.Context(), chat, demes.SettingsChange{AdminsPost: new(true)}))
	w.Until("Bo knows the rule", func() bool { return bo.View(chat).Settings.AdminsPost })
	_, err := try(t, w, bo, chat, false)
	fails(t, err, demes.CodeNotAllowed)
	a := join(t, w, ann, chat)
	b := dropIn(t, w, bo, chat)
	a.hears(b)

	succeeds(t, bo.SetBlocked(t.Context(), ann.AccountID, true))
	<-b.sender.Done()
	sees(w, ann, chat, "a goodbye", func(v demes.CallView) bool {
		if v.Lost {
			t.Fatal("the other was not told, and has waited")
		}
		return v.Ended == demes.CallHungUp
	})
	join(t, w, ann, chat)
	w.Settle(chat, ann.Say(chat, "Are you there?"), bo) // behind the presence
	if v, _ := bo.Call(chat); v.Ringing || len(v.People) > 0 {
		t.Errorf("a blocked person calls: %+v", v)
	}
}

func TestADeviceIsInOneCallAndKeepsNothingOfIt(t *testing.T) {
	t.Parallel()
	w := nodetest.ForTest(t)
	ann := w.Add("Ann")
	first, second := ann.Found("Ducks"), ann.Found("Geese")
	speaks := func(v demes.CallView) bool { return v.People[0].Speaking } // sooner, the player would notice the end only by the silence
	before := join(t, w, ann, first)
	sees(w, ann, first, "herself speak", speaks)
	after := join(t, w, ann, second)
	sees(w, ann, second, "herself speak", speaks)
	<-before.sender.Done()
	if calls := ann.Calls(); len(calls) != 1 || calls[0].Session != after.joined.Session {
		t.Errorf("the calls are %+v", calls)
	}
	succeeds(t, ann.DeleteChat(t.Context(), second))
	<-after.sender.Done()
	port := regexp.MustCompile(`127\.0\.0\.1 (\d+) typ host`).FindStringSubmatch(after.joined.Answer)[1]
	w.Until("the port is closed", func() bool {
		free, err := net.ListenPacket("udp4", "127.0.0.1:"+port)
		return err == nil && free.Close() == nil && len(ann.Calls()) == 0
	})
}

func TestAnOfferForOneCallJoinsNoOther(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	w := nodetest.ForTest(t)
	ann, bo := w.Add("Ann"), w.Add("Bo")
	chat := w.Group("Ducks", ann, bo)
	rejoin := func(message string) error {
		sender, err := player.Send(t.Context(), func(offer string) (string, error) {
			joined, err := bo.JoinCall(t.Context(), chat, demes.CallOffer{Offer: offer, Message: message})
			return joined.Answer, err
		})
		if err == nil {
			t.Cleanup(sender.Close)
		}
		return err
	}
	join(t, w, ann, chat)
	old := sees(w, bo, chat, "it ring", func(v demes.CallView) bool { return v.Ringing }).Message
	succeeds(t, ann.LeaveCall(chat, ""))
	sees(w, bo, chat, "nobody", people(0))
	fails(t, rejoin(old), demes.CodeNoCall)

	join(t, w, ann, chat)
	next := sees(w, bo, chat, "it ring again", func(v demes.CallView) bool { return v.Ringing })
	fails(t, rejoin(old), demes.CodeNoCall)
	succeeds(t, rejoin(next.Message))
	if v := sees(w, ann, chat, "the answer", func(v demes.CallView) bool { return v.AnsweredAt != nil }); next.AnsweredAt != nil || !v.AnsweredAt.After(*v.BeganAt) {
		t.Errorf("before the answer: %+v; after it: %+v", next, v)
	}
}
