package node_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// recovered makes a new device from the 24 words of a party.
func (w *world) recovered(of *party, name string) *party {
	w.t.Helper()
	words, err := of.Words(w.t.Context())
	if err != nil {
		w.t.Fatal(err)
	}
	seed, err := identity.ReadPhrase(strings.Join(words, " "))
	fresh := journaltest.NewMemoryStore()
	if err := errors.Join(err, profile.Recover(fresh, seed, of.name)); err != nil {
		w.t.Fatal(err)
	}
	return w.addWith(name, fresh)
}

// chatOf makes a live chat of parties that exist already, founded by the first.
func (w *world) chatOf(all ...*party) demes.ChatID {
	w.t.Helper()
	v, err := all[0].FoundLive(w.t.Context(), "")
	if err != nil {
		w.t.Fatal(err)
	}
	id := parse(v.ID)
	for _, p := range all[1:] {
		w.letIn(id, all[0], p)
	}
	w.live(id, all...)
	return id
}

func (w *world) letIn(id demes.ChatID, by, p *party) {
	w.t.Helper()
	if v := p.join(by.invite(id), ""); v.State != demes.JoinJoined {
		w.t.Fatalf("%s did not join: %+v\n%s", p.name, v, w)
	}
}

func (p *party) revoke(device demes.DeviceID) {
	p.w.t.Helper()
	p.w.until(p.name+" knows the device", func() bool { return p.ownDevice(device).Device != "" })
	if err := p.RevokeDevice(p.w.t.Context(), device); err != nil {
		p.w.t.Fatalf("%s revokes a device: %v", p.name, err)
	}
}

// ownDevice returns a device of the party's account; zero if it lists no such device.
func (p *party) ownDevice(device demes.DeviceID) demes.DeviceView {
	all, err := p.Devices(p.w.t.Context())
	if err != nil {
		p.w.t.Fatal(err)
	}
	for _, d := range all.Devices {
		if d.Device == device.String() {
			return d
		}
	}
	return demes.DeviceView{}
}

// memberOf returns a device as the party shows it in a chat; zero if it shows no such member.
func (p *party) memberOf(id demes.ChatID, device demes.DeviceID) demes.MemberView {
	v, _ := p.Chat(p.w.t.Context(), id)
	for _, m := range v.Members {
		if m.Device == device.String() {
			return m
		}
	}
	return demes.MemberView{}
}

// toldOfRevocation waits until a party shows in all its chats that it is revoked.
func (w *world) toldOfRevocation(p *party) {
	w.t.Helper()
	w.until(p.name+" is told", func() bool {
		account, err := p.Account(w.t.Context())
		chats, _ := p.Chats(w.t.Context())
		return err == nil && account.Revoked && !slices.ContainsFunc(chats, func(v demes.ChatView) bool {
			return v.Phase != demes.PhaseRemoved || v.Problem == nil || v.Problem.Code != demes.CodeDeviceRevoked || v.WaitingText != ""
		})
	})
}

// wrapped puts another handler between a node and its transport.
func wrapped(wrap func(node.Handler) node.Handler) func(*node.Config) {
	return func(c *node.Config) {
		open := c.OpenTransport
		c.OpenTransport = func(key ed25519.PrivateKey, handler node.Handler) (node.Transport, error) {
			return open(key, wrap(handler))
		}
	}
}

// newsFilter passes on only the news of accounts that pass returns true for.
type newsFilter struct {
	node.Handler
	pass func(*wire.AccountNews) bool
}

func (h newsFilter) Frame(from demes.DeviceID, raw []byte) {
	if f := (&wire.Frame{}); wire.Unmarshal(raw, f) != nil || f.GetNews() == nil || h.pass(f.GetNews()) {
		h.Handler.Frame(from, raw)
	}
}

// deaf makes a node ignore all news of accounts, as release 2b75ff3 does.
var deaf = wrapped(func(h node.Handler) node.Handler { return newsFilter{h, func(*wire.AccountNews) bool { return false }} })

