package sim

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// visitOutdated is a visit whose letters name no release, like those of an earlier protocol.
func (p *parted) visitOutdated(n *Node, do ...func()) {
	before := len(p.relay.letters)
	p.visit(n, do...)
	for i := before; i < len(p.relay.letters); i++ {
		if l := &p.relay.letters[i]; l.body != nil {
			l.body = proto.CloneOf(l.body)
			l.body.Have.Version = nil
			l.raw = wire.SealLetter(n.key, l.body)
		}
	}
}

func showsOutdated(v demes.ChatView, n *Node) bool {
	return slices.ContainsFunc(v.Members, func(m demes.MemberView) bool {
		return m.Device == n.ID.String() && m.Incompatible && m.Release == demes.ReleaseOlder
	})
}

func TestAnOutdatedVoterIsHeardButHasNoSay(t *testing.T) {
	p := partedChat(t, 1, 3, lan.Planted)
	reader, old := p.voters[0], p.voters[1]
	head := p.settledState(reader).Head
	p.visitOutdated(old, func() { _ = old.Say("from before the update") })
	p.visit(reader, func() {
		if len(reader.chat.Facts().Pending().Logs[old.ID]) != 1 {
			t.Error("the message of the outdated member has not arrived")
		}
	})
	p.visit(reader, func() { reader.setRole(old, demes.RoleAdmin) })
	for range 6 { // long enough for the change to be overdue
		p.visitOutdated(old)
		p.skip(24 * hour)
		p.visit(reader, func() { p.Run(6_000) })
	}
	p.visit(reader, func() {
		v := reader.chat.View()
		if got := reader.chat.Facts().State().Head; got != head {
			t.Errorf("the vote of the outdated member has settled %s, after %s", got, head)
		}
		if !showsOutdated(v, old) || showsOutdated(v, p.voters[2]) {
			t.Errorf("after a restart, the members are %+v", v.Members)
		}
		if len(v.CanContinue) > 0 || v.OffersContinue {
			t.Errorf("it offers to continue without %+v", v.CanContinue)
		}
	})

	p.visit(old, func() { _ = old.Say("after the update") })
	p.turns(hasRole(old, demes.RoleAdmin), reader, old)
	p.converge(reader, old)
	p.visit(reader, func() {
		if showsOutdated(reader.chat.View(), old) {
			t.Error("it is still shown as outdated")
		}
	})
}

func TestAChatCanContinueWithoutADeviceThatWasLostBeforeItsUpdate(t *testing.T) {
	p := partedChat(t, 1, 3, lan.Planted)
	reader, old := p.voters[0], p.voters[1]
	p.visitOutdated(old, func() { _ = old.Say("the last one") })
	p.visit(reader, func() { reader.setRole(old, demes.RoleAdmin) })
	for range 5 {
		p.skip(3 * 24 * hour)
		p.visit(reader)
	}
	p.visit(reader, func() {
		if v := reader.chat.View(); showsOutdated(v, old) || !v.OffersContinue {
			t.Errorf("after 15 days: offers to continue: %v; members: %+v", v.OffersContinue, v.Members)
		}
	})
}
