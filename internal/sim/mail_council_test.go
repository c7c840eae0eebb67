package sim

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// parted is a chat with a mailbox whose members have met once, and are offline.
type parted struct {
	*World
	t       *testing.T
	relay   *relay
	founder *Node
	voters  []*Node // the founder first
}

func partedChat(t *testing.T, seed uint64, people int, bugs planted.Bugs) *parted {
	w, r := withMailbox(t, seed, people, bugs)
	p := &parted{World: w, t: t, relay: r, founder: w.Nodes[0]}
	for _, n := range w.Nodes {
		if w.Host().chat.Facts().State().Votes(n.ID) {
			p.voters = append(p.voters, n)
		}
	}
	if p.voters[0] != p.founder {
		t.Fatalf("the founder has no vote in this world\n%s", w.Describe())
	}
	allGo(t, w)
	return p
}

// visit has one device online alone for ten seconds, and does something after three.
func (p *parted) visit(n *Node, do ...func()) {
	p.t.Helper()
	startAll(p.t, []*Node{n})
	p.Run(3_000)
	for _, one := range do {
		one()
	}
	p.Run(7_000)
	n.Crash()
	p.skip(hour)
}

// turns lets the devices visit in turns until done holds for one of them, and returns how many visits the first
// has made.
func (p *parted) turns(done func(*Node) bool, nodes ...*Node) (visits int) {
	p.t.Helper()
	for visits = 1; visits <= 12 && p.Err() == nil; visits++ {
		for _, n := range nodes {
			finished := false
			p.visit(n, func() { p.Run(6_000); finished = done(n) })
			if finished {
				return visits
			}
		}
	}
	if p.Err() == nil {
		p.t.Fatalf("nothing is decided after %d turns\n%s", visits, p.Describe())
	}
	return visits
}

// promotes has the founder make a member an admin during its next visit, and returns the check for that.
func (p *parted) promotes(other *Node, role demes.Role) (done func(*Node) bool) {
	written := false
	return func(n *Node) bool {
		if n == p.founder && !written {
			written = true
			n.setRole(other, role)
		}
		return hasRole(other, role)(n)
	}
}

func hasRole(other *Node, role demes.Role) func(*Node) bool {
	return func(n *Node) bool { return n.chat.Facts().State().Members[other.ID].Role == role }
}

// converge lets the devices visit in turns, and then checks that they have one head.
func (p *parted) converge(nodes ...*Node) {
	p.t.Helper()
	heads := map[*Node]demes.Head{}
	p.turns(func(n *Node) bool {
		heads[n] = n.chat.Facts().State().Head
		return !slices.ContainsFunc(nodes, func(other *Node) bool { return heads[other] != heads[n] })
	}, nodes...)
	if err := p.Err(); err != nil {
		p.t.Fatal(err)
	}
}

func TestAMajorityDecidesByMail(t *testing.T) {
	for _, people := range []int{3, 5} {
		p := partedChat(t, 1, people, lan.Planted)
		majority, last := p.voters[:len(p.voters)/2+1], p.Nodes[people-1]
		if visits := p.turns(p.promotes(last, demes.RoleAdmin), majority...); visits > 3 {
			t.Errorf("%d voters: with an election, it took %d visits each, want at most 3", len(p.voters), visits)
		}
		p.converge(majority...)
		p.visit(p.founder, func() { p.founder.setRole(last, demes.RoleMember) })
		if visits := p.turns(hasRole(last, demes.RoleMember), append(slices.Clone(majority[1:]), p.founder)...); visits > 2 {
			t.Errorf("%d voters: with a leader, it took %d visits each, want at most 2", len(p.voters), visits)
		}
		p.converge(p.Nodes...)
	}
}

func TestAVoterWhoseLogIsBehindWaitsForAnother(t *testing.T) {
	w, r := withMailbox(t, 1, 3, lan.Planted)
	ann, behind := w.Nodes[0], slices.DeleteFunc(others(w, w.Host()), func(n *Node) bool { return n == w.Nodes[0] })[0]
	behind.Crash()
	_ = ann.Say("only in two logs")
	w.Run(10_000)
	allGo(t, w)
	p := &parted{World: w, t: t, relay: r, founder: ann}
	p.visit(ann, func() { ann.setRole(behind, demes.RoleAdmin) })
	if visits := p.turns(hasRole(behind, demes.RoleAdmin), behind, ann); visits > 3 {
		t.Errorf("it took %d more visits each, want at most 3", visits)
	}
	p.converge(p.Nodes...)
}

