package node_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

func (p *party) has(id demes.ChatID, name string) bool {
	return slices.ContainsFunc(p.chat(id).Members, func(m demes.MemberView) bool { return m.Name == name })
}

func (p *party) reads(id demes.ChatID, text string) bool {
	return slices.ContainsFunc(p.messages(id, 50), func(m demes.MessageView) bool { return m.Text == text })
}

func (p *party) remove(id demes.ChatID, device demes.DeviceID) {
	p.w.t.Helper()
	if err := p.RemoveMember(context.Background(), id, device); err != nil {
		p.w.t.Fatal(err)
	}
}

// inviteWithHistory has an admin turn the history on, and make a link.
func (p *party) inviteWithHistory(id demes.ChatID) string {
	p.w.t.Helper()
	p.ok(p.SetSettings(context.Background(), id, demes.SettingsChange{History: new(true)}))
	link, _, err := p.Invite(context.Background(), id, 0, 0)
	if err != nil {
		p.w.t.Fatal(err)
	}
	return link
}

// isRefused fails the test unless a link turns the party away, and says why it may have.
func (p *party) isRefused(link string) {
	p.w.t.Helper()
	if v := p.join(link, ""); v.State != demes.JoinRefused || !strings.Contains(v.Problem.Detail, "cancelled") {
		p.w.t.Fatalf("%s uses a cancelled link: %s, %+v", p.name, v.State, v.Problem)
	}
}

func TestWhoWasRemovedReturnsOnlyByANewLink(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob", "Xavier")
		alice, bob, x := all[0], all[1], all[2]
		old := []string{alice.invite(id), bob.invite(id)}
		time.Sleep(time.Second)
		alice.remove(id, x.device())
		fresh := alice.invite(id)
		w.until("Xavier is out", func() bool { return x.chat(id).Phase == demes.PhaseRemoved && !bob.has(id, "Xavier") })
		alice.say(id, "in between")
		w.haveSettled(id, all[:2], "in between")
		for _, link := range old {
			x.isRefused(link)
			w.add("Xavier's new account").isRefused(link)
		}
		if v := x.join(fresh, ""); v.State != demes.JoinJoined {
			t.Fatalf("a link from after the removal: %+v", v.Problem)
		}
		bob.say(id, "welcome back")
		w.haveSettled(id, all, "welcome back")
		time.Sleep(time.Minute)
		if !alice.has(id, "Xavier") || x.reads(id, "in between") {
			t.Errorf("Xavier should be a member, without the time in between\n%s", w)
		}
	})
}

// TestARemovalOutlivesARestart has Alice remove Xavier while nobody else is online, and close the program.
// The link that she makes in between is meant to work.
func TestARemovalOutlivesARestart(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob", "Xavier")
		alice, bob, x := all[0], all[1], all[2]
		out, old := x.device(), bob.invite(id)
		time.Sleep(time.Second)
		bob.close()
		x.close()
		w.until("Alice is alone", func() bool { return alice.online(id) == 1 && alice.chat(id).Mode == demes.ModeProvisional })
		alice.remove(id, out)
		fresh := alice.invite(id)
		alice.kill()
		alice.open()
		bob.open()
		x.open()
		w.until("Xavier is out", func() bool { return !alice.has(id, "Xavier") && x.chat(id).Phase == demes.PhaseRemoved })
		x.isRefused(old)
		if v := w.add("Carol").join(fresh, ""); v.State != demes.JoinJoined {
			t.Errorf("the link from after the removal: %+v", v.Problem)
		}
	})
}

// TestAMemberWhoMissedARemovalCannotUndoIt has Xavier ask Bob, in whose state he is still a member.
func TestAMemberWhoMissedARemovalCannotUndoIt(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob", "Carol", "Xavier")
		alice, bob, carol, x := all[0], all[1], all[2], all[3]
		x.close()
		door := &doorman{}
		door.guard(&x.config)
		x.open()
		w.live(id, all...)
		door.say(answering(wire.JoinAnswer_REFUSED, "")) // he does not tell a visitor of his removal
		old := bob.invite(id)
		time.Sleep(time.Second)
		bob.close()
		alice.remove(id, x.device())
		w.until("Xavier is out", func() bool { return x.chat(id).Phase == demes.PhaseRemoved })
		alice.close()
		carol.close()
		bob.open()
		join, err := x.Join(t.Context(), old, "", "")
		if err != nil {
			t.Fatal(err)
		}
		state := func() demes.JoinState {
			v, _ := x.JoinStatus(t.Context(), join)
			return v.State
		}
		time.Sleep(5 * time.Second)
		if phase := x.chat(id).Phase; phase != demes.PhaseRemoved || state() != demes.JoinWaiting {
			t.Fatalf("Xavier's chat is %s, and his join is %s", phase, state())
		}
		alice.open()
		carol.open()
		w.until("Xavier is refused", func() bool { return state() == demes.JoinRefused })
	})
}

func TestAMemberWhoMissedARemovalLearnsItFromTheRemovedDevice(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob", "Carol", "Xavier")
		alice, bob, carol, x := all[0], all[1], all[2], all[3]
		old := bob.invite(id)
		time.Sleep(time.Second)
		bob.close()
		alice.remove(id, x.device())
		w.until("Xavier is out", func() bool { return x.chat(id).Phase == demes.PhaseRemoved })
		alice.close()
		carol.close()
		bob.open()
		time.Sleep(5 * time.Second)
		if v := x.following(old)(2 * time.Minute); v.State != demes.JoinRefused {
			t.Errorf("with only Bob online, Xavier's join is %s", v.State)
		}
	})
}

