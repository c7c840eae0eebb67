package node_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// slowWelcome is a transport on which a welcome is under way until the test lets it arrive.
type slowWelcome struct {
	node.Transport
	*welcomes
}

type welcomes struct {
	underWay atomic.Int32
	arrive   chan struct{}
}

func (s slowWelcome) Join(ctx context.Context, to wire.Target, ask []byte) ([]byte, demes.DeviceID, error) {
	raw, from, err := s.Transport.Join(ctx, to, ask)
	if answer := (&wire.JoinAnswer{}); err != nil || wire.Unmarshal(raw, answer) != nil || answer.GetBase() == nil {
		return raw, from, err
	}
	s.underWay.Add(1)
	defer s.underWay.Add(-1)
	select {
	case <-s.arrive:
	case <-ctx.Done(): // it arrives at the last moment
	}
	return raw, from, nil
}

// almostBack starts Carol's node, and returns when the state with which she enters again is under way.
func (l leftBehind) almostBack() *welcomes {
	held, open := &welcomes{arrive: make(chan struct{})}, l.carol.config.OpenTransport
	l.carol.config.OpenTransport = func(key ed25519.PrivateKey, h node.Handler) (node.Transport, error) {
		transport, err := open(key, h)
		return slowWelcome{transport, held}, err
	}
	l.carol.open()
	l.carol.config.OpenTransport = open
	l.until("a welcome is under way", func() bool { return held.underWay.Load() > 0 })
	return held
}

// TestWhoWasAdmittedInAnAbandonedLineComesBackByHerself: Carol does nothing, and loses nothing.
func TestWhoWasAdmittedInAnAbandonedLineComesBackByHerself(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		w.files = true
		l := leftBehindIn(w)
		carol := l.carol
		l.write("read")
		l.must(carol.MarkRead(ctx, l.id, carol.chat(l.id).Position))
		sent, err := carol.SendFile(ctx, l.id, demes.NewFile{Name: "duck.txt", Type: "text/plain", Caption: "mine"}, -1, strings.NewReader("quack"), "once")
		l.must(err)
		l.haveSettled(l.id, []*party{l.alice, carol}, "mine")
		_, err = carol.SetDesk(ctx, l.id, demes.DeskChange{Draft: new("unsaid")})
		l.must(err)
		later := carol.lobby("A later chat")
		l.abandon("read")

		held := l.almostBack()
		carol.isTold(l.id, demes.ApartMoving)
		carol.say(l.id, "on my way")
		close(held.arrive)
		for range 200 { // while the chat is replaced
			if views, err := carol.Chats(ctx); err != nil || len(views) != 2 || views[1].ID != later.String() {
				t.Fatalf("Carol's list has %d chats, or another order (%v)", len(views), err)
			}
			carol.messages(l.id, 1)
		}
		l.together(l.id, l.bob, carol)
		l.haveSettled(l.id, []*party{l.bob, carol}, "mine", "on my way")
		l.greet()

		reset := carol.hears("that it has to load anew", func(e demes.LiveEvent) bool { return e.Type == "reset" })
		carol.hears("the new members", func(e demes.LiveEvent) bool {
			v, is := e.Detail.(demes.ChatView)
			return is && e.Seq > reset.Seq && v.Apart == nil && slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Name == "Frank" })
		})
		if desk := carol.chat(l.id).Desk; desk.Draft != "unsaid" || desk.Unread != 1 {
			t.Errorf("Carol has the draft %q and %d unread messages, want her draft and Bob's greeting", desk.Draft, desk.Unread)
		}
		if again, err := carol.SendMessage(ctx, l.id, "mine", nil, "once"); err != nil || again.ID != sent.ID {
			t.Errorf("a repeated call sends %s after %s (%v)", again.ID, sent.ID, err)
		}
		l.wantShown("Alice: read", "Carol: mine", "Carol: on my way", "Bob: welcome")
		file, err := demes.ParseHash(sent.Files[0].ID)
		l.must(err)
		for _, p := range []*party{carol, l.bob} {
			_, reader, err := p.OpenFile(ctx, l.id, file)
			l.must(err)
			data, err := io.ReadAll(reader)
			if err = errors.Join(err, reader.Close()); err != nil || string(data) != "quack" {
				t.Errorf("%s reads the file as %q (%v)", p.name, data, err)
			}
		}
	})
}