func TestARevokedDeviceIsOutOfAChatThatTheNewOneNeverKnew(t *testing.T) {
	longtest.AndRace(t)
	for _, founder := range []string{"ana", "ben"} {
		t.Run(founder+" hosts the chat of two", func(t *testing.T) {
			if founder == "ana" {
				longtest.Only(t)
			}
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				ana, old := w.add("ana"), w.add("ben")
				two := []*party{ana, old}
				if founder == "ben" {
					slices.Reverse(two)
				}
				group, pair := w.chatOf(ana, old), w.chatOf(two...)
				w.say(old, pair, "hello")
				w.settled(pair, 1, ana, old)
				ben, lost := w.recovered(old, "ben's new laptop"), old.device()
				role := ana.memberOf(pair, lost).Role
				old.kill()
				w.letIn(group, ana, ben)
				ben.revoke(lost)

				w.until("the new device has the old one's place", func() bool {
					return ana.memberOf(pair, lost).Device == "" && ana.memberOf(group, lost).Device == "" && ana.memberOf(pair, ben.device()).Role == role
				})
				old.open()
				w.toldOfRevocation(old)
				w.say(ana, pair, "the door code")
				w.shows(ben, pair, "hello", "the door code")
				w.shows(old, pair, "hello")
				if d := ben.ownDevice(lost); d.Device != "" {
					t.Errorf("the revoked device is still listed: %+v", d)
				}

				ana.kill()
				old.close()
				old.open()
				w.toldOfRevocation(old)
				_, sending := old.SendMessage(t.Context(), pair, "still me", nil, "")
				_, founding := old.FoundLive(t.Context(), "mine")
				_, _, adding := old.AddDevice(t.Context())
				for what, err := range map[string]error{
					"sending": sending, "a new chat": founding, "adding a device": adding,
					"renewing": old.RenewDevice(t.Context()), "revoking": old.RevokeDevice(t.Context(), ben.device()),
				} {
					if !errors.Is(err, &demes.Error{Code: demes.CodeDeviceRevoked}) {
						t.Errorf("%s on the revoked device: %v, want it refused as revoked", what, err)
					}
				}
			})
		})
	}
}

// Cleo is no admin, was away, and never meets the new device. The old laptop does not understand that it is
// revoked.
func TestARevocationHoldsWhileTheNewDeviceIsAway(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ana, old, cleo := w.add("ana"), w.add("ben", deaf), w.add("cleo")
		club, pair := w.chatOf(old, ana, cleo), w.chatOf(ana, old)
		ben, lost := w.recovered(old, "ben's new laptop"), old.device()
		cleo.close()
		fresh := w.chatOf(ana, ben) // the old laptop is not in it: Ana tells Ben of it
		ben.revoke(lost)
		w.until("ana knows", func() bool { return ana.memberOf(club, lost).Revoked })
		ben.kill()
		ana.kill()
		ana.open()
		cleo.open()
		w.until("cleo knows", func() bool { return cleo.memberOf(club, lost).Revoked })
		w.say(cleo, club, "the door code")
		w.shows(ana, club, "the door code")
		w.say(ana, pair, "the alarm code")
		w.settled(pair, 1, ana)
		time.Sleep(30 * time.Second)
		if got := slices.Concat(old.texts(club), old.texts(pair)); len(got) > 0 || ana.memberOf(pair, lost).Online {
			t.Errorf("the revoked device has %q, and shows as %+v", got, ana.memberOf(pair, lost))
		}
		if ana.memberOf(pair, lost).Device == "" {
			t.Error("the founder has taken out Ben's last device")
		}

		ben.open()
		w.shows(ben, club, "the door code")
		w.shows(ben, pair, "the alarm code")
		w.until("the old laptop is out", func() bool { return cleo.memberOf(club, lost).Device == "" && ana.memberOf(pair, lost).Device == "" })
		if role := cleo.memberOf(club, ben.device()).Role; role != demes.RoleFounder {
			t.Errorf("Ben is %s, was founder", role)
		}
		if v := old.join(ana.invite(fresh), ""); v.State != demes.JoinRefused {
			t.Errorf("the revoked device joins another chat by a new invite: %+v", v)
		}
	})
}

