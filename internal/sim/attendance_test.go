package sim

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// daily has the devices visit in turns on each of some days.
func (p *parted) daily(days int, do func(*Node), nodes ...*Node) {
	p.t.Helper()
	for range days {
		for _, n := range nodes {
			p.visit(n, func() { do(n) })
		}
		p.skip(int64(24-len(nodes)) * hour)
	}
}

func greet(n *Node) { _ = n.Say("good morning") }

func (p *parted) nonVoter() *Node {
	return p.Nodes[slices.IndexFunc(p.Nodes, func(n *Node) bool { return !slices.Contains(p.voters, n) })]
}

func TestVisitorsDoNotDisplaceTheRegulars(t *testing.T) {
	longtest.Only(t)
	p := partedChat(t, 1, 4, lan.Planted)
	ann, bo := p.voters[0], p.voters[1]
	p.daily(7, greet, ann, bo)
	startAll(t, p.Nodes)
	p.Run(30_000)
	bo.Crash()
	p.Run(60_000)
	for _, n := range p.Up() {
		n.Crash()
	}
	p.decides(5, ann, bo)
}

func TestARegularReplacesAVisitorByMail(t *testing.T) {
	longtest.Only(t)
	p := partedChat(t, 1, 4, lan.Planted)
	ann, regular := p.founder, p.nonVoter()
	for range 9 {
		p.daily(4, greet, ann, regular)
		p.daily(1, greet, p.Nodes...)
	}
	p.decides(5, ann, regular)
}

// offered returns the devices that get the offer to continue at their visits of one day.
func (p *parted) offered(nodes ...*Node) (names []string) {
	p.daily(1, func(n *Node) {
		if n.chat.View().OffersContinue {
			names = append(names, n.Name)
		}
	}, nodes...)
	return names
}

// continuesAsOffered has a device follow the offer.
func (p *parted) continuesAsOffered(n *Node) {
	p.visit(n, func() {
		var without []demes.DeviceID
		for _, peer := range n.chat.View().CanContinue {
			d, _ := demes.ParseDeviceID(peer.Device)
			without = append(without, d)
		}
		if err := n.chat.Recovery().Continue(without); err != nil {
			p.t.Fatal(err)
		}
		greet(n)
	})
}

func TestAnOverdueChangeOffersToContinueToOneMemberFirst(t *testing.T) {
	longtest.Only(t)
	p := partedChat(t, 1, 4, lan.Planted)
	ann, di := p.founder, p.nonVoter()
	p.daily(4, greet, ann, di)
	if got := p.offered(ann, di); got != nil {
		t.Fatalf("only texts wait, and %v get the offer", got)
	}
	p.visit(ann, func() { ann.setRole(di, demes.RoleAdmin) })
	for day, want := range [][]string{nil, nil, nil, {ann.Name}, {ann.Name}, {ann.Name, di.Name}} {
		if got := p.offered(ann, di); !slices.Equal(got, want) {
			t.Fatalf("after %d days %v get the offer, want %v", day, got, want)
		}
	}
	p.continuesAsOffered(ann)
	p.visitUntilAll(1, []*Node{di, ann}, hasRole(di, demes.RoleAdmin))
	if got := p.offered(ann, di); got != nil {
		t.Errorf("the change has settled, and %v still get the offer", got)
	}
	p.converge(p.Nodes...)
}

func TestAnOnlyVoteMovesToTheAdminWhoComesMostOften(t *testing.T) {
	longtest.Only(t)
	for name, byMail := range map[string]bool{"over a link": false, "by mail": true} {
		t.Run(name, func(t *testing.T) {
			p := partedChat(t, 1, 4, lan.Planted)
			ann, di := p.founder, p.nonVoter()
			p.visit(ann, func() { ann.setRole(di, demes.RoleAdmin) })
			p.skip(4 * 24 * hour)
			p.continuesAsOffered(ann)
			p.daily(12, greet, di)
			p.cut(ann, di, true)
			startAll(t, []*Node{ann})
			p.Run(10_000)
			p.cut(ann, di, byMail)
			startAll(t, []*Node{di})
			p.Run(3_000)
			greet(di)
			p.Run(120_000)
			ann.Crash()
			di.Crash()
			p.decides(1, di)
		})
	}
}