func TestAnElectionAtTheEndOfAMeetingCostsNoVisit(t *testing.T) {
	w, r := withMailbox(t, 1, 3, lan.Planted)
	ann := w.Nodes[0]
	if w.Host() != ann {
		t.Fatalf("the founder does not host in this world\n%s", w.Describe())
	}
	ann.Crash()
	term := func(n *Node) uint64 { return n.chat.Hosts().Raft().Group().Term() }
	bo, cy := w.Nodes[1], w.Nodes[2]
	for term(bo) == term(cy) && w.Err() == nil {
		w.Run(1)
	}
	if term(cy) > term(bo) {
		bo, cy = cy, bo
	}
	cy.Crash() // so the new term gets no host, and no letter tells of it
	w.Run(100)
	bo.Crash()
	p := &parted{World: w, t: t, relay: r, founder: ann}
	if visits := p.turns(p.promotes(bo, demes.RoleAdmin), ann, bo); visits > 3 {
		t.Errorf("it took %d visits each, want at most 3", visits)
	}
}

func TestACandidateDoesNotRelyOnTheVoteOfWhoIsBeingRemoved(t *testing.T) {
	w, r := withMailbox(t, 1, 3, lan.Planted)
	ann, bo, cy := w.Nodes[0], w.Nodes[1], w.Nodes[2]
	bo.Crash()
	cy.Crash()
	_ = ann.Say("only in the host's log")
	w.Run(100)
	ann.Crash()
	p := &parted{World: w, t: t, relay: r, founder: ann}
	p.visit(ann, func() { removes(t, ann, cy) })
	p.visit(cy)
	isRemoved := func(n *Node) bool { return n.chat.Facts().State().Members[cy.ID] == nil }
	if visits := p.turns(isRemoved, bo, ann); visits > 3 {
		t.Errorf("it took %d more visits each, want at most 3", visits)
	}
}

func TestOneVoterOfThreeDecidesNothingByMail(t *testing.T) {
	p := partedChat(t, 1, 4, lan.Planted)
	guest := slices.DeleteFunc(slices.Clone(p.Nodes), func(n *Node) bool { return slices.Contains(p.voters, n) })[0]
	p.turns(p.promotes(guest, demes.RoleAdmin), p.voters[:2]...)
	p.converge(p.Nodes...)
	p.visit(p.founder, func() { p.founder.setRole(guest, demes.RoleMember) })
	for range 4 {
		for _, n := range []*Node{guest, p.founder} {
			p.visit(n, func() {
				if hasRole(guest, demes.RoleMember)(n) {
					t.Fatalf("%s has settled it without a second voter", n.Name)
				}
			})
		}
	}
}

// loseLeader lets two of three voters elect a leader by mail, which is lost with entries that nobody has read.
// The other two go on. Then it comes back.
func loseLeader(t *testing.T, seed uint64, bugs planted.Bugs) error {
	p := partedChat(t, seed, 3, bugs)
	ann, bo, cy := p.voters[0], p.voters[1], p.voters[2]
	p.visit(ann, func() { ann.setRole(cy, demes.RoleAdmin) })
	p.visit(bo)
	p.visit(ann)
	p.relay.unreadable = bo
	p.visit(bo, func() { _ = bo.Say("only in Bo's log") })
	p.turns(hasRole(cy, demes.RoleAdmin), cy, ann)
	p.relay.unreadable = nil
	if p.Err() == nil {
		p.converge(p.Nodes...)
	}
	return p.Err()
}

func TestALostLeaderByMailIsReplaced(t *testing.T) {
	if err := loseLeader(t, 1, lan.Planted); err != nil {
		t.Fatal(err)
	}
}