// Dan knows of no revocation. He can read the pending message, and must not reveal it.
func TestMessagesAreNotEncryptedToARevokedDevice(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ana, old, dan := w.add("ana"), w.add("ben", deaf), w.add("dan", deaf)
		club := w.chatOf(dan, ana, old)
		ben, lost := w.recovered(old, "ben's new laptop"), old.device()
		w.chatOf(ana, ben)
		ben.revoke(lost)
		w.until("ana knows", func() bool { return ana.memberOf(club, lost).Revoked })
		ben.kill()
		shown := func(p *party) bool {
			p.mu.Lock()
			defer p.mu.Unlock()
			return slices.ContainsFunc(p.seen, func(e demes.LiveEvent) bool {
				return e.Type == "message" && e.Message.Text == "the door code" && e.Message.Position == nil
			})
		}
		w.say(ana, club, "the door code")
		w.settled(club, 1, ana, dan, old)
		w.shows(dan, club, "the door code")
		if shown(old) {
			t.Error("the revoked device could read the message before it settled")
		}
	})
}

func TestAnAdminTakesOutARevokedDeviceOfSomebodyWhoIsAway(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ana, old := w.add("ana"), w.add("ben")
		pair := w.chatOf(ana, old)
		phone := w.enrol(old, "ben's phone")
		w.until("the phone is in", func() bool { _, err := phone.Chat(t.Context(), pair); return err == nil })
		w.say(phone, pair, "hello")
		w.settled(pair, 1, ana, old, phone)
		ben, lost, away := w.recovered(old, "ben's new laptop"), old.device(), phone.device()
		old.kill()
		phone.close()
		w.chatOf(ana, ben)
		ben.revoke(lost)
		w.until("ana knows", func() bool { m := ana.memberOf(pair, lost); return m.Revoked || m.Device == "" })
		ben.kill()
		w.until("the laptop is out", func() bool { return ana.memberOf(pair, lost).Device == "" })
		if ana.memberOf(pair, away).Device == "" {
			t.Error("the phone is out too")
		}
		ben.open()
		phone.open()
		w.shows(ben, pair, "hello")
	})
}

// Dora shares no chat with anybody who knows. The old laptop itself tells her.
func TestARevokedDeviceTellsItsOtherContacts(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ana, old, dora, eve := w.add("ana"), w.add("ben"), w.add("dora"), w.add("eve")
		group, pair := w.chatOf(ana, old), w.chatOf(old, dora)
		w.chatOf(ana, eve)
		ben, lost := w.recovered(old, "ben's new laptop"), old.device()
		made := old.invite(pair)
		dora.close()
		w.letIn(group, ana, ben)
		ben.revoke(lost)
		w.toldOfRevocation(old)
		time.Sleep(15 * time.Second)
		dora.open()
		w.until("dora knows", func() bool { return dora.memberOf(pair, lost).Revoked })
		if raw, _ := eve.store.Value(storekey.StoredProfile("revocations")); len(raw) > 0 {
			t.Error("Eve, who does not know Ben, was told of his devices")
		}
		if v := eve.join(made, ""); v.State != demes.JoinRefused {
			t.Errorf("a link of the revoked device: %+v", v)
		}
		w.letIn(pair, dora, ben)
		w.until("the old laptop is out", func() bool { return dora.memberOf(pair, lost).Device == "" })
	})
}

// This is the limit that spec/security.md#lost-devices states.
func TestTheWordsOfARevokedDeviceStillMakeADevice(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ana, old := w.add("ana"), w.add("ben")
		pair := w.chatOf(ana, old)
		w.say(ana, pair, "hello")
		w.enrol(old, "ben's phone").revoke(old.device())
		w.toldOfRevocation(old)
		next := w.recovered(old, "whoever has the laptop")
		w.chatOf(ana, next)
		w.shows(next, pair, "hello")
	})
}

