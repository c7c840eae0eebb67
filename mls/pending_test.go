package mls

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// fromOutside frames a proposal of one who is not a member.
func (w *world) fromOutside(from sender, p Proposal, key *SigningKey) []byte {
	w.t.Helper()
	e := w.members[0].group.epoch
	a := &authenticated{wire: WirePublic, content: framedContent{groupID: e.context.GroupID, epoch: e.context.Epoch,
		sender: from, kind: ContentProposal, proposal: &p}}
	check(w.t, a.sign(key, nil))
	return a.protectPublic(e.suite, nil, nil)
}

func (m *member) asksToJoin() []byte {
	return m.w.fromOutside(sender{kind: senderNewMemberProposal}, Proposal{Type: ProposalAdd, KeyPackage: m.keyPackage().KeyPackage}, m.key)
}

func TestOutsidersCannotSilenceAGroup(t *testing.T) {
	w := crowd(t, X25519, 3)
	bob := w.members[1]
	w.banned = "mallory"
	mallory := w.newMember("mallory")
	bob.refuses(mallory.asksToJoin(), ErrCredential)
	old := must[*KeyPackageSecrets](t)(NewKeyPackage(w.newMember("late").profile(), LifetimeOf(w.now.Add(-100), 10)))
	bob.refuses(w.fromOutside(sender{kind: senderNewMemberProposal}, Proposal{Type: ProposalAdd, KeyPackage: old.KeyPackage}, old.key), ErrLifetime)
	long := mallory.profile()
	long.Credential = Basic(make([]byte, maxOutsideProposal))
	fat := must[*KeyPackageSecrets](t)(NewKeyPackage(long, LifetimeOf(w.now, 10)))
	bob.refuses(w.fromOutside(sender{kind: senderNewMemberProposal}, Proposal{Type: ProposalAdd, KeyPackage: fat.KeyPackage}, fat.key), ErrTooLarge)
	must[[]byte](t)(bob.group.Send([]byte("hi"), Envelope{}))
}

func TestOutsidersDoNotCrowdOutMembers(t *testing.T) {
	w := crowd(t, X25519, 3)
	alice, bob := w.members[0], w.members[1]
	guest := w.newMember("guest")
	for range MaxOutsideProposals {
		must[*Received](t)(bob.group.Receive(guest.asksToJoin(), w.now))
	}
	bob.refuses(guest.asksToJoin(), ErrTooLarge)
	must[*Received](t)(bob.group.Receive(must[[]byte](t)(alice.group.Propose(Proposal{Type: ProposalRemove, Removed: 2}, Envelope{}, w.now)), w.now))
	if n := len(bob.group.Pending()); n != MaxOutsideProposals+1 {
		t.Fatalf("%d proposals wait", n)
	}
}

func TestServiceMayProposeOnlyWhatIsValid(t *testing.T) {
	w := newWorld(t, X25519)
	service := must[*SigningKey](t)(w.suite.NewSigningKey())
	alice := w.found("alice", ExternalSendersExtension(ExternalSender{SignatureKey: service.Public(), Credential: Basic([]byte("service"))}))
	w.commit(alice, Commit{}, w.newMember("bob"))
	for name, c := range map[string]struct {
		p    Proposal
		want error
	}{
		"removal of nobody":             {Proposal{Type: ProposalRemove, Removed: 7}, ErrProposal},
		"extension that nobody has":     {Proposal{Type: ProposalExtensions, Extensions: []Extension{{Type: 0xF00D}}}, ErrCapability},
		"pre-shared key that is lost":   {Proposal{Type: ProposalPSK, PSK: PSKID{Type: PSKExternal, ID: []byte("?"), Nonce: make([]byte, 32)}}, ErrPSK},
		"update, which only a leaf can": {Proposal{Type: ProposalUpdate, Leaf: alice.group.Leaf(0)}, ErrProposal},
	} {
		t.Run(name, func(t *testing.T) { alice.refuses(w.fromOutside(sender{kind: senderExternal}, c.p, service), c.want) })
	}
}

func TestDroppedProposalHoldsNothingBack(t *testing.T) {
	w := crowd(t, X25519, 3)
	alice, bob := w.members[0], w.members[1]
	guest := w.newMember("guest")
	w.deliver(nil, guest.asksToJoin())
	ref := bob.group.Pending()[0]
	_, err := bob.group.Send(nil, Envelope{})
	refused(t, err, ErrPending)
	check(t, bob.group.Drop(ref))
	bob.save() // and load again
	must[[]byte](t)(bob.group.Send(nil, Envelope{}))
	if _, ok := bob.group.Proposed(ref); ok || len(bob.group.Pending()) != 0 {
		t.Fatal("a dropped proposal still waits")
	}
	refused(t, bob.group.Drop([]byte("?")), ErrProposal)

	staged := must[*Staged](t)(alice.group.Commit(Commit{Pending: true}, w.now))
	if len(staged.Added) != 1 {
		t.Fatalf("%d added", len(staged.Added))
	}
	bob.follow(staged.Message) // although bob dropped it
}