func TestARemovedVoterIsReplacedByMail(t *testing.T) {
	longtest.Only(t)
	p := partedChat(t, 1, 4, lan.Planted)
	ann, bo, out := p.voters[0], p.voters[1], p.voters[2]
	spare := slices.DeleteFunc(slices.Clone(p.Nodes), func(n *Node) bool { return slices.Contains(p.voters, n) })[0]
	p.visit(spare)
	p.visit(ann, func() { removes(t, ann, out) })
	p.turns(func(n *Node) bool {
		g := n.chat.Hosts().Raft().Group()
		return n == spare && g != nil && g.IsVoter() && !g.Changing()
	}, bo, ann, spare)
	// The founder is lost, and the two that are left are a majority.
	var key [32]byte
	p.visit(bo, func() { key = bo.inviteAnybody() })
	p.turns(func(n *Node) bool { return n.chat.Facts().State().Invites[key] != nil }, spare, bo)
	p.converge(bo, spare)
}

func TestAVoterFarBehindAcknowledgesByMail(t *testing.T) {
	longtest.Only(t)
	w, r := withMailbox(t, 1, 3, lan.Planted)
	host := w.Host()
	ann, behind := others(w, host)[0], others(w, host)[1]
	if behind == w.Nodes[0] {
		ann, behind = behind, ann
	}
	behind.Crash()
	r.setDown(true)
	for i := range 150 { // more than a voter keeps of its Raft log
		_ = ann.Say(fmt.Sprint("text ", i))
		w.Run(20)
	}
	w.Nodes[0].setRole(behind, demes.RoleAdmin)
	w.Until(1_000, func() bool { return hasRole(behind, demes.RoleAdmin)(ann) })
	host.Crash() // before it has signed its last head
	ann.Crash()
	r.setDown(false)
	p := &parted{World: w, t: t, relay: r}
	var key [32]byte
	p.visit(ann, func() { key = ann.inviteAnybody() })
	p.turns(func(n *Node) bool { return n.chat.Facts().State().Invites[key] != nil }, behind, ann)
	p.converge(ann, behind)
}

func TestVotersThatCannotConnectDecideByMail(t *testing.T) {
	for seed := range worlds(4) {
		p := partedChat(t, seed, 3+2*int(seed%2), lan.Planted)
		for i, a := range p.Nodes {
			for _, b := range p.Nodes[:i] {
				p.cut(a, b, true)
			}
		}
		startAll(t, p.Nodes)
		p.Run(5_000)
		for _, role := range []demes.Role{demes.RoleAdmin, demes.RoleMember} {
			began := p.Now()
			p.founder.setRole(p.Nodes[1], role)
			awaits(t, p.World, 30_000, "the role everywhere", func() bool {
				return !slices.ContainsFunc(p.Nodes, func(n *Node) bool { return !hasRole(p.Nodes[1], role)(n) })
			})
			t.Logf("seed %d, %d voters: %d ms", seed, len(p.voters), p.Now()-began)
			p.Run(20_000)
		}
		p.Run(keys.FirstRefreshDelay + keys.RefreshJitter) // each new member renews its keys once, which is a decision too
		letters := len(p.relay.letters)
		p.Run(300_000)
		if more := len(p.relay.letters) - letters; more > len(p.Nodes) {
			t.Errorf("seed %d: %d more letters after the decision", seed, more)
		}
	}
}

func TestAVoterByMailDoesNotDeposeAConnectedHost(t *testing.T) {
	w, _ := withMailbox(t, 1, 3, lan.Planted)
	host := w.Host()
	term, apart := host.chat.Hosts().CurrentTerm(), others(w, host)[0]
	w.Partition(apart.index)
	w.Run(20_000)
	key := apart.inviteAnybody()
	awaits(t, w, 30_000, "the invite", func() bool { return apart.chat.Facts().State().Invites[key] != nil })
	w.Partition()
	settleQuiet(t, w)
	if w.Host() != host || apart.chat.Hosts().Raft().Group().Term() != term {
		t.Errorf("%s no longer hosts term %d\n%s", host.Name, term, w.Describe())
	}
}

func TestTextsSettleByMailAndThenNothingIsPosted(t *testing.T) {
	p := partedChat(t, 1, 3, lan.Planted)
	for _, n := range slices.Concat(p.Nodes, p.Nodes) {
		p.visit(n, func() { _ = n.Say("hello") })
	}
	for _, n := range slices.Repeat(p.Nodes, 3) {
		p.visit(n, func() { // without a power cut, after which a device repeats its last letter
			p.Run(7_000)
			_ = n.synced.sync(len(n.synced.relaxed))
		})
	}
	before := len(p.relay.letters)
	for _, n := range p.Nodes {
		p.visit(n, func() {
			if settled := n.chat.Facts().State().Position; settled != 6 {
				t.Errorf("%d of 6 texts have settled on %s", settled, n.Name)
			}
		})
	}
	if more := len(p.relay.letters) - before; more > 0 {
		t.Errorf("%d more letters were posted", more)
	}
}

