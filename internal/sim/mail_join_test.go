package sim

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// invited is a chat with a guest who has a link, and never meets a member.
type invited struct {
	*parted
	guest *mailGuest
}

// invitedBy has a member make a link during a visit.
func (p *parted) invitedBy(n *Node, validFor int64) *invited {
	var link *wire.Link
	p.visit(n, func() { link = p.relay.inviteByMail(n, validFor) })
	return &invited{p, p.relay.addGuest(link)}
}

func (n *Node) sharesHistory() {
	n.input(func() { _ = n.chat.At(n.clock()).Metadata().SetHistory(true) })
}

// isResponse reports whether a letter is a member's in the guest's box.
func (i *invited) isResponse(l stored) bool {
	return l.from != i.guest.Node && l.secret == i.guest.route.Secrets(0)[0]
}

// rounds lets some devices visit in turns, so many times.
func (p *parted) rounds(count int, nodes ...*Node) {
	p.t.Helper()
	for range count {
		for _, n := range nodes {
			p.visit(n)
		}
	}
	if err := p.Err(); err != nil {
		p.t.Fatal(err)
	}
}

// admit lets the guest ask, and the voters visit until each has it as a member.
func (i *invited) admit() {
	i.t.Helper()
	i.visit(i.guest.Node)
	for _, last := range i.voters {
		i.turns(func(n *Node) bool { return n == last && n.chat.Facts().State().IsMember(i.guest.ID) }, i.voters...)
	}
}

// wantTexts fails unless a device can read some texts at its next visit.
func (p *parted) wantTexts(n *Node, texts ...string) {
	p.t.Helper()
	p.visit(n, func() {
		p.t.Helper()
		p.Run(5_000)
		if n.chat == nil {
			p.t.Fatalf("%s is not in the chat: %v", n.Name, p.Err())
		}
		for _, text := range texts {
			if !slices.ContainsFunc(n.listed(), func(m demes.MessageView) bool { return m.Text == text }) {
				p.t.Errorf("%s cannot read %q", n.Name, text)
			}
		}
	})
	if err := p.Err(); err != nil {
		p.t.Fatal(err)
	}
}

func TestAGuestJoinsWithoutMeetingAnybody(t *testing.T) {
	for _, people := range []int{2, 3} { // one voter, and three
		p := partedChat(t, 1, people, lan.Planted)
		p.visit(p.founder, func() {
			p.founder.sharesHistory()
			_ = p.founder.Say("before the guest")
		})
		i := p.invitedBy(p.Nodes[1], wire.WeekMs)
		i.admit()
		p.visit(p.founder, func() { _ = p.founder.Say("to the guest") })
		p.wantTexts(i.guest.Node, "before the guest", "to the guest")
		p.visit(i.guest.Node, func() { _ = i.guest.Say("from the guest") })
		for _, n := range p.Nodes {
			p.wantTexts(n, "from the guest")
		}
	}
}

func TestAWelcomeIsRenewedUntilTheGuestIsIn(t *testing.T) {
	longtest.Only(t)
	p := partedChat(t, 1, 3, lan.Planted)
	p.visit(p.founder, func() { _ = p.founder.Say("before the guest") })
	i := p.invitedBy(p.founder, wire.WeekMs)
	i.admit()
	const weeks = 6 // the request and the first welcome expire, and so does the invite
	before := len(p.relay.letters)
	p.lastWeekWith(i.isResponse, weeks, p.voters...)
	if copies := p.countSince(before, i.isResponse); copies < weeks/2 || copies > weeks {
		t.Errorf("%d welcomes in %d weeks, want at most one a week and no gap", copies, weeks)
	}
	p.wantTexts(i.guest.Node, "before the guest")
	if last := p.lastWeekWith(i.isResponse, 3, p.voters...); last > 0 {
		t.Errorf("a welcome is posted %d weeks after the guest has come in", last)
	}
}