// The obvious call works in everyday cases: the committer's own update waits, two
// members propose one removal, and some of what waits is not valid at all.
func TestCommitTakesWhatIsValidOfWhatWaits(t *testing.T) {
	longtest.Only(t)
	w := crowd(t, X25519, 7)
	alice, bob, carol, dave := w.members[0], w.members[1], w.members[2], w.members[3]
	propose := func(m *member, p Proposal) []byte {
		message := must[[]byte](t)(m.group.propose(proposed{Proposal: p}, Envelope{AuthenticatedData: []byte(m.name)})) // checks nothing
		w.deliver(m, message)
		return m.group.refs()[len(m.group.refs())-1]
	}
	update := func(m *member) []byte {
		w.deliver(m, must[[]byte](t)(m.group.ProposeUpdate(Envelope{})))
		return m.group.refs()[len(m.group.refs())-1]
	}
	joiner := w.newMember("joiner")
	secrets := joiner.keyPackage()
	again := must[*KeyPackageSecrets](t)(NewKeyPackage(joiner.profile(), LifetimeOf(w.now, 1000)))
	requires := func(n ExtensionType) Proposal {
		return Proposal{Type: ProposalExtensions, Extensions: []Extension{RequiredCapabilities{Extensions: []ExtensionType{n}}.Extension()}}
	}
	omitted := map[string]error{
		string(update(alice)): ErrProposal, // its own
		string(update(bob)):   ErrProposal, // an older one
		string(update(dave)):  ErrProposal, // who is removed
	}
	taken := [][]byte{update(bob), propose(bob, Proposal{Type: ProposalRemove, Removed: dave.group.Self()})}
	omitted[string(propose(carol, Proposal{Type: ProposalRemove, Removed: dave.group.Self()}))] = ErrProposal
	omitted[string(propose(carol, Proposal{Type: ProposalRemove, Removed: alice.group.Self()}))] = ErrProposal
	omitted[string(propose(carol, requires(0xF00D)))] = ErrCapability
	taken = append(taken, propose(carol, requires(ExtensionApplicationID)), propose(bob, Proposal{Type: ProposalAdd, KeyPackage: secrets.KeyPackage}))
	omitted[string(propose(bob, requires(ExtensionRatchetTree)))] = ErrProposal
	omitted[string(propose(carol, Proposal{Type: ProposalAdd, KeyPackage: again.KeyPackage}))] = ErrDuplicateKey
	omitted[string(propose(carol, Proposal{Type: ProposalPSK, PSK: PSKID{Type: PSKExternal, ID: []byte("?"), Nonce: make([]byte, 32)}}))] = ErrPSK
	omitted[string(propose(carol, Proposal{Type: ProposalReInit, ReInit: &ReInit{GroupID: []byte("x"), Version: MLS10, Suite: X25519}}))] = ErrProposal

	if _, err := alice.group.Commit(Commit{References: alice.group.Pending()}, w.now); err == nil {
		t.Fatal("all of them are valid together, and this test shows nothing")
	}
	staged := must[*Staged](t)(alice.group.Commit(Commit{Pending: true, Remove: []LeafIndex{6}}, w.now))
	for _, o := range staged.Omitted {
		want, ok := omitted[string(o.Ref)]
		if !ok {
			t.Errorf("type %d of leaf %d was left out: %v", o.Type, o.Proposer, o.Reason)
			continue
		}
		refused(t, o.Reason, want)
		delete(omitted, string(o.Ref))
	}
	if len(omitted) != 0 || len(staged.Proposals) != len(taken)+1 {
		t.Fatalf("%d proposals committed, %d not named", len(staged.Proposals), len(omitted))
	}
	for _, m := range slices.Clone(w.members[1:]) {
		m.follow(staged.Message)
	}
	check(t, alice.group.Merge(staged))
	joined := must[*Group](t)(Join(staged.Welcome, nil, secrets, w.policy()))
	equal(t, "authenticator", joined.Authenticator(), alice.group.Authenticator())
	must[[]byte](t)(alice.group.Send(nil, Envelope{}))
}