// TestWhatWasReadInAnotherLineHidesNoNews: Carol has read up to a position that Bob's line has not reached.
func TestWhatWasReadInAnotherLineHidesNoNews(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		l := newLeftBehind(t)
		l.write("one", "two", "three")
		l.must(l.carol.MarkRead(t.Context(), l.id, l.carol.chat(l.id).Position))
		l.alice.kill()
		l.carol.close()
		l.bob.open()
		l.dave.open()
		l.add("Frank").join(l.bob.invite(l.id), "")
		l.enter()
		l.carol.wantUnread(l.id, 1, "after the greeting")
	})
}

// TestAChatRestsAfterAParting: a device that may be on another side is visited rarely, and the chat
// sleeps in between.
func TestAChatRestsAfterAParting(t *testing.T) {
	longtest.Only(t)
	for name, parts := range map[string]func(*testing.T) []*party{
		"the newcomer stays away": func(t *testing.T) []*party {
			l := newLeftBehind(t)
			l.write("early")
			l.abandon("early")
			return []*party{l.alice, l.bob}
		},
		"an elder stays away": func(t *testing.T) []*party {
			w := newWorld(t)
			id, all := w.group("Alice", "Bob")
			carol := w.add("Carol")
			all[1].close()
			carol.join(all[0].invite(id), "")
			all[0].leavesTo(id, carol)
			return []*party{carol}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				all := parts(t)
				time.Sleep(90 * time.Minute)
				var before []runner.Stats
				for _, p := range all {
					before = append(before, p.Stats())
				}
				time.Sleep(10 * time.Minute)
				for i, p := range all {
					if n := p.Stats().WakeUps - before[i].WakeUps; n > 120 { // without rest, it is more than 150
						t.Errorf("%s: the chat woke up %d times in ten minutes, want at most 120", p.name, n)
					}
				}
			})
		})
	}
}

// TestAfterARemovalTheNewcomerOfAnAbandonedLineKnocks: who was removed may have had her link.
func TestAfterARemovalTheNewcomerOfAnAbandonedLineKnocks(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		l := newLeftBehind(t)
		l.write("early")
		l.alice.remove(l.id, l.abandon("early").device())
		l.until("Frank is out", func() bool { return !l.bob.has(l.id, "Frank") && !l.alice.has(l.id, "Frank") })
		l.carol.open()
		l.carol.say(l.id, "may I?")
		l.carol.isTold(l.id, demes.ApartKnocking)
		time.Sleep(2 * time.Minute)
		apart := l.carol.isTold(l.id, demes.ApartKnocking)
		if l.bob.has(l.id, "Carol") {
			t.Fatal("Carol is in, and nobody was asked")
		}
		door := l.nodes[slices.IndexFunc(l.nodes, func(p *party) bool { return p.name == apart.People[0].Name })]
		if knocks := door.chat(l.id).Knocks; len(knocks) != 1 || knocks[0].Name != "Carol" || knocks[0].Code != apart.Code {
			t.Fatalf("%s sees the knocks %+v, want Carol with %s", door.name, knocks, apart.Code)
		}
		l.must(door.DecideKnock(t.Context(), l.id, l.carol.device(), true))
		l.until("Carol is added", func() bool { return l.bob.has(l.id, "Carol") })
		l.bob.say(l.id, "come in") // she learns of it only at her next visit
		l.together(l.id, l.bob, l.carol)
		l.haveSettled(l.id, []*party{l.bob, l.carol}, "may I?", "come in")
		if !l.carol.reads(l.id, "early") {
			t.Error("Carol has lost what she had read")
		}
	})
}