// returnsKnock treats a device that wants to return as one that knocks, so it can be let in although its
// account is no member.
type returnsKnock struct{ node.Handler }

func (h returnsKnock) HandleJoin(ctx context.Context, from demes.DeviceID, address string, raw []byte) []byte {
	if ask := (&wire.JoinAsk{}); wire.Unmarshal(raw, ask) == nil {
		ask.Returns = false
		raw = wire.Marshal(ask)
	}
	return h.Handler.HandleJoin(ctx, from, address, raw)
}

func TestAnOfferedPlaceLeadsOnlyIntoAChatOfTheAccount(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ana, ben := w.add("ana", wrapped(func(h node.Handler) node.Handler { return returnsKnock{h} })), w.add("ben")
		w.chatOf(ana, ben)
		v, err := ana.FoundLive(t.Context(), "Without Ben")
		if err != nil {
			t.Fatal(err)
		}
		id, from, to := parse(v.ID), ana.device(), ben.device()
		offer := func() wire.JoinAnswer_State {
			place := &wire.AddedChat{Chat: id[:], Suite: 0xF04F, Title: v.Title, Contacts: []*wire.Contact{{Device: from[:], Name: "ana", Addresses: []string{from.String()}}}}
			raw, _, err := ana.endpoint.Join(t.Context(), wire.Target{Device: to[:]}, wire.Marshal(&wire.JoinAsk{Vacancy: place}))
			answer := &wire.JoinAnswer{}
			if err := errors.Join(err, wire.Unmarshal(raw, answer)); err != nil {
				t.Fatal(err)
			}
			return answer.GetState()
		}
		if got := offer(); got != wire.JoinAnswer_REFUSED {
			t.Errorf("an account that has revoked nothing answers %v", got)
		}
		ben.revoke(w.enrol(ben, "ben's phone").device())
		time.Sleep(time.Second)
		if got := offer(); got != wire.JoinAnswer_WAITING {
			t.Fatalf("the offer is answered with %v", got)
		}
		w.until("ben knocks", func() bool { return len(ana.chat(id).Knocks) > 0 })
		if err := ana.DecideKnock(t.Context(), id, to, true); err != nil {
			t.Fatal(err)
		}
		w.until("ben gives up", func() bool { return len(ben.Returns(t.Context())) == 0 })
		if _, err := ben.Chat(t.Context(), id); err == nil {
			t.Error("Ben is in a chat that he was never in")
		}
	})
}

func TestDevicesHaveNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		ana := w.add("ana")
		anaGets := ana.logFrames()
		ben := w.add("ben", func(c *node.Config) { c.DeviceName = "tower" })
		w.chatOf(ana, ben)
		second := w.enrol(ben, "ben's laptop")
		named := func(device demes.DeviceID, name string) {
			t.Helper()
			w.until("both devices show "+name, func() bool { return ben.ownDevice(device).Name == name && second.ownDevice(device).Name == name })
		}
		named(ben.device(), "tower")
		named(second.device(), "laptop")
		if err := second.RenameDevice(ctx, ben.device(), "in the attic"); err != nil {
			t.Fatal(err)
		}
		named(ben.device(), "in the attic")
		if n := anaGets.count(isDesk); n > 0 {
			t.Errorf("Ana was sent %d parts of Ben's account", n)
		}
		ben.close()
		ben.open()
		named(ben.device(), "in the attic")
		if err := ben.RenameDevice(ctx, ben.device(), "two\nlines"); !errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) {
			t.Errorf("a name of two lines: %v", err)
		}
		if err := ben.RenameDevice(ctx, ana.device(), "mine"); !errors.Is(err, &demes.Error{Code: demes.CodeUnknownDevice}) {
			t.Errorf("renaming somebody else's device: %v", err)
		}
	})
}
