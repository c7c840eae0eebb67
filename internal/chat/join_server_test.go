package chat

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// wish is a join request by an invite of the room's chat.
func (r *room) wish(of *ledgertest.Author, key ed25519.PrivateKey, notAfter int64) *wire.JoinAsk {
	ask, _ := r.wishWith(of, key, func(b *wire.JoinBody) { b.NotAfterMs = notAfter })
	return ask
}

// wishWith is a request in which something is otherwise, with its key package,
// whose secrets are returned.
func (r *room) wishWith(of *ledgertest.Author, key ed25519.PrivateKey, change func(b *wire.JoinBody)) (*wire.JoinAsk, *mls.KeyPackageSecrets) {
	r.t.Helper()
	c := r.guests[0].chat
	secrets := ledgertest.KeyPackage(r.t, of.Profile(r.t, c.facts.State().Suite, c.facts.RawChatID()))
	keys := secrets.KeyPackage.Bytes()
	sum := demes.Sum(keys)
	body := &wire.JoinBody{
		Chat: c.facts.RawChatID(), Cert: of.Cert(), Name: of.Name, Nonce: []byte{1}, NotAfterMs: ledgertest.Start + 600_000, KeyPackageHash: sum[:],
	}
	change(body)
	return &wire.JoinAsk{Request: wire.SealJoin(of.Key, key, body), KeyPackage: keys}, secrets
}

// invited has a guest make an invite and waits until it is settled.
func (r *room) invited(by *guest, uses uint32) ed25519.PrivateKey {
	r.t.Helper()
	key := ledgertest.KeyOf(7_000)
	if _, err := by.chat.At(r.clock()).outbox.Invite(key.Public().(ed25519.PublicKey), uses, 3_600_000); err != nil {
		r.t.Fatal(err)
	}
	r.run(500)
	return key
}

func (r *room) ask(at *guest, of *ledgertest.Author, request *wire.JoinAsk) wire.JoinAnswer_State {
	return at.chat.HandleJoinRequest(r.clock(), of.ID, "10.0.0.9:1", request).GetState()
}

// TestTwoCommitsOfOneEpochBothTakeEffectInTheEnd has two members admit at the same
// time: one commit is void, and its author stages it again.
func TestTwoCommitsOfOneEpochBothTakeEffectInTheEnd(t *testing.T) {
	r := newRoom(t, 3)
	key := r.invited(r.guests[0], 5)
	one, two := ledgertest.NewAuthor(50), ledgertest.NewAuthor(51)
	epoch := r.guests[0].chat.facts.State().Epoch
	r.ask(r.guests[1], one, r.wish(one, key, ledgertest.Start+3_600_000))
	r.ask(r.guests[2], two, r.wish(two, key, ledgertest.Start+3_600_000))
	r.run(2_000)
	f := r.guests[0].chat.facts.State()
	if f.Members[one.ID] == nil || f.Members[two.ID] == nil || f.Epoch != epoch+2 {
		t.Fatalf("members %v and %v, epoch %d; want both, %d", f.Members[one.ID], f.Members[two.ID], f.Epoch, epoch+2)
	}
	void := 0
	for _, s := range r.guests[0].disk.Entries {
		if s.Void == ledger.VoidEpoch {
			void++
		}
	}
	if void != 1 {
		t.Errorf("%d commits were void with a stale epoch, want 1", void)
	}
}

// TestACrowdComesInByFewCommits: each commit costs every member some milliseconds.
func TestACrowdComesInByFewCommits(t *testing.T) {
	longtest.Only(t)
	const crowd = 30
	r := newRoom(t, 3)
	key, door := r.invited(r.guests[0], crowd), r.guests[1]
	epoch, members := door.chat.facts.State().Epoch, len(door.chat.facts.State().Members)
	for i := range uint64(crowd) {
		of := ledgertest.NewAuthor(50 + i)
		r.ask(door, of, r.wish(of, key, ledgertest.Start+3_600_000))
		if i%3 == 0 {
			r.run(50) // they ask within half a second
		}
	}
	r.run(1_000)
	f := r.guests[0].chat.facts.State()
	if len(f.Members) != members+crowd || f.Epoch > epoch+3 {
		t.Errorf("%d members came in by %d commits, want %d by at most 3", len(f.Members)-members, f.Epoch-epoch, crowd)
	}
}