// TestAChatGoesOnWhenEverybodyHasLostTheKeys: nobody is asked to do anything.
func TestAChatGoesOnWhenEverybodyHasLostTheKeys(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob", "Carol")
		all[0].say(id, "before")
		w.settled(id, 1, all...)
		line := all[0].chat(id).Generation
		for _, p := range all {
			p.close()
			p.store.Reopen()
			saved, err := p.store.Load(id)
			p.ok(err)
			batch := &journal.Batch{Chat: id}
			for space := range saved.Secrets {
				batch.Secrets = append(batch.Secrets, journal.SecretChange{Space: space, Reset: true})
			}
			p.ok(p.store.Commit([]*journal.Batch{batch}))
		}
		for _, p := range all {
			p.open()
			if p.chat(id).Keys.State == demes.KeysGood {
				t.Fatalf("%s still has keys", p.name)
			}
			p.say(id, p.name+" waits")
		}
		w.haveSettled(id, all, "before", "Alice waits", "Bob waits", "Carol waits")
		w.until("all have the same keys", func() bool {
			return !slices.ContainsFunc(all, func(p *party) bool {
				v := p.chat(id)
				return v.Keys.State != demes.KeysGood || v.EpochCode != all[0].chat(id).EpochCode || v.Generation != line || len(v.Members) != 3
			})
		})
	})
}

// TestAWelcomeThatIsUnderWay does not hold up closing, outlives no node, and brings no deleted chat back.
// A goroutine that is left over fails the test.
func TestAWelcomeThatIsUnderWay(t *testing.T) {
	longtest.Only(t)
	for name, meanwhile := range map[string]func(leftBehind, *welcomes){
		"the node is closed": func(l leftBehind, held *welcomes) {
			began := time.Now()
			l.carol.close()
			if took := time.Since(began); took > 3*time.Second || held.underWay.Load() > 0 {
				l.t.Errorf("closing took %v, and left %d visits", took, held.underWay.Load())
			}
			l.enter()
			l.wantShown("Alice: early", "Bob: welcome")
		},
		"the chat is deleted": func(l leftBehind, held *welcomes) {
			l.carol.deletes(l.id)
			close(held.arrive)
			for range 2 {
				time.Sleep(2 * time.Minute)
				l.carol.lacks(l.id)
				l.carol.restart()
			}
		},
		"the disk fails": func(l leftBehind, held *welcomes) {
			l.carol.store.Fail(errors.New("no space left"))
			close(held.arrive)
			time.Sleep(10 * time.Second)
			l.carol.store.Fail(nil)
			l.greet()
			l.wantShown("Alice: early", "Bob: welcome")
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLeftBehind(t)
				l.write("early")
				l.abandon("early")
				meanwhile(l, l.almostBack())
			})
		})
	}
}

// TestACardTellsAStrangerNothing: the id of a chat is not enough to learn that a device is in it.
func TestACardTellsAStrangerNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob")
		stranger, guess := w.add("Mallory").device(), demes.Sum(id[:])
		ask := func(chat, proof []byte) []byte {
			advert := &wire.Advert{Chat: chat, Proof: proof, Head: &wire.Head{Line: 1}, Followers: 2, People: 9, Knows: true, Heeds: true, Name: "Mallory"}
			return all[0].handler.HandleJoin(t.Context(), stranger, stranger.String(), wire.Marshal(&wire.JoinAsk{Advert: advert}))
		}
		for _, proof := range [][]byte{nil, id[:], guess[:]} {
			if known, unknown := ask(id[:], proof), ask(guess[:], proof); !bytes.Equal(known, unknown) {
				t.Errorf("the answer is %q, and %q for an unknown chat", known, unknown)
			}
		}
		time.Sleep(30 * time.Second)
		if apart := all[0].chat(id).Apart; apart != nil {
			t.Errorf("Alice's page says %+v", apart)
		}
	})
}
