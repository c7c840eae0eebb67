package ledger_test

import (
	"crypto/ed25519"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

func TestLogBeginsWithAGoodFoundEvent(t *testing.T) {
	founder := ledgertest.NewAuthor(0)
	var none demes.ChatID
	good := func() (wire.Draft, *wire.Found) {
		_, found := ledgertest.Founding(t, founder, mls.X25519, ledger.LeafPolicy(wire.Checker{}, &none))
		return wire.Draft{ID: demes.EventID{Device: founder.ID, Seq: 1}, Kind: demes.KindFound, Lamport: 1}, found
	}
	other, stranger := ledgertest.NewAuthor(0), ledgertest.NewAuthor(1)
	other.Account = ledgertest.KeyOf(77)
	groupOf := func(by *ledgertest.Author, suite mls.Suite, change func(g *mls.Group) []byte) func(*wire.Draft, *wire.Found) {
		return func(_ *wire.Draft, f *wire.Found) {
			group, _ := ledgertest.Founding(t, by, suite, ledger.LeafPolicy(wire.Checker{}, &none))
			f.Mls = change(group)
		}
	}
	info := func(g *mls.Group) []byte { raw, _ := g.GroupInfo(true); return raw }
	for _, c := range []struct {
		name   string
		change func(d *wire.Draft, f *wire.Found)
		want   ledger.Outcome
	}{
		{"good", func(*wire.Draft, *wire.Found) {}, ledger.Consumed},
		{"of another format", func(_ *wire.Draft, f *wire.Found) { f.Format++ }, ledger.Ignored},
		{"of the post-quantum suite", func(_ *wire.Draft, f *wire.Found) {
			_, other := ledgertest.Founding(t, founder, mls.XWing, ledger.LeafPolicy(wire.Checker{}, &none))
			f.Suite, f.Mls = other.Suite, other.Mls
		}, ledger.Consumed},
		{"of an unknown suite", func(_ *wire.Draft, f *wire.Found) { f.Suite = 9 }, ledger.Ignored},
		{"of suite 0, which encrypts nothing", func(_ *wire.Draft, f *wire.Found) { f.Suite, f.Mls = 0, nil }, ledger.Ignored},
		{"of another suite than its group", func(_ *wire.Draft, f *wire.Found) { f.Suite = uint32(mls.XWing) }, ledger.Ignored},
		{"of a suite that chats do not use", func(_ *wire.Draft, f *wire.Found) {
			_, other := ledgertest.Founding(t, founder, mls.P256, ledger.LeafPolicy(wire.Checker{}, &none))
			f.Suite, f.Mls = other.Suite, other.Mls
		}, ledger.Ignored},
		{"without a group", func(_ *wire.Draft, f *wire.Found) { f.Mls = nil }, ledger.Ignored},
		{"with a group of garbage", func(_ *wire.Draft, f *wire.Found) { f.Mls = []byte{1, 2, 3} }, ledger.Ignored},
		{"with an altered group", func(_ *wire.Draft, f *wire.Found) { f.Mls[len(f.Mls)-1] ^= 1 }, ledger.Ignored},
		{"with a group without its tree", groupOf(founder, mls.X25519, func(g *mls.Group) []byte { raw, _ := g.GroupInfo(false); return raw }), ledger.Ignored},
		{"with another device's group", groupOf(stranger, mls.X25519, info), ledger.Ignored},
		{"with a group of this device under another account", groupOf(other, mls.X25519, info), ledger.Ignored},
		{"with a group in its second epoch", groupOf(founder, mls.X25519, func(g *mls.Group) []byte {
			staged, err := g.Commit(mls.Commit{}, time.UnixMilli(ledgertest.Start))
			if err != nil || g.Merge(staged) != nil {
				t.Fatal(err)
			}
			return info(g)
		}), ledger.Ignored},
		{"with a group of two", groupOf(founder, mls.X25519, func(g *mls.Group) []byte {
			second := ledgertest.KeyPackage(t, founder.Device(5).Profile(t, mls.X25519, g.ID()))
			staged, err := g.Commit(mls.Commit{Add: []*mls.KeyPackage{second.KeyPackage}}, time.UnixMilli(ledgertest.Start))
			if err != nil || g.Merge(staged) != nil {
				t.Fatal(err)
			}
			return info(g)
		}), ledger.Ignored},
		{"with a group that has extensions", func(_ *wire.Draft, f *wire.Found) {
			nonce := []byte("sixteen bytes...")
			g, err := mls.Create(nonce, ledgertest.KeyPackage(t, founder.Profile(t, mls.X25519, nonce)), ledger.LeafPolicy(wire.Checker{}, &none), mls.RequiredCapabilities{}.Extension())
			if err != nil {
				t.Fatal(err)
			}
			f.Mls = info(g)
		}, ledger.Ignored},
		{"with another nonce than its group's id", func(_ *wire.Draft, f *wire.Found) { f.Nonce = []byte("Sixteen bytes...") }, ledger.Ignored},
		{"with a short nonce", func(_ *wire.Draft, f *wire.Found) { f.Nonce = nil }, ledger.Ignored},
		{"without a title", func(_ *wire.Draft, f *wire.Found) { f.Title = "" }, ledger.Consumed},
		{"with a title of spaces", func(_ *wire.Draft, f *wire.Found) { f.Title = " " }, ledger.Ignored},
		{"without a name", func(_ *wire.Draft, f *wire.Found) { f.Name = " " }, ledger.Ignored},
		{"with too many addresses", func(_ *wire.Draft, f *wire.Found) { f.Addresses = make([]string, wire.MaxAddresses+1) }, ledger.Ignored},
		{"without a certificate", func(_ *wire.Draft, f *wire.Found) { f.Cert = nil }, ledger.Ignored},
		{"with another's certificate", func(_ *wire.Draft, f *wire.Found) { f.Cert = ledgertest.NewAuthor(1).Cert() }, ledger.Ignored},
		{"with seq 2", func(d *wire.Draft, _ *wire.Found) { d.ID.Seq = 2 }, ledger.Ignored},
		{"with a lamport at the end of numbers", func(d *wire.Draft, _ *wire.Found) { d.Lamport = math.MaxUint64 }, ledger.Ignored},
	} {
		d, found := good()
		c.change(&d, found)
		d.Payload = wire.Marshal(found)
		e := wire.Seal(founder.Key, d)
		if got, void := ledger.New(e.Chat).Apply(ledger.Entry{Event: e}); got != c.want || void != "" {
			t.Errorf("a found event %s: %s, void %q; want %s", c.name, got, void, c.want)
		}
	}
	d, found := good()
	d.Payload = wire.Marshal(found)
	if got, _ := ledger.New(demes.ChatID{1}).Apply(ledger.Entry{Event: wire.Seal(founder.Key, d)}); got != ledger.Ignored {
		t.Errorf("the found event of another chat: %s, want ignored", got)
	}
}

// inLobby plays scenes in a lobby of two. One more author is not a member.
func inLobby(t *testing.T, scenes []scene) {
	for _, c := range scenes {
		t.Run(c.name, func(t *testing.T) {
			s := ledgertest.NewScript(t, 2)
			s.Joins(s.A[1])
			c.do(s)
		})
	}
}

func TestWhatIsIgnored(t *testing.T) {
	inLobby(t, []scene{
		{"another line is ignored", func(s *ledgertest.Script) {
			entry := s.Entry(s.Write(s.A[1], s.Draft(s.A[1], demes.KindMessage, nil)))
			entry.Line++
			s.ApplyEntry(entry, ledger.Ignored, "")
		}},
		{"an entry of nothing", func(s *ledgertest.Script) { s.ApplyEntry(s.Entry(nil), ledger.Ignored, "") }},
		{"a stranger is ignored", func(s *ledgertest.Script) {
			s.Apply(s.Write(s.A[2], s.Draft(s.A[2], demes.KindMessage, nil)), ledger.Ignored, "")
		}},
		{"another chat is ignored", func(s *ledgertest.Script) {
			d := s.Draft(s.A[1], demes.KindMessage, nil)
			d.Chat = demes.ChatID{7}
			s.Apply(s.Write(s.A[1], d), ledger.Ignored, "")
		}},
		{"an event that was consumed is ignored", func(s *ledgertest.Script) {
			e := s.Write(s.A[1], s.Draft(s.A[1], demes.KindProfile, wire.Marshal(&wire.Profile{Name: "x"})))
			s.Apply(e, ledger.Consumed, "")
			s.Apply(e, ledger.Ignored, "")
		}},
		{"a second found event", func(s *ledgertest.Script) {
			e := s.Write(s.A[0], wire.Draft{Kind: demes.KindFound, ID: demes.EventID{Device: s.A[0].ID, Seq: s.A[0].Seq + 1}, Prev: s.A[0].Prev})
			s.Apply(e, ledger.Ignored, "") // it belongs to the chat that it founds
		}},
	})
}

func TestWhatIsEarlyOrForked(t *testing.T) {
	inLobby(t, []scene{
		{"a gap is early", func(s *ledgertest.Script) {
			first := s.Write(s.A[1], s.Draft(s.A[1], demes.KindLeave, nil))
			s.Apply(s.Write(s.A[1], s.Draft(s.A[1], demes.KindLeave, nil)), ledger.Early, "")
			s.Apply(first, ledger.Consumed, "")
		}},
		{"a seq at the end of numbers is early", func(s *ledgertest.Script) {
			d := s.Draft(s.A[1], demes.KindLeave, nil)
			d.ID.Seq = math.MaxUint64
			s.Apply(wire.Seal(s.A[1].Key, d), ledger.Early, "")
		}},
		{"a dependency that is not settled is early", func(s *ledgertest.Script) {
			d := s.Draft(s.A[1], demes.KindLeave, nil)
			d.After = []demes.Mark{{Device: s.A[0].ID, Seq: s.A[0].Seq + 1}}
			e := s.Write(s.A[1], d)
			s.Apply(e, ledger.Early, "")
			s.ApplyEvent(s.A[0], demes.KindProfile, wire.Marshal(&wire.Profile{Name: "x"}), "")
			s.Apply(e, ledger.Consumed, "")
		}},
		{"a dependency by a stranger does not count", func(s *ledgertest.Script) {
			d := s.Draft(s.A[1], demes.KindLeave, nil)
			d.After = []demes.Mark{{Device: s.A[2].ID, Seq: 99}}
			s.Apply(s.Write(s.A[1], d), ledger.Consumed, "")
		}},
		{"another predecessor is a fork", func(s *ledgertest.Script) {
			d := s.Draft(s.A[1], demes.KindLeave, nil)
			d.Prev[0] ^= 1
			s.Apply(wire.Seal(s.A[1].Key, d), ledger.Consumed, ledger.VoidFork)
			s.Apply(s.Write(s.A[1], s.Draft(s.A[1], demes.KindProfile, wire.Marshal(&wire.Profile{Name: "x"}))), ledger.Ignored, "")
			if !s.State.Members[s.A[1].ID].Leaving {
				s.T.Error("an author who signed two logs is not silenced")
			}
		}},
		{"a fork silences its author, whatever its dependencies", func(s *ledgertest.Script) {
			d := s.Draft(s.A[1], demes.KindLeave, nil)
			d.Prev[0] ^= 1
			d.After = []demes.Mark{{Device: s.A[0].ID, Seq: 99}}
			s.Apply(wire.Seal(s.A[1].Key, d), ledger.Consumed, ledger.VoidFork)
		}},
		{"an author who left is ignored", func(s *ledgertest.Script) {
			s.ApplyEvent(s.A[1], demes.KindLeave, nil, "")
			s.Apply(s.Write(s.A[1], s.Draft(s.A[1], demes.KindMessage, nil)), ledger.Ignored, "")
		}},
		{"a dependency by who left does not count", func(s *ledgertest.Script) {
			s.ApplyEvent(s.A[1], demes.KindLeave, nil, "")
			d := s.Draft(s.A[0], demes.KindProfile, wire.Marshal(&wire.Profile{Name: "x"}))
			d.After = []demes.Mark{{Device: s.A[1].ID, Seq: s.A[1].Seq + 5}}
			s.Apply(s.Write(s.A[0], d), ledger.Consumed, "")
		}},
	})
}

func TestVoidReasons(t *testing.T) {
	message := func(s *ledgertest.Script) { s.SendMessage(s.A[1], "too early", ledger.VoidLobby) }
	raw := func(kind demes.Kind, by int, payload []byte, void string) func(*ledgertest.Script) {
		return func(s *ledgertest.Script) { s.ApplyEvent(s.A[by], kind, payload, void) }
	}
	for _, c := range []struct {
		name string
		do   func(s *ledgertest.Script)
	}{
		{"a message in the lobby", message},
		{"a start by another", raw(demes.KindStart, 1, nil, ledger.VoidRight)},
		{"a second start", func(s *ledgertest.Script) {
			s.Starts()
			s.ApplyEvent(s.A[0], demes.KindStart, nil, ledger.VoidRight)
		}},
		{"an amend in the lobby", raw(demes.KindAmend, 0, nil, ledger.VoidLobby)},
		{"a role that does not decode", raw(demes.KindRole, 0, []byte{0xff}, ledger.VoidMalformed)},
		{"a role of nobody", raw(demes.KindRole, 0, nil, ledger.VoidMalformed)},
		{"settings that do not decode", raw(demes.KindSettings, 0, []byte{0xff}, ledger.VoidMalformed)},
		{"an unknown kind", raw(4_000_000_000, 0, nil, ledger.VoidKind)},
		{"kind 0", raw(0, 0, nil, ledger.VoidKind)},
		{"a profile that does not decode", raw(demes.KindProfile, 1, []byte{0xff}, ledger.VoidMalformed)},
		{"a profile without a name", raw(demes.KindProfile, 1, nil, ledger.VoidMalformed)},
		{"a name of many lines", raw(demes.KindProfile, 1, wire.Marshal(&wire.Profile{Name: "a\nb"}), ledger.VoidMalformed)},
		{"an invite that does not decode", raw(demes.KindInvite, 1, []byte{0xff}, ledger.VoidMalformed)},
		{"an invite without uses", raw(demes.KindInvite, 1, ledgertest.InvitePayload(ledgertest.KeyOf(1), 0, ledgertest.Start), ledger.VoidMalformed)},
		{"an invite with too many uses", raw(demes.KindInvite, 1, ledgertest.InvitePayload(ledgertest.KeyOf(1), ledger.MaxInviteUses+1, ledgertest.Start), ledger.VoidMalformed)},
		{"an invite with a short key", raw(demes.KindInvite, 1, wire.Marshal(&wire.Invite{InviteKey: []byte{1}, Uses: 1}), ledger.VoidMalformed)},
		{"an invite key that is in use", func(s *ledgertest.Script) {
			key := s.Invites(s.A[0], 1, 1, 1000)
			s.ApplyEvent(s.A[1], demes.KindInvite, ledgertest.InvitePayload(key, 9, s.Now+9999), ledger.VoidMalformed)
		}},
		{"a revoke that does not decode", raw(demes.KindRevoke, 1, []byte{0xff}, ledger.VoidMalformed)},
		{"a revoke of nothing", raw(demes.KindRevoke, 1, wire.Marshal(&wire.Revoke{InviteKey: make([]byte, 32)}), ledger.VoidInvite)},
		{"a revoke of another's invite", func(s *ledgertest.Script) {
			key := s.Invites(s.A[0], 1, 1, 1000)
			s.ApplyEvent(s.A[1], demes.KindRevoke, wire.Marshal(&wire.Revoke{InviteKey: key.Public().(ed25519.PublicKey)}), ledger.VoidRight)
		}},
		{"a commit that does not decode", raw(demes.KindCommit, 0, []byte{0xff}, ledger.VoidMalformed)},
		{"a commit without MLS bytes", func(s *ledgertest.Script) {
			s.ApplyEvent(s.A[0], demes.KindCommit, wire.Marshal(&wire.Commit{Epoch: s.State.Epoch, Changes: []*wire.Change{ledgertest.Remove(s.A[1])}}), ledger.VoidKeys)
		}},
		{"a commit of garbage as MLS bytes", func(s *ledgertest.Script) {
			s.ApplyEvent(s.A[0], demes.KindCommit, wire.Marshal(&wire.Commit{Epoch: s.State.Epoch, Mls: []byte{1}, Changes: []*wire.Change{ledgertest.Remove(s.A[1])}}), ledger.VoidKeys)
		}},
		{"a commit of another epoch", func(s *ledgertest.Script) {
			for _, epoch := range []uint64{s.State.Epoch - 1, s.State.Epoch + 1, math.MaxUint64} {
				s.ApplyEvent(s.A[0], demes.KindCommit, wire.Marshal(&wire.Commit{Epoch: epoch, Changes: []*wire.Change{ledgertest.Add(s.Request(s.A[2], nil))}}), ledger.VoidEpoch)
			}
		}},
		{"a change of keepers that does not decode", raw(demes.KindKeeper, 0, []byte{0xff}, ledger.VoidMalformed)},
		{"a change of keepers of no kind", raw(demes.KindKeeper, 0, nil, ledger.VoidKind)},
		{"a change of no kind", func(s *ledgertest.Script) { s.Commits(s.A[0], ledger.VoidKind, &wire.Change{}) }},
		{"a lamport beyond the lead", func(s *ledgertest.Script) {
			d := s.Draft(s.A[1], demes.KindProfile, wire.Marshal(&wire.Profile{Name: "far"}))
			d.Lamport = s.State.Lamport + ledger.MaxLamportLead + 1
			s.Apply(s.Write(s.A[1], d), ledger.Consumed, ledger.VoidLamport)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := ledgertest.NewScript(t, 2)
			s.Joins(s.A[1])
			s.T = t
			members, position := len(s.State.Members), s.State.Position
			c.do(s)
			if len(s.State.Members) != members || s.State.Position != position || s.State.Members[s.A[1].ID].Name != s.A[1].Name {
				t.Errorf("a void event had an effect: %d members, position %d", len(s.State.Members), s.State.Position)
			}
			s.ApplyEvent(s.A[1], demes.KindLeave, nil, "") // the author's log goes on after a void event
		})
	}
}

func TestLamportLeadAtItsEdge(t *testing.T) {
	s := ledgertest.NewScript(t, 1)
	s.Joins(s.A[1])
	d := s.Draft(s.A[1], demes.KindLeave, nil)
	d.Lamport = s.State.Lamport + ledger.MaxLamportLead
	s.Apply(s.Write(s.A[1], d), ledger.Consumed, "")
	if s.State.Lamport != d.Lamport {
		t.Errorf("lamport %d, want %d", s.State.Lamport, d.Lamport)
	}
	s.State.Lamport = math.MaxUint64 - 10 // adding to it must not overflow
	d = s.Draft(s.A[0], demes.KindLeave, nil)
	d.Lamport = 3
	s.Apply(s.Write(s.A[0], d), ledger.Consumed, "")
	if s.State.Lamport != math.MaxUint64-10 {
		t.Errorf("lamport went back to %d", s.State.Lamport)
	}
}

func TestACommitTakesEffectAsAWholeOrNotAtAll(t *testing.T) {
	s := ledgertest.NewScript(t, 3)
	s.Joins(s.A[1])
	bad := s.Request(s.A[3], nil)
	bad.DeviceSignature = slices.Clone(bad.DeviceSignature)
	bad.DeviceSignature[0] ^= 1
	before := s.State.Epoch
	s.Commits(s.A[0], ledger.VoidMalformed, ledgertest.Add(s.Request(s.A[2], nil)), ledgertest.Remove(s.A[1]), ledgertest.Add(bad))
	if s.State.Members[s.A[2].ID] != nil || s.State.Members[s.A[1].ID] == nil || s.State.Epoch != before {
		t.Fatalf("a part of a void commit took effect: %d members, epoch %d", len(s.State.Members), s.State.Epoch)
	}
	s.Commits(s.A[0], "", ledgertest.Add(s.Request(s.A[2], nil)), ledgertest.Remove(s.A[1]), ledgertest.Add(s.Request(s.A[3], nil)))
	if len(s.State.Members) != 3 || s.State.Epoch != before+1 {
		t.Fatalf("%d members, epoch %d; want 3, %d", len(s.State.Members), s.State.Epoch, before+1)
	}
}
