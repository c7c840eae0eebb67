package node_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// TestFriendsWhoNeverMetGoOnTogether: Carol joined while Bob was away. Then the only laptop that
// knew both is lost. Bob continues without it, and the two come together without an invite.
func TestFriendsWhoNeverMetGoOnTogether(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob")
		alice, bob, carol := all[0], all[1], w.add("Carol")
		alice.say(id, "both know this")
		w.settled(id, 1, alice, bob)
		bob.close()
		carol.join(alice.invite(id), "")
		w.until("Carol is in", func() bool { return carol.online(id) == 2 })
		carol.say(id, "only Carol has this")
		w.settled(id, 2, alice, carol)
		lost := alice.device()
		alice.kill()
		w.until("Carol is alone", func() bool { return carol.online(id) == 1 })
		carol.say(id, "is anybody there?")
		bob.open()
		bob.continuesWithout(id, lost)
		w.meet(id, bob, carol)
		bob.say(id, "we are back")
		w.haveSettled(id, []*party{bob, carol}, "only Carol has this", "is anybody there?", "we are back")
		w.settled(id, 4, bob, carol)
		if !slices.ContainsFunc(carol.chat(id).Members, func(m demes.MemberView) bool { return m.Name == "Bob" && m.Online }) {
			t.Errorf("Carol does not see Bob: %+v", carol.chat(id).Members)
		}
	})
}

// TestFriendsWhoNeverMetFindEachOther: Carol joined while Bob was away, and the only laptop that knew both
// is gone. Bob cannot check what Carol says, so he is asked.
func TestFriendsWhoNeverMetFindEachOther(t *testing.T) {
	longtest.AndRace(t)
	for name, goes := range map[string]func(id demes.ChatID, alice, carol *party){
		"it has left": func(id demes.ChatID, alice, carol *party) { alice.leavesTo(id, carol) },
		"it is lost": func(id demes.ChatID, alice, carol *party) {
			longtest.Only(alice.w.t)
			lost := alice.device()
			alice.kill()
			carol.continuesWithout(id, lost)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				id, all := w.group("Alice", "Bob")
				alice, bob, carol := all[0], all[1], w.add("Carol")
				alice.say(id, "both know this")
				w.settled(id, 1, all...)
				bob.close()
				carol.join(alice.invite(id), "")
				w.together(id, alice, carol)
				goes(id, alice, carol)
				carol.say(id, "only Carol has this")
				w.haveSettled(id, []*party{carol}, "only Carol has this")
				bob.open()
				bob.say(id, "is anybody there?")
				bob.isTold(id, demes.ApartConfirm, "Carol")
				time.Sleep(time.Minute)
				if bob.has(id, "Carol") || carol.reads(id, "is anybody there?") {
					t.Fatal("Bob went there without being asked")
				}
				bob.ok(bob.JoinThem(t.Context(), id))
				w.together(id, bob, carol)
				w.haveSettled(id, []*party{carol}, "is anybody there?")
				w.haveSettled(id, []*party{bob}, "both know this", "only Carol has this", "is anybody there?")
				bob.wantUnread(id, 2, "there")
			})
		})
	}
}

// TestAFriendForWhomNobodyVouchesSendsAnInvite: Carol let Dave in, and Bob knows neither. He is shown
// nothing of a stranger until he opens his invite.
func TestAFriendForWhomNobodyVouchesSendsAnInvite(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob")
		alice, bob, carol, dave := all[0], all[1], w.add("Carol"), w.add("Dave")
		bob.close()
		carol.join(alice.invite(id), "")
		w.together(id, alice, carol)
		alice.leavesTo(id, carol)
		dave.join(carol.invite(id), "")
		w.together(id, carol, dave)
		carol.leavesTo(id, dave)
		dave.say(id, "only Dave has this")
		bob.open()
		bob.say(id, "is anybody there?")
		dave.isTold(id, demes.ApartInvite, "Bob")
		if apart := bob.chat(id).Apart; apart != nil {
			t.Errorf("a stranger makes Bob's page say %+v", apart)
		}
		wantJoin(t, "Bob uses Dave's invite", bob.join(dave.invite(id), ""), demes.JoinJoined, "")
		bob.isTold(id, demes.ApartConfirm, "Dave")
		bob.ok(bob.JoinThem(t.Context(), id))
		w.together(id, bob, dave)
		w.haveSettled(id, []*party{bob, dave}, "only Dave has this", "is anybody there?")
	})
}

// TestAFriendWhoNeverMetMeHereDoesNotHoldMeUp: Carol joined while Bob was away, and the only laptop that
// knew both is lost. The two are connected because of another chat, but in this one Bob never answers her.
func TestAFriendWhoNeverMetMeHereDoesNotHoldMeUp(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob")
		alice, bob, carol := all[0], all[1], w.add("Carol")
		carol.join(bob.invite(bob.lobby("Another chat")), "")
		away := bob.device()
		bob.close()
		carol.join(alice.invite(id), "")
		w.until("Carol is in", func() bool { return carol.online(id) == 2 })
		lost := alice.device()
		alice.kill()
		carol.close()
		bob.open()
		carol.open()
		w.until("Carol is connected to Bob", func() bool { return carol.online(id) == 2 })
		w.until("Carol can continue without both", func() bool { return len(carol.chat(id).CanContinue) == 2 })
		carol.continuesWithout(id, lost, away)
		carol.say(id, "I go on")
		w.haveSettled(id, []*party{carol}, "I go on")
		bob.continuesWithout(id, lost)
		w.meet(id, bob, carol)
		bob.say(id, "we are back")
		w.haveSettled(id, []*party{bob, carol}, "I go on", "we are back")
	})
}