// TestALinkThatWaitedOfflineIsCancelledToo has Bob make a link while he is offline. Xavier may have got it.
func TestALinkThatWaitedOfflineIsCancelledToo(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob", "Carol", "Dora", "Xavier")
		alice, bob, x := all[0], all[1], all[4]
		rest := []*party{alice, all[2], all[3], x}
		for _, p := range rest {
			p.close()
		}
		w.until("Bob is alone", func() bool { return bob.online(id) == 1 })
		old := bob.invite(id)
		bob.close()
		for _, p := range rest {
			p.open()
		}
		alice.remove(id, x.device())
		w.until("Xavier is out", func() bool { return x.chat(id).Phase == demes.PhaseRemoved })
		bob.open()
		w.until("Bob knows", func() bool { return !bob.has(id, "Xavier") })
		x.isRefused(old)
	})
}

// TestAnInvitationByNameOutlivesARemoval has the remover and another member each invite somebody who is offline.
func TestAnInvitationByNameOutlivesARemoval(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Alice", "Bob", "Xavier")
		var guests []*party
		for i, name := range []string{"Carol", "Dora"} {
			guest := w.add(name)
			guest.join(all[i].invite(all[i].lobby("With "+name)), "")
			account, _ := demes.ParseAccountID(guest.Describe().Account)
			time.Sleep(time.Second)
			guest.close()
			if err := all[i].AddPeople(context.Background(), id, []demes.AccountID{account}); err != nil {
				t.Fatal(err)
			}
			guests = append(guests, guest)
		}
		time.Sleep(time.Second)
		all[0].say(id, "earlier")
		w.haveSettled(id, all, "earlier")
		all[0].remove(id, all[2].device())
		w.until("Xavier is out", func() bool { return !all[1].has(id, "Xavier") })
		for _, guest := range guests {
			guest.open()
			w.until(guest.name+" is in", func() bool { _, err := guest.Chat(context.Background(), id); return err == nil })
		}
		w.haveSettled(id, guests, "earlier")
	})
}

func TestLinksAreListedAndCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), context.Background()
		id, all := w.group("Alice", "Bob", "Carol")
		alice, bob, carol := all[0], all[1], all[2]
		find := func(p *party, link string) (open demes.OpenInviteView) {
			list, err := p.Invites(ctx, id)
			if at := slices.IndexFunc(list, func(i demes.OpenInviteView) bool { return i.ID == p.InviteID(link) }); err == nil && at >= 0 {
				open = list[at]
			}
			return open
		}
		link, expires, err := bob.Invite(ctx, id, 3, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		lasting := bob.invite(id)
		w.add("Dora").join(link, "")
		w.until("Carol sees Dora", func() bool { return carol.has(id, "Dora") })
		if got := find(carol, link); got.By.Name != "Bob" || got.UsesLeft != 2 || got.History || !got.ExpiresAt.Equal(expires) || got.CanCancel {
			t.Errorf("Carol sees %+v", got)
		}
		if err := carol.CancelInvite(ctx, id, carol.InviteID(lasting)); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
			t.Errorf("a member cancels the link of another: %v", err)
		}
		if err := alice.CancelInvite(ctx, id, alice.InviteID(lasting)); err != nil || find(alice, lasting).ID != "" {
			t.Fatalf("the founder cancels a link: %v, and lists %+v", err, find(alice, lasting))
		}
		if err := alice.CancelInvite(ctx, id, alice.InviteID(lasting)); !errors.Is(err, &demes.Error{Code: demes.CodeUnknownInvite}) {
			t.Errorf("cancelled twice: %v", err)
		}
		w.until("Bob's list is without it", func() bool { return find(bob, lasting).ID == "" })
		w.add("Emil").isRefused(lasting)
		if find(bob, link).ID == "" {
			t.Error("the other link is gone too")
		}
		time.Sleep(time.Hour)
		if got := find(bob, link); got.ID != "" {
			t.Errorf("an expired link is listed: %+v", got)
		}
	})
}

// TestACancelledInvitationByNameIsNotMadeAgain has the founder cancel the invitation of another member.
func TestACancelledInvitationByNameIsNotMadeAgain(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), context.Background()
		id, all := w.group("Alice", "Bob")
		alice, bob, carol := all[0], all[1], w.add("Carol")
		carol.join(bob.invite(bob.lobby("With Carol")), "")
		account, _ := demes.ParseAccountID(carol.Describe().Account)
		time.Sleep(time.Second)
		carol.close()
		if err := bob.AddPeople(ctx, id, []demes.AccountID{account}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		open, err := bob.Invites(ctx, id)
		if err != nil || len(open) != 2 || open[1].For != "Carol" {
			t.Fatalf("Bob lists %+v, %v", open, err)
		}
		if err := alice.CancelInvite(ctx, id, open[1].ID); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		carol.open()
		time.Sleep(2 * time.Minute)
		if alice.has(id, "Carol") || len(bob.chat(id).Invited) > 0 {
			t.Errorf("Carol is a member, or still invited\n%s", w)
		}
	})
}