func TestCommitOfNothingThatWaitsIsAnEmptyOne(t *testing.T) {
	w := crowd(t, X25519, 3)
	w.deliver(w.members[0], must[[]byte](t)(w.members[0].group.ProposeUpdate(Envelope{})))
	staged := w.commit(w.members[0], Commit{Pending: true})
	if len(staged.Proposals) != 0 || len(staged.Omitted) != 1 {
		t.Fatalf("%d proposals committed, %d left out", len(staged.Proposals), len(staged.Omitted))
	}
}

// Whatever waits, a member can commit it: the others accept what was picked.
func TestAnyProposalsCanBeCommitted(t *testing.T) {
	longtest.Only(t)
	for seed := range seeds(12) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 1))
			w := crowd(t, X25519, 6)
			packages := []*KeyPackage{w.newMember("new").keyPackage().KeyPackage, w.members[1].keyPackage().KeyPackage}
			w.psks["known"] = []byte("psk")
			for round := range 4 {
				for range random.IntN(12) {
					by := w.members[random.IntN(len(w.members))]
					if random.IntN(3) == 0 {
						w.deliver(by, must[[]byte](t)(by.group.ProposeUpdate(Envelope{})))
						continue
					}
					p := []Proposal{
						{Type: ProposalRemove, Removed: LeafIndex(random.IntN(8))},
						{Type: ProposalAdd, KeyPackage: packages[random.IntN(len(packages))]},
						{Type: ProposalExtensions, Extensions: []Extension{RequiredCapabilities{Extensions: []ExtensionType{[]ExtensionType{1, 0xF00D}[random.IntN(2)]}}.Extension()}},
						{Type: ProposalPSK, PSK: PSKID{Type: PSKExternal, ID: []byte([]string{"known", "?"}[random.IntN(2)]), Nonce: make([]byte, 32)}},
						{Type: ProposalReInit, ReInit: &ReInit{GroupID: []byte("next")}}, // of no version
					}[random.IntN(5)]
					message := must[[]byte](t)(by.group.propose(proposed{Proposal: p}, Envelope{AuthenticatedData: []byte{byte(round)}}))
					w.deliver(by, message)
				}
				by := w.members[random.IntN(len(w.members))]
				waiting := len(by.group.Pending())
				if staged := w.commit(by, Commit{Pending: true}); len(staged.Proposals)+len(staged.Omitted) != waiting {
					t.Fatalf("%d wait, %d committed, %d left out", waiting, len(staged.Proposals), len(staged.Omitted))
				}
				if len(w.members) < 2 {
					return
				}
			}
		})
	}
}

// A ReInit is committed if nothing else waits.
func TestReInitThatWaitsAloneIsCommitted(t *testing.T) {
	w := crowd(t, X25519, 2)
	next := &ReInit{GroupID: []byte("next"), Version: MLS10, Suite: P256}
	w.deliver(w.members[0], must[[]byte](t)(w.members[0].group.Propose(Proposal{Type: ProposalReInit, ReInit: next}, Envelope{}, w.now)))
	if staged := w.commit(w.members[1], Commit{Pending: true}); staged.ReInit == nil {
		t.Fatal("the group is still open")
	}
}

// Removing a member and adding it again with the same signature key is one commit.
func TestMemberIsReplacedByReference(t *testing.T) {
	w := crowd(t, X25519, 4)
	alice, bob, carol := w.members[0], w.members[1], w.members[2]
	fresh := carol.keyPackage()
	for _, p := range []Proposal{{Type: ProposalAdd, KeyPackage: fresh.KeyPackage}, {Type: ProposalRemove, Removed: carol.group.Self()}} {
		w.deliver(bob, must[[]byte](t)(bob.group.Propose(p, Envelope{}, w.now)))
	}
	staged := w.commit(alice, Commit{Pending: true})
	if len(staged.Omitted) != 0 || len(staged.Added) != 1 || !bytes.Equal(alice.group.Leaf(staged.Added[0]).SignatureKey, carol.key.Public()) {
		t.Fatalf("left out: %v", fmt.Sprint(staged.Omitted))
	}
}

// Groups that were stored before proposals had an order are still read.
func TestProposalsOfOlderBuildsAreRead(t *testing.T) {
	w := crowd(t, X25519, 2)
	m := w.members[0]
	must[[]byte](t)(m.group.ProposeUpdate(Envelope{}))
	records := m.group.Records()
	last := &records[len(records)-1]
	last.Value = last.Value[:len(last.Value)-5]
	_, err := Load(records, w.policy())
	refused(t, err, ErrTruncated)
	records[0].Value[0] = 1
	if g := must[*Group](t)(Load(records, w.policy())); len(g.Pending()) != 1 {
		t.Fatal("the proposal is lost")
	}
}