// TestWhoIsJustBackIsNotAlone: Bob uses Carol's invite right after his start, before he can know that she
// came while he was away. He is in the chat already, and nothing is wrong.
func TestWhoIsJustBackIsNotAlone(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob")
		bob, carol := all[1], w.add("Carol")
		bob.close()
		carol.join(all[0].invite(id), "")
		w.until("Carol is in", func() bool { return carol.online(id) == 2 })
		link := carol.invite(id)
		bob.open()
		wantJoin(t, "Bob uses Carol's invite", bob.join(link, ""), demes.JoinJoined, "")
		w.until("all are there", func() bool { return bob.online(id) == 3 })
	})
}

// TestALonelyMemberIsNotLuredAway: Mallory was removed while he was away, and does not know Bob, who
// joined meanwhile. When nobody else is online, he continues the chat and sends Bob a link to it.
func TestALonelyMemberIsNotLuredAway(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Mallory")
		alice, mallory, bob := all[0], all[1], w.add("Bob")
		out := mallory.device()
		mallory.close()
		bob.join(alice.invite(id), "")
		w.until("Bob is in", func() bool { return bob.online(id) == 2 })
		if err := alice.RemoveMember(context.Background(), id, out); err != nil {
			t.Fatal(err)
		}
		w.until("Mallory is out", func() bool { return len(bob.chat(id).Members) == 2 })
		away := alice.device()
		alice.kill()
		mallory.open()
		mallory.continuesWithout(id, away)
		wantJoin(t, "Bob uses Mallory's invite", bob.join(mallory.invite(id), ""), demes.JoinFailed, "Mallory is no longer in this chat")
		if slices.ContainsFunc(bob.chat(id).Members, func(m demes.MemberView) bool { return m.Name == "Mallory" }) {
			t.Errorf("Bob follows Mallory: %+v", bob.chat(id).Members)
		}
	})
}

// continuesWithout waits until the page offers to continue without lost devices, and does so.
func (p *party) continuesWithout(id demes.ChatID, lost ...demes.DeviceID) {
	p.w.t.Helper()
	p.w.until(p.name+" can continue", func() bool { return len(p.chat(id).CanContinue) > 0 })
	if err := p.ContinueChat(context.Background(), id, lost); err != nil {
		p.w.t.Fatal(err)
	}
	p.w.until(p.name+" hosts", func() bool { return p.chat(id).Mode == demes.ModeSettled })
}

// leavesTo leaves a chat, and closes the node when another member goes on without it.
func (p *party) leavesTo(id demes.ChatID, heir *party) {
	p.w.t.Helper()
	p.ok(p.LeaveChat(context.Background(), id))
	p.w.until(heir.name+" hosts", func() bool {
		v := heir.chat(id)
		return !heir.has(id, p.name) && v.Host != nil && v.Host.Name == heir.name
	})
	p.close()
}

// isTold waits until the page shows a step that brings this member together with others.
func (p *party) isTold(id demes.ChatID, step demes.ApartStep, names ...string) (apart *demes.ApartView) {
	p.w.t.Helper()
	p.w.until(p.name+" is told: "+string(step), func() bool {
		apart = p.chat(id).Apart
		return apart != nil && apart.Step == step && (names == nil || slices.EqualFunc(apart.People, names, func(p demes.Peer, name string) bool { return p.Name == name }))
	})
	return apart
}

// areTogether reports whether two members see each other, follow one host, and have no step to take.
func areTogether(id demes.ChatID, a, b *party) bool {
	one, two := a.chat(id), b.chat(id)
	sees := func(v, other demes.ChatView) bool {
		return v.Apart == nil && v.Host != nil && slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Device == other.Me && m.Online })
	}
	return sees(one, two) && sees(two, one) && *one.Host == *two.Host && one.Generation == two.Generation
}

// together waits until two members are together. Neither user does anything.
func (w *world) together(id demes.ChatID, a, b *party) {
	w.t.Helper()
	w.until(a.name+" and "+b.name+" are together", func() bool { return areTogether(id, a, b) })
}

// meet is together for users who agree to join the other when their page asks them.
func (w *world) meet(id demes.ChatID, a, b *party) {
	w.t.Helper()
	w.until(a.name+" and "+b.name+" meet", func() bool {
		for _, p := range []*party{a, b} {
			if apart := p.chat(id).Apart; apart != nil && apart.Step == demes.ApartConfirm {
				p.ok(p.JoinThem(context.Background(), id))
			}
		}
		return areTogether(id, a, b)
	})
}

// haveSettled waits until some members have settled these texts.
func (w *world) haveSettled(id demes.ChatID, who []*party, texts ...string) {
	w.t.Helper()
	for _, p := range who {
		w.until(p.name+" has what was said", func() bool {
			settled := map[string]bool{}
			for _, m := range p.messages(id, 10) {
				settled[m.Text] = m.Position != nil
			}
			return !slices.ContainsFunc(texts, func(text string) bool { return !settled[text] })
		})
	}
}