// TestTheLastUseOfAnInviteIsTakenOnce races two joiners for it at two members.
func TestTheLastUseOfAnInviteIsTakenOnce(t *testing.T) {
	r := newRoom(t, 3)
	key := r.invited(r.guests[0], 1)
	one, two := ledgertest.NewAuthor(50), ledgertest.NewAuthor(51)
	first, second := r.wish(one, key, ledgertest.Start+3_600_000), r.wish(two, key, ledgertest.Start+3_600_000)
	r.ask(r.guests[1], one, first)
	r.ask(r.guests[2], two, second)
	r.run(2_000)
	f := r.guests[0].chat.facts.State()
	if (f.Members[one.ID] != nil) == (f.Members[two.ID] != nil) {
		t.Fatalf("in are %v and %v, want one of them", f.Members[one.ID] != nil, f.Members[two.ID] != nil)
	}
	answers := []wire.JoinAnswer_State{r.ask(r.guests[1], one, first), r.ask(r.guests[1], two, second)}
	for i, in := range []bool{f.Members[one.ID] != nil, f.Members[two.ID] != nil} {
		if refused := answers[i] == wire.JoinAnswer_REFUSED; refused == in {
			t.Errorf("joiner %d is in: %v, and is answered %v", i+1, in, answers[i])
		}
	}
	r.goesOn()
}

