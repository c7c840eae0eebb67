package sim

import (
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

func (p *parted) keyOf(n *Node) (key ed25519.PrivateKey) {
	p.visit(n, func() { key = n.chat.Facts().Config().Key })
	return key
}

func strangersKey(n byte) ed25519.PrivateKey {
	seed := demes.Sum([]byte{n})
	return ed25519.NewKeyFromSeed(seed[:])
}

// findsSlip has a running device read a slip in its personal box.
func (p *parted) findsSlip(t *testing.T, n *Node, by ed25519.PrivateKey, slip *wire.Slip) {
	slip.WrittenMs = n.clock().Wall
	raw, err := wire.SealPersonal(make([]byte, 32), p.Chat, n.ID, wire.SealSlip(by, p.Chat, slip), nil)
	if err != nil {
		t.Fatal(err)
	}
	n.input(func() { n.chat.At(n.clock()).Mailbox().StepPersonal([][]byte{raw[1:], raw}) })
	p.Run(1_000)
}

func falsePointer(n *Node, secret demes.Hash, relay string) *wire.Slip {
	box := &wire.Mailbox{Relays: []string{relay}, Secret: secret[:], Week: uint32(n.clock().Wall / wire.WeekMs), Index: 1 << 60}
	return &wire.Slip{Kind: &wire.Slip_Pointer{Pointer: box}}
}

func TestOnlyWhoMayRemoveADeviceCanExpelIt(t *testing.T) {
	p := partedChat(t, 1, 3, lan.Planted)
	founder, member, n := p.keyOf(p.Nodes[0]), p.keyOf(p.Nodes[1]), p.Nodes[2]
	p.visit(n, func() {
		for _, c := range []struct {
			name  string
			by    ed25519.PrivateKey
			of    demes.DeviceID
			index uint64
			isOut bool
		}{
			{"a stranger's", strangersKey(0), n.ID, 99, false},
			{"a mere member's", member, n.ID, 99, false},
			{"another device's", founder, p.Nodes[1].ID, 99, false},
			{"an earlier membership's", founder, n.ID, 1, false},
			{"the founder's", founder, n.ID, 99, true},
		} {
			p.findsSlip(t, n, c.by, &wire.Slip{Kind: &wire.Slip_Expulsion{Expulsion: &wire.Expulsion{Device: c.of[:], Index: c.index}}})
			if got := n.chat.Facts().Phase() == demes.PhaseRemoved; got != c.isOut {
				t.Errorf("after %s expulsion it is out: %t", c.name, got)
			}
		}
	})
}

func TestAFalsePointerGetsNoLetter(t *testing.T) {
	p := partedChat(t, 1, 3, lan.Planted)
	liar, n, secret := p.keyOf(p.Nodes[1]), p.Nodes[2], demes.Hash{7}
	p.visit(n, func() {
		p.findsSlip(t, n, liar, falsePointer(n, secret, "wss://relay.example"))
		_ = n.Say("hello")
	})
	for _, l := range p.relay.letters {
		if l.secret == secret && l.body != nil { // a hail may go there
			t.Errorf("%s has posted to the false box", l.from.Name)
		}
	}
	p.visit(p.Nodes[0], func() {
		if got := p.Nodes[0].listed(); len(got) != 1 {
			t.Errorf("the founder lists %+v", got)
		}
	})
}

func TestStrangersPointersCountOnlyWhenLonelyAndWithinALimit(t *testing.T) {
	p := partedChat(t, 1, 3, lan.Planted)
	n := p.Nodes[2]
	wantLeads := func(relay string, want int) {
		t.Helper()
		p.visit(n, func() {
			for i := range byte(6) {
				p.findsSlip(t, n, strangersKey(i), falsePointer(n, demes.Hash{i}, relay))
			}
			if got := len(n.chat.Mailbox().Plan().Boxes) - 1; got != want {
				t.Errorf("it reads %d leads at %s, want %d", got, relay, want)
			}
		})
	}
	wantLeads("wss://relay.example", 0)
	p.skip(8 * day)
	wantLeads("wss://other.example", 0)
	wantLeads("wss://relay.example", 4)
}