// countSince returns how many matching letters the relay has taken from an index on.
func (p *parted) countSince(index int, matches func(stored) bool) (count int) {
	for _, l := range p.relay.letters[index:] {
		if matches(l) {
			count++
		}
	}
	return count
}

func TestWelcomesEndForAGuestWhoNeverReturns(t *testing.T) {
	longtest.Only(t)
	p := partedChat(t, 1, 3, lan.Planted)
	i := p.invitedBy(p.founder, wire.WeekMs)
	i.admit()
	const weeks = session.ServiceTimeout / wire.WeekMs
	if last := p.lastWeekWith(i.isResponse, weeks+2, p.voters...); last < weeks-2 || last > weeks {
		t.Errorf("the last welcome is of week %d, want about %d", last, weeks)
	}
	if last := p.lastWeekWith(isAnyNote, 3, p.voters...); last > 0 {
		t.Errorf("the members still post in week %d", weeks+2+last)
	}
}

func TestAGuestAsksAgainIfItsRequestIsLost(t *testing.T) {
	p := partedChat(t, 1, 2, lan.Planted)
	i := p.invitedBy(p.founder, wire.WeekMs)
	p.rounds(2, i.guest.Node)
	isRequest := func(l stored) bool { return l.from == i.guest.Node }
	if requests := p.countSince(0, isRequest); requests != 1 {
		t.Errorf("%d requests in two visits, want 1", requests)
	}
	p.relay.forget()
	i.admit()
	p.wantTexts(i.guest.Node)
}

// cancelLink has a running member cancel a link.
func (p *parted) cancelLink(n *Node, link *wire.Link) {
	n.input(func() {
		m := n.chat.At(n.clock()).Membership()
		at := slices.IndexFunc(m.Invites(), func(open membership.Invite) bool { return open.Key == [32]byte(p.inviteKeyOf(link)) })
		if at < 0 {
			p.t.Fatalf("%s does not list the link", n.Name)
		}
		if err := m.CancelInvite(m.Invites()[at]); err != nil {
			p.t.Fatal(err)
		}
	})
}

func TestADeadLinkIsRefusedByMail(t *testing.T) {
	longtest.Only(t)
	for name, kill := range map[string]func(i *invited){
		"cancelled": func(i *invited) {
			i.visit(i.founder, func() { i.cancelLink(i.founder, i.guest.link) })
			i.visit(i.guest.Node)
		},
		"expired before the request": func(i *invited) {
			i.skip(2 * day)
			i.visit(i.guest.Node)
		},
		"expired before a member came": func(i *invited) {
			i.visit(i.guest.Node)
			i.skip(2 * day)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := partedChat(t, 1, 3, lan.Planted)
			i := p.invitedBy(p.founder, day)
			kill(i)
			p.rounds(3, p.voters...)
			p.visit(i.guest.Node)
			if code := demes.Code(i.guest.refusal.GetCode()); code != demes.CodeRefused || i.guest.hasChat() {
				t.Errorf("the guest is told %q, and is in: %t", code, i.guest.hasChat())
			}
			for _, n := range p.voters {
				if p.settledState(n).IsMember(i.guest.ID) {
					t.Errorf("%s has the guest as a member", n.Name)
				}
			}
			p.lastWeekWith(i.isResponse, 3, p.voters...)
			if responses := p.countSince(0, i.isResponse); responses != 1 {
				t.Errorf("%d responses, want 1", responses)
			}
		})
	}
}

func TestAGuestWhomAMemberHasSeenInTimeOutlastsItsLink(t *testing.T) {
	longtest.Only(t)
	p := partedChat(t, 1, 3, lan.Planted)
	i := p.invitedBy(p.founder, day)
	p.rounds(1, i.guest.Node, p.founder)
	if p.settledState(p.founder).IsMember(i.guest.ID) {
		t.Fatal("the scene needs a guest who is not in when its link expires")
	}
	p.skip(2 * day)
	i.admit()
	p.wantTexts(i.guest.Node)
}