func TestAnswersAtTheDoor(t *testing.T) {
	r := newRoom(t, 2)
	key := r.invited(r.guests[0], 5)
	joiner, other := ledgertest.NewAuthor(50), ledgertest.NewAuthor(51)
	good := r.wish(joiner, key, ledgertest.Start+3_600_000)
	for _, c := range []struct {
		name    string
		of      *ledgertest.Author
		request *wire.JoinAsk
		want    wire.JoinAnswer_State
	}{
		{"nothing at all", joiner, nil, wire.JoinAnswer_REFUSED},
		{"another's request", other, good, wire.JoinAnswer_REFUSED},
		{"a knock", joiner, r.wish(joiner, nil, ledgertest.Start+3_600_000), wire.JoinAnswer_KNOCKING},
		{"an invite that nobody made", joiner, r.wish(joiner, ledgertest.KeyOf(1), ledgertest.Start+3_600_000), wire.JoinAnswer_REFUSED},
		{"a request that has expired", joiner, r.wish(joiner, key, ledgertest.Start-1), wire.JoinAnswer_REFUSED},
		{"a good request", joiner, good, wire.JoinAnswer_WAITING},
		{"the same once more", joiner, good, wire.JoinAnswer_WAITING},
	} {
		if got := r.ask(r.guests[1], c.of, c.request); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
	r.run(2_000)
	for _, g := range r.guests { // whoever is asked has the base
		if got := r.ask(g, joiner, good); got != wire.JoinAnswer_WELCOME {
			t.Errorf("a member is answered %v by %s, want welcome", got, g.Name)
		}
	}
}

// TestAnInviteIsRefusedOnlyWhenItIsNotGood has a joiner ask while it cannot be known yet
// whether its invite is good: it waits, and comes in. Once it is known, it is refused.
func TestAnInviteIsRefusedOnlyWhenItIsNotGood(t *testing.T) {
	r := newRoom(t, 3)
	by := r.backup()
	invite := func(n uint64, uses uint32) ed25519.PrivateKey {
		key := ledgertest.KeyOf(7_000 + n)
		if _, err := by.chat.At(r.clock()).outbox.Invite(key.Public().(ed25519.PublicKey), uses, hour); err != nil {
			t.Fatal(err)
		}
		by.turn() // held, and not settled
		return key
	}
	answers := func(when string, of *ledgertest.Author, request *wire.JoinAsk, want wire.JoinAnswer_State) {
		t.Helper()
		if got := r.ask(by, of, request); got != want {
			t.Errorf("%s: %v, want %v", when, got, want)
		}
	}
	comes := func(when string, of *ledgertest.Author, request *wire.JoinAsk) {
		t.Helper()
		if !r.until(10_000, func() bool { return r.ask(by, of, request) == wire.JoinAnswer_WELCOME }) {
			t.Fatalf("%s: it never comes in\n%s", when, r)
		}
	}
	one, two := ledgertest.NewAuthor(50), ledgertest.NewAuthor(51)
	key := invite(1, 1)
	first, second := r.wish(one, key, ledgertest.Start+hour), r.wish(two, key, ledgertest.Start+hour)
	answers("an invite that is not settled", one, first, wire.JoinAnswer_WAITING)
	comes("an invite that settles", one, first)
	answers("an invite that is used up", two, second, wire.JoinAnswer_REFUSED)

	r.loses(by)
	r.run(2_000)
	answers("an invite that is used up, without a host", two, second, wire.JoinAnswer_WAITING)
	key = invite(2, 1)
	third := r.wish(two, key, ledgertest.Start+hour)
	answer := by.chat.HandleJoinRequest(r.clock(), two.ID, "10.0.0.9:1", third)
	if answer.GetState() != wire.JoinAnswer_WAITING || len(answer.GetAwaited()) == 0 {
		t.Errorf("a new invite, without a host: %v, and it waits for %q", answer.GetState(), answer.GetAwaited())
	}
	r.finds(by)
	comes("an invite of before the host came back", two, third)
	answers("an invite that nobody made", ledgertest.NewAuthor(52), r.wish(ledgertest.NewAuthor(52), ledgertest.KeyOf(1), ledgertest.Start+hour), wire.JoinAnswer_REFUSED)
}

func TestKnocksAreBoundedAndWaitForTheFounder(t *testing.T) {
	r := &room{t: t, now: 1}
	founder := &guest{Author: ledgertest.NewAuthor(0), room: r, disk: journaltest.NewDisk()}
	c, err := Create(founder.config(), r.clock(), "a chat", "Ada", [16]byte{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	founder.chat, r.guests = c, []*guest{founder}
	r.pump()
	for i := range uint64(membership.MaxKnocks) {
		a := ledgertest.NewAuthor(100 + i)
		if got := r.ask(founder, a, r.wish(a, nil, ledgertest.Start+3_600_000)); got != wire.JoinAnswer_KNOCKING {
			t.Fatalf("knock %d: %v", i+1, got)
		}
	}
	late := ledgertest.NewAuthor(999)
	if got := r.ask(founder, late, r.wish(late, nil, ledgertest.Start+3_600_000)); got != wire.JoinAnswer_REFUSED {
		t.Errorf("one knock too many: %v, want refused", got)
	}
	first := ledgertest.NewAuthor(100)
	if err := c.Decide(r.clock(), first.ID, true); err != nil {
		t.Fatal(err)
	}
	r.run(200)
	if c.facts.State().Members[first.ID] == nil {
		t.Error("whom the founder let in is no member")
	}
	second := ledgertest.NewAuthor(101)
	if err := c.Decide(r.clock(), second.ID, false); err != nil {
		t.Fatal(err)
	}
	if got := r.ask(founder, second, r.wish(second, nil, ledgertest.Start+3_600_000)); got != wire.JoinAnswer_REFUSED {
		t.Errorf("whom the founder refused: %v", got)
	}
	if err := c.Decide(r.clock(), demes.DeviceID{1}, true); err == nil {
		t.Error("a knock that nobody made is let in")
	}
}

// TestACommitOfEverythingWantedFits admits as many as may wait, each with the
// largest request there can be.
func TestACommitOfEverythingWantedFits(t *testing.T) {
	longtest.Only(t)
	for _, suite := range []mls.Suite{mls.X25519, mls.XWing} {
		t.Run(fmt.Sprintf("suite %04x", uint16(suite)), func(t *testing.T) { everythingWantedFits(t, newRoomIn(t, suite, 2)) })
	}
}

func everythingWantedFits(t *testing.T, r *room) {
	key := r.invited(r.guests[0], membership.MaxWanted)
	g := r.guests[1]
	c := g.chat
	for i := range uint64(membership.MaxWanted) {
		a := ledgertest.NewAuthor(100 + i)
		request, _ := r.wishWith(a, key, func(b *wire.JoinBody) { b.Nonce = make([]byte, demes.MaxOtherPayload-400) })
		if body, _, err := wire.OpenJoin(request.GetRequest()); err != nil || len(body.GetNonce()) < 7_000 {
			t.Fatalf("request %d: %v", i, err)
		}
		if i == 0 {
			c.outbox.RecordCommit(1 << 40) // one is under way: all others wait for the next
		}
		r.ask(g, a, request)
	}
	c.outbox.RecordCommit(0)
	r.run(3_000)
	if got := len(r.guests[0].chat.facts.State().Members); got != membership.MaxWanted+2 {
		t.Fatalf("%d members, want %d", got, membership.MaxWanted+2)
	}
	largest := 0
	for _, entry := range r.guests[0].disk.Entries {
		if entry.Event != nil && entry.Void == "" {
			largest = max(largest, len(entry.Event.Payload))
		}
	}
	// The path of a commit grows with the members that never committed, by a
	// ciphertext each.
	if most := demes.MaxLargeCommitPayload - ledger.MaxMembers*1_300; largest > most {
		t.Errorf("the largest commit has %d bytes, which leaves no room for the path of a large chat: want at most %d", largest, most)
	}
	r.agree("with all of them wanted")
}

// TestMoreWishesThanTheyCanBeGranted has one member asked by more than an invite,
// or a person, has room for: those that fit come in, and the rest do not keep them
// out.
func TestMoreWishesThanTheyCanBeGranted(t *testing.T) {
	r := newRoom(t, 2)
	g := r.guests[1]
	key := r.invited(r.guests[0], 2)
	var asked []demes.DeviceID
	busy := func(asks func()) {
		g.chat.outbox.RecordCommit(1 << 40) // one is under way: all others wait for the next
		asks()
		g.chat.outbox.RecordCommit(0)
		r.run(3_000)
	}
	members := len(g.chat.facts.State().Members)
	busy(func() {
		for i := range uint64(4) {
			a := ledgertest.NewAuthor(50 + i)
			asked = append(asked, a.ID)
			r.ask(g, a, r.wish(a, key, ledgertest.Start+3_600_000))
		}
	})
	if got := len(r.guests[0].chat.facts.State().Members); got != members+2 {
		t.Errorf("%d members, want %d: an invite for two let four ask", got, members+2)
	}
	busy(func() {
		for i := range uint64(ledger.MaxDevices + 2) {
			a := g.Author.Device(70 + i)
			asked = append(asked, a.ID)
			r.ask(g, a, r.wish(a, nil, ledgertest.Start+3_600_000))
		}
	})
	if got := r.guests[0].chat.facts.State().DevicesOf(r.guests[0].chat.facts.State().Members[g.ID].Account); got != ledger.MaxDevices {
		t.Errorf("%d devices of one person, want %d", got, ledger.MaxDevices)
	}
	in := g.chat.facts.State().Members
	g.chat.facts.State().Members = nil // a wish that was granted would show again, too
	if slices.ContainsFunc(asked, g.chat.membership.IsAdmitted) {
		t.Error("a wish is kept that was granted, or cannot be")
	}
	g.chat.facts.State().Members = in
	void := 0
	for _, s := range r.guests[0].disk.Entries {
		if s.Void != "" {
			void++
		}
	}
	if void != 0 {
		t.Errorf("%d commits were void", void)
	}
	r.goesOn()
}

// TestRequestsWithoutTheirKeyPackage are refused at the door: a commit that adds
// them would be void.
func TestRequestsWithoutTheirKeyPackage(t *testing.T) {
	r := newRoom(t, 2)
	key := r.invited(r.guests[0], 9)
	joiner := ledgertest.NewAuthor(50)
	other := &room{t: t, guests: r.guests, suite: r.suite, now: r.now}
	for _, c := range []struct {
		name   string
		change func(ask *wire.JoinAsk)
	}{
		{"without any", func(ask *wire.JoinAsk) { ask.KeyPackage = nil }},
		{"of garbage", func(ask *wire.JoinAsk) { replace(ask, r.naming(joiner, key, []byte{1, 2, 3})) }},
		{"other than the one named", func(ask *wire.JoinAsk) {
			ask.KeyPackage = other.wish(joiner, key, ledgertest.Start+3_600_000).KeyPackage
		}},
		{"altered", func(ask *wire.JoinAsk) {
			altered := append([]byte(nil), ask.KeyPackage...)
			altered[len(altered)-1] ^= 1
			replace(ask, r.naming(joiner, key, altered))
		}},
		{"with bytes behind", func(ask *wire.JoinAsk) {
			replace(ask, r.naming(joiner, key, append(append([]byte(nil), ask.KeyPackage...), 0)))
		}},
		{"of another device", func(ask *wire.JoinAsk) {
			replace(ask, r.naming(joiner, key, ledgertest.KeyPackage(t, ledgertest.NewAuthor(51).Profile(t, r.suite, r.guests[0].chat.facts.RawChatID())).KeyPackage.Bytes()))
		}},
		{"of another chat", func(ask *wire.JoinAsk) {
			replace(ask, r.naming(joiner, key, ledgertest.KeyPackage(t, joiner.Profile(t, r.suite, make([]byte, 32))).KeyPackage.Bytes()))
		}},
		{"of another suite", func(ask *wire.JoinAsk) {
			replace(ask, r.naming(joiner, key, ledgertest.KeyPackage(t, joiner.Profile(t, mls.XWing, r.guests[0].chat.facts.RawChatID())).KeyPackage.Bytes()))
		}},
		{"of another account", func(ask *wire.JoinAsk) {
			two := ledgertest.NewAuthor(50)
			two.Account = ledgertest.KeyOf(888)
			replace(ask, r.naming(joiner, key, ledgertest.KeyPackage(t, two.Profile(t, r.suite, r.guests[0].chat.facts.RawChatID())).KeyPackage.Bytes()))
		}},
	} {
		ask := r.wish(joiner, key, ledgertest.Start+3_600_000)
		c.change(ask)
		if got := r.ask(r.guests[1], joiner, ask); got != wire.JoinAnswer_REFUSED {
			t.Errorf("a request with a key package %s is answered %v", c.name, got)
		}
	}
	r.run(1_000)
	if r.guests[0].chat.facts.State().Members[joiner.ID] != nil {
		t.Error("one of them let it in")
	}
	r.goesOn()
}

func replace(ask, by *wire.JoinAsk) {
	ask.Request, ask.KeyPackage = by.GetRequest(), by.GetKeyPackage()
}

// naming is a good request that names some bytes as its key package.
func (r *room) naming(of *ledgertest.Author, key ed25519.PrivateKey, keys []byte) *wire.JoinAsk {
	sum := demes.Sum(keys)
	ask, _ := r.wishWith(of, key, func(b *wire.JoinBody) { b.KeyPackageHash = sum[:] })
	ask.KeyPackage = keys
	return ask
}

// TestAnAdminCannotRemoveAnAdmin checks that the user is told so at once: the log would
// ignore the removal.
func TestAnAdminCannotRemoveAnAdmin(t *testing.T) {
	r := newRoom(t, 4)
	founder, one, other, member := r.guests[0], r.guests[1], r.guests[2], r.guests[3]
	for _, g := range []*guest{one, other} {
		r.done(founder, founder.chat.At(r.clock()).outbox.SetRole(account(g), demes.RoleAdmin))
	}
	for _, c := range []struct {
		by, of *guest
		may    bool
	}{{one, other, false}, {one, founder, false}, {member, one, false}, {one, member, true}, {founder, other, true}} {
		if err := c.by.chat.Remove(r.clock(), c.of.ID); (err == nil) != c.may {
			t.Errorf("%s removes %s: %v", c.by.Name, c.of.Name, err)
		}
	}
}

// TestWhoIsBehindWelcomesNobody has a new member ask somebody who still has to catch up. If the new
// member was here before, that one may not know yet what it wrote then.
func TestWhoIsBehindWelcomesNobody(t *testing.T) {
	r := newRoom(t, 3)
	key, of, host := r.invited(r.guests[0], 1), ledgertest.NewAuthor(50), r.host()
	door := r.backup()
	ask := r.wish(of, key, ledgertest.Start+3_600_000)
	if !r.until(20_000, func() bool { return r.ask(door, of, ask) == wire.JoinAnswer_WELCOME }) {
		t.Fatalf("not welcomed\n%s", r)
	}
	door.chat.peers.Peer(host.ID).RecordHead(demes.Head{Index: host.chat.facts.State().Head.Index + 10_000})
	if got := r.ask(door, of, ask); got != wire.JoinAnswer_WAITING {
		t.Errorf("who is behind answers %s", got)
	}
}

// The invite is revoked after the event that adds the device, and both are still pending under a host.
func TestNobodyIsRefusedWhomAPendingEventAdds(t *testing.T) {
	for name, isKeeper := range map[string]bool{"guest": false, "keeper": true} {
		t.Run(name, func(t *testing.T) {
			r := newRoom(t, 3)
			door, joiner := r.guests[0], ledgertest.NewAuthor(50)
			key := r.invited(door, 5)
			ask := r.wish(joiner, key, ledgertest.Start+3_600_000)
			if isKeeper {
				ask, _ = r.wishWith(joiner, key, func(b *wire.JoinBody) { b.Keeper, b.KeyPackageHash = true, nil })
			}
			r.ask(door, joiner, ask)
			for door.turn() {
			}
			revoke := wire.Marshal(&wire.Revoke{InviteKey: key.Public().(ed25519.PublicKey)})
			if _, err := door.chat.outbox.Submit(demes.KindRevoke, revoke, ""); err != nil {
				t.Fatal(err)
			}
			for door.turn() {
			}
			if got := r.ask(door, joiner, ask); got != wire.JoinAnswer_WAITING {
				t.Errorf("while its addition is pending, it gets %v", got)
			}
			other := ledgertest.NewAuthor(51)
			if got := r.ask(door, other, r.wish(other, key, ledgertest.Start+3_600_000)); got != wire.JoinAnswer_REFUSED {
				t.Errorf("another guest of the revoked invite gets %v", got)
			}
			r.run(2_000)
			if got := r.ask(door, joiner, ask); got != wire.JoinAnswer_WELCOME {
				t.Errorf("in the end, it gets %v", got)
			}
		})
	}
}
