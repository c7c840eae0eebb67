package chat

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// TestAJoinerChecksItsBase alters a good base in every part that a joiner can check by
// itself: the chat's beginning, who is in it, and that the keys are theirs.
func TestAJoinerChecksItsBase(t *testing.T) {
	r := newRoom(t, 3)
	r.goesOn()
	c, self, evil := r.host().chat, r.guests[1].ID, ledgertest.NewAuthor(66)
	inviter := r.guests[2].chat.facts.State().Members[r.guests[2].ID].Account
	stranger := demes.AccountID{1}
	for _, k := range []struct {
		name    string
		change  func(b *wire.Base)
		inviter *demes.AccountID
		good    bool
	}{
		{"as it is", func(*wire.Base) {}, &inviter, true},
		{"without an inviter to look for", func(*wire.Base) {}, nil, true},
		{"without the inviter in it", func(*wire.Base) {}, &stranger, false},
		{"empty", func(b *wire.Base) { proto.Reset(b) }, nil, false},
		{"without its found event", func(b *wire.Base) { b.Found = nil }, nil, false},
		{"with another's found event", func(b *wire.Base) { b.Found.Signature[0] ^= 1 }, nil, false},
		{"with another event of the chat for its found event", func(b *wire.Base) {
			b.Found = wire.PutEvent(wire.Seal(r.guests[0].Key, wire.Draft{Chat: c.facts.ChatID(), ID: demes.EventID{Device: r.guests[0].ID, Seq: 9}, Kind: demes.KindLeave}))
		}, nil, false},
		{"with another member", func(b *wire.Base) {
			b.State.Members = append(b.State.Members, &wire.MemberState{Device: evil.ID[:], Cert: evil.Cert(), Name: "Mallory"})
		}, nil, false},
		{"with another in a member's place", func(b *wire.Base) {
			b.State.Members[0] = &wire.MemberState{Device: evil.ID[:], Cert: evil.Cert(), Name: "Mallory"}
		}, nil, false},
		{"without the tree", func(b *wire.Base) { b.Tree = nil }, nil, false},
		{"with an altered tree", func(b *wire.Base) { b.Tree[len(b.Tree)/2] ^= 1 }, nil, false},
		{"with the tree of another group", func(b *wire.Base) { b.Tree = ledgertest.NewScript(t, 0).State.Group.Tree() }, nil, false},
		{"with another group", func(b *wire.Base) { b.State.Group = ledgertest.NewScript(t, 0).State.Group.State() }, nil, false},
		{"with another epoch", func(b *wire.Base) { b.State.Epoch++ }, nil, false},
		{"of another chat", func(b *wire.Base) { b.State.Chat = make([]byte, 32) }, nil, false},
		{"without members", func(b *wire.Base) { b.State.Members = nil }, nil, false},
		{"with lines of garbage", func(b *wire.Base) { b.Lines = &wire.Lines{Continuations: [][]byte{{0xff}}} }, nil, false},
		{"of a line that came from nowhere", func(b *wire.Base) { b.State.Line = 7 }, nil, false},
	} {
		base := r.base(r.host())
		k.change(base)
		if _, err := checkMemberBase(base, c.facts.ChatID(), self, k.inviter); (err == nil) != k.good {
			t.Errorf("a base %s: %v", k.name, err)
		}
	}
	if _, err := checkMemberBase(r.base(r.host()), c.facts.ChatID(), evil.ID, nil); err == nil {
		t.Error("a base in which the joiner is no member is accepted")
	}
	if _, err := checkMemberBase(r.base(r.host()), demes.ChatID{1}, self, nil); err == nil {
		t.Error("a base of another chat is accepted")
	}
}
