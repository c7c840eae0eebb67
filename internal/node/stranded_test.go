package node_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// TestFriendsWhoNeverMetGoOnTogether: Carol joined while Bob was away. Then the only laptop that
// knew both is lost. Bob continues without it, and Carol comes to him by a new invite.
func TestFriendsWhoNeverMetGoOnTogether(t *testing.T) {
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
		carol.join(bob.invite(id), "")
		bob.say(id, "we are back")
		w.haveSettled(id, []*party{bob, carol}, "only Carol has this", "is anybody there?", "we are back")
		w.settled(id, 4, bob, carol)
		if !slices.ContainsFunc(carol.chat(id).Members, func(m demes.MemberView) bool { return m.Name == "Bob" && m.Online }) {
			t.Errorf("Carol does not see Bob: %+v", carol.chat(id).Members)
		}
	})
}

// TestFriendsWhoNeverMetFindEachOther: Carol joined while Bob was away, and then Alice left, who knew
// both. Carol's invite cannot bring Bob to her, because her log begins where she joined. He is told
// what does: to invite her.
func TestFriendsWhoNeverMetFindEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob")
		alice, bob, carol := all[0], all[1], w.add("Carol")
		bob.close()
		carol.join(alice.invite(id), "")
		w.until("Carol is in", func() bool { return carol.online(id) == 2 })
		if err := alice.LeaveChat(context.Background(), id); err != nil {
			t.Fatal(err)
		}
		w.until("Carol hosts", func() bool { return len(carol.chat(id).Members) == 2 && carol.chat(id).Mode == demes.ModeSettled })
		carol.say(id, "only Carol has this")
		w.settled(id, 1, carol)
		bob.open()
		wantJoin(t, "Bob uses Carol's invite", bob.join(carol.invite(id), ""), demes.JoinFailed, "send Carol an invite")
		bob.continuesWithout(id, alice.device())
		carol.join(bob.invite(id), "")
		bob.say(id, "we are back")
		w.haveSettled(id, []*party{bob, carol}, "only Carol has this", "we are back")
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
		carol.join(bob.invite(id), "")
		bob.say(id, "we are back")
		w.haveSettled(id, []*party{bob, carol}, "I go on", "we are back")
	})
}

// TestWhoIsJustBackIsNotAlone: Bob uses Carol's invite right after his start, before he can know that she
// came while he was away. He is in the chat already, and nothing is wrong.
func TestWhoIsJustBackIsNotAlone(t *testing.T) {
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