func TestAnOldCopyThatHasVotedByMailGivesUpItsVote(t *testing.T) {
	p := partedChat(t, 1, 3, lan.Planted)
	ann, bo := p.voters[0], p.voters[1]
	p.visit(ann, func() { ann.setRole(bo, demes.RoleAdmin) })
	disk := ann.disk.Clone()
	p.visit(bo)
	p.visit(ann)
	ann.restore(disk)
	p.visit(ann, func() {
		if !ann.chat.Facts().IsNonVoting() {
			t.Error("it may vote a second time")
		}
	})
}

func TestAVoterFollowsALeaderWhoseVotesAreLost(t *testing.T) {
	p := partedChat(t, 1, 3, lan.Planted)
	ann, bo, cy := p.voters[0], p.voters[1], p.voters[2]
	p.visit(ann, func() { ann.setRole(bo, demes.RoleAdmin) })
	var leader *Node
	for _, n := range slices.Repeat([]*Node{bo, ann}, 3) {
		p.visit(n)
		if last := p.relay.letters[len(p.relay.letters)-1]; last.body.GetCouncil().GetState().GetRole() == wire.VoterState_LEADER {
			leader = n
			break
		}
	}
	p.relay.forget()
	for _, n := range slices.Repeat([]*Node{leader, cy}, 3) {
		p.visit(n)
	}
	p.visit(cy, func() {
		if role := cy.chat.Facts().State().Members[bo.ID].Role; role != demes.RoleAdmin {
			t.Errorf("Bo's role is %v", role)
		}
	})
}

func TestTextsDoNotHoldUpTheReplacementOfAVoter(t *testing.T) {
	longtest.Only(t)
	p := partedChat(t, 1, 4, lan.Planted)
	founder := p.Nodes[0]
	out := p.voters[slices.IndexFunc(p.voters, func(n *Node) bool { return n != founder })]
	p.visit(founder, func() { removes(t, founder, out) })
	for _, n := range slices.Repeat(slices.DeleteFunc(slices.Clone(p.Nodes), func(n *Node) bool { return n == out }), 8) {
		p.visit(n, func() { _ = n.Say("hello") })
	}
	p.visit(founder, func() {
		if voters := founder.chat.Hosts().Raft().Group().Voters(); len(founder.chat.Facts().State().Council) != 3 || slices.Contains(voters, out.ID) {
			t.Errorf("the removed voter is not replaced\n%s", p.Describe())
		}
	})
}

// visitUntilRole lets the devices visit in turns, and returns the first that posts a role.
func (p *parted) visitUntilRole(role wire.VoterState_Role, nodes ...*Node) *Node {
	p.t.Helper()
	for _, n := range slices.Repeat(nodes, 4) {
		before := len(p.relay.letters)
		p.visit(n)
		if posted := p.relay.letters[before:]; len(posted) > 0 && posted[len(posted)-1].body.GetCouncil().GetState().GetRole() == role {
			return n
		}
	}
	p.t.Fatalf("nobody has become %v\n%s", role, p.Describe())
	return nil
}

// The former leader has the longer log, and is the only one to read the vote that has elected the candidate.
func TestAnElectionEndsWhoseWinnerNeverLearnsOfIt(t *testing.T) {
	p := partedChat(t, 1, 3, lan.Planted)
	p.visit(p.founder, func() { _ = p.founder.Say("first") })
	former := p.visitUntilRole(wire.VoterState_LEADER, p.voters[1], p.voters[0])
	p.relay.forget()
	rest := slices.DeleteFunc(slices.Clone(p.voters), func(n *Node) bool { return n == former })
	p.visit(rest[0], func() { _ = rest[0].Say("second") })
	candidate := p.visitUntilRole(wire.VoterState_CANDIDATE, rest...)
	p.visit(rest[1-slices.Index(rest, candidate)])
	p.visit(former)
	p.relay.forget()
	p.turns(func(n *Node) bool { return n.chat.Facts().State().Position == 2 }, candidate, former)
	p.converge(candidate, former)
}
