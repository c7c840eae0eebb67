package council

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// victim returns a group for a hostile peer to attack: voter 2 of 3, which follows 1 in
// term 2 and has a few entries.
func victim(t testing.TB) *node {
	w := settled(t, 1, 3, 3)
	for _, text := range []string{"a", "b", "c"} {
		if err := w.propose(text); err != nil {
			t.Fatal(err)
		}
		w.run(500)
	}
	w.cut = map[[2]int]bool{}
	for i := range 3 {
		for k := range 3 {
			w.cut[[2]int{i + 1, k + 1}] = true
		}
	}
	return w.node(2)
}

func (x *node) attack(from int, m *pb.Message, signed *wire.Handover) error {
	err := x.group.Step(x.w.clock(), testDevice(from), &wire.Raft{Message: encode(m), Handover: signed})
	x.drain()
	return err
}

// drain lets the group do everything that it wants to do, at once.
func (x *node) drain() (sent []Message) {
	for {
		r, ok := x.group.Ready()
		if !ok {
			return sent
		}
		x.persist(r)
		x.group.Advance()
		sent = append(sent, r.Messages...)
	}
}

func message(kind pb.MessageType, from, to, term uint64) *pb.Message {
	return &pb.Message{Type: kind.Enum(), From: new(id(int(from))), To: new(id(int(to))), Term: &term}
}

func entry(index, term uint64, kind pb.EntryType, data string) *pb.Entry {
	return &pb.Entry{Index: &index, Term: &term, Type: &kind, Data: []byte(data)}
}

func signed(signer, to int, term uint64, change func(*wire.HandoverBody)) *wire.Handover {
	chat, device, target := demes.ChatID{1}, testDevice(signer), testDevice(to)
	body := &wire.HandoverBody{Chat: chat[:], Line: 1, Term: term, To: target[:]}
	if change != nil {
		change(body)
	}
	raw := encode(body)
	return &wire.Handover{Body: raw, Device: device[:], Signature: testSign(device)(raw)}
}

// hostile is a message that no correct voter sends. m gets the victim's last index.
type hostile struct {
	name   string
	from   int
	m      func(last uint64) *pb.Message
	signed *wire.Handover
}

// with makes a correct message and spoils it by more.
func with(kind pb.MessageType, from, term uint64, more func(m *pb.Message, last uint64)) func(uint64) *pb.Message {
	return func(last uint64) *pb.Message {
		m := message(kind, from, 2, term)
		m.Index, m.LogTerm = &last, new(uint64(2))
		if more != nil {
			more(m, last)
		}
		return m
	}
}

// appended is an append of one entry by the host.
func appended(kind pb.EntryType, data string) func(last uint64) *pb.Message {
	return with(pb.MsgApp, 1, 2, func(m *pb.Message, last uint64) {
		m.Entries = []*pb.Entry{entry(last+1, 2, kind, data)}
	})
}

func transfer(m *pb.Message, _ uint64) { m.Context = []byte("CampaignTransfer") }

func changeOf(transition *pb.ConfChangeTransition, kinds ...pb.ConfChangeType) string {
	cc := &pb.ConfChangeV2{Transition: transition}
	for i, kind := range kinds {
		cc.Changes = append(cc.Changes, &pb.ConfChangeSingle{Type: kind.Enum(), NodeId: new(id(i + 1))})
	}
	return string(encode(cc))
}

func hostileSenders() []hostile {
	return []hostile{
		{"a stranger", 9, with(pb.MsgApp, 9, 2, nil), nil},
		{"somebody who claims to be the host", 3, with(pb.MsgApp, 1, 2, nil), nil},
		{"a message to somebody else", 1, func(uint64) *pb.Message { return message(pb.MsgHeartbeat, 1, 3, 2) }, nil},
		{"its own echo", 2, with(pb.MsgApp, 2, 2, nil), nil},
		{"term 0, local to the library", 1, with(pb.MsgApp, 1, 0, nil), nil},
		{"a term of the far future", 3, with(pb.MsgVote, 3, 5_000_000, nil), nil},
		{"the last term of all", 3, with(pb.MsgHeartbeat, 3, 1<<63, nil), nil},
		{"a proposal", 3, with(pb.MsgProp, 3, 2, nil), nil},
		{"forget your leader", 3, with(pb.MsgForgetLeader, 3, 2, nil), nil},
		{"transfer the lead", 3, with(pb.MsgTransferLeader, 3, 2, nil), nil},
		{"read the index", 3, with(pb.MsgReadIndex, 3, 2, nil), nil},
		{"campaign", 3, with(pb.MsgHup, 3, 2, nil), nil},
		{"storage says it appended", 3, with(pb.MsgStorageAppendResp, 3, 2, nil), nil},
		{"a type that does not exist", 3, with(pb.MessageType(77), 3, 2, nil), nil},
		{"a second leader of the term: beat", 3, with(pb.MsgHeartbeat, 3, 2, nil), nil},
		{"a second leader of the term: append", 3, with(pb.MsgApp, 3, 2, nil), nil},
	}
}

func hostileVotes() []hostile {
	return []hostile{
		{"a vote forced without a note", 3, with(pb.MsgVote, 3, 3, transfer), nil},
		{"a vote forced with a note for another", 3, with(pb.MsgVote, 3, 3, transfer), signed(1, 2, 2, nil)},
		{"a vote forced with one's own note", 3, with(pb.MsgVote, 3, 3, transfer), signed(3, 3, 2, nil)},
		{"a vote forced with an old note", 3, with(pb.MsgVote, 3, 3, transfer), signed(1, 3, 1, nil)},
		{"a vote forced two terms on", 3, with(pb.MsgVote, 3, 4, transfer), signed(1, 3, 2, nil)},
		{"a vote forced with another chat's note", 3, with(pb.MsgVote, 3, 3, transfer), signed(1, 3, 2, func(b *wire.HandoverBody) { b.Chat = []byte{9} })},
		{"a vote forced with another line's note", 3, with(pb.MsgVote, 3, 3, transfer), signed(1, 3, 2, func(b *wire.HandoverBody) { b.Line = 2 })},
		{"a pre-vote that claims to be forced", 3, with(pb.MsgPreVote, 3, 3, transfer), signed(1, 3, 2, nil)},
		{"campaign now, from another", 3, with(pb.MsgTimeoutNow, 3, 2, nil), signed(1, 2, 2, nil)},
		{"campaign now, without a note", 1, with(pb.MsgTimeoutNow, 1, 2, nil), nil},
		{"campaign now, with another's note", 1, with(pb.MsgTimeoutNow, 1, 2, nil), signed(1, 3, 2, nil)},
		{"a vote for an empty log", 3, with(pb.MsgVote, 3, 3, func(m *pb.Message, _ uint64) { m.Index = nil }), nil},
		{"a vote for a log of the future", 3, with(pb.MsgVote, 3, 3, func(m *pb.Message, _ uint64) { m.LogTerm = new(uint64(3)) }), nil},
	}
}

func hostileAppends() []hostile {
	joint := pb.ConfChangeTransitionJointImplicit.Enum()
	voter, learner := pb.ConfChangeAddNode, pb.ConfChangeAddLearnerNode
	return []hostile{
		{"entries with a gap", 1, with(pb.MsgApp, 1, 2, func(m *pb.Message, last uint64) { m.Entries = []*pb.Entry{entry(last+2, 2, 0, "x")} }), nil},
		{"entries of a later term", 1, with(pb.MsgApp, 1, 2, func(m *pb.Message, last uint64) { m.Entries = []*pb.Entry{entry(last+1, 3, 0, "x")} }), nil},
		{"entries of falling terms", 1, with(pb.MsgApp, 1, 2, func(m *pb.Message, last uint64) { m.Entries = []*pb.Entry{entry(last+1, 1, 0, "x")} }), nil},
		{"an append behind nothing", 1, with(pb.MsgApp, 1, 2, func(m *pb.Message, _ uint64) { m.Index = nil }), nil},
		{"an entry beyond the limit", 1, appended(pb.EntryNormal, string(make([]byte, MaxEntry+1))), nil},
		{"an old change of the council", 1, appended(pb.EntryConfChange, "x"), nil},
		{"an entry of no type", 1, appended(pb.EntryType(9), "x"), nil},
		{"a garbled change of the council", 1, appended(pb.EntryConfChangeV2, "\xff\xff"), nil},
		{"a change with learners", 1, appended(pb.EntryConfChangeV2, changeOf(joint, voter, learner, learner)), nil},
		{"a change to six voters", 1, appended(pb.EntryConfChangeV2, changeOf(joint, voter, voter, voter, voter, voter, voter)), nil},
		{"a change that removes", 1, appended(pb.EntryConfChangeV2, changeOf(joint, voter, pb.ConfChangeRemoveNode, voter)), nil},
		{"a change without a joint phase", 1, appended(pb.EntryConfChangeV2, changeOf(nil, voter)), nil},
		{"a change to a reserved id", 1, appended(pb.EntryConfChangeV2, string(encode(jointChange([]uint64{id(1), 1<<64 - 1}, nil)))), nil},
		{"a change that names a voter twice", 1, appended(pb.EntryConfChangeV2, string(encode(jointChange([]uint64{id(1), id(1)}, nil)))), nil},
	}
}

func hostileOthers() []hostile {
	return []hostile{
		{"an acknowledgement of what was never sent", 3, with(pb.MsgAppResp, 3, 2, func(m *pb.Message, last uint64) { m.Index = new(last + 5) }), nil},
		{"a hint beyond its index", 3, with(pb.MsgAppResp, 3, 2, func(m *pb.Message, last uint64) { m.Reject, m.RejectHint = new(true), new(last+5) }), nil},
		{"a beat with a context", 1, with(pb.MsgHeartbeat, 1, 2, func(m *pb.Message, _ uint64) { m.Context = []byte("x") }), nil},
		{"a beat with entries", 1, with(pb.MsgHeartbeat, 1, 2, func(m *pb.Message, last uint64) { m.Entries = []*pb.Entry{entry(last+1, 2, 0, "x")} }), nil},
		{"a beat with a snapshot", 1, with(pb.MsgHeartbeat, 1, 2, func(m *pb.Message, _ uint64) { m.Snapshot = &pb.Snapshot{} }), nil},
		{"a snapshot without a council", 1, with(pb.MsgSnap, 1, 2, func(m *pb.Message, _ uint64) { m.Snapshot = snapshot(50, 2, &pb.ConfState{}) }), nil},
		{"a snapshot of others", 1, with(pb.MsgSnap, 1, 2, func(m *pb.Message, _ uint64) {
			m.Snapshot = snapshot(50, 2, &pb.ConfState{Voters: []uint64{id(1), id(3)}})
		}), nil},
		{"a snapshot with a doubled voter", 1, with(pb.MsgSnap, 1, 2, func(m *pb.Message, _ uint64) {
			m.Snapshot = snapshot(50, 2, &pb.ConfState{Voters: []uint64{id(1), id(2), id(2)}})
		}), nil},
		{"a snapshot with learners", 1, with(pb.MsgSnap, 1, 2, func(m *pb.Message, _ uint64) {
			m.Snapshot = snapshot(50, 2, &pb.ConfState{Voters: []uint64{id(1), id(2)}, Learners: []uint64{id(3)}})
		}), nil},
		{"a snapshot that leaves no joint phase", 1, with(pb.MsgSnap, 1, 2, func(m *pb.Message, _ uint64) {
			m.Snapshot = snapshot(50, 2, &pb.ConfState{Voters: []uint64{id(1), id(2)}, VotersOutgoing: []uint64{id(3)}})
		}), nil},
		{"a snapshot of a later term", 1, with(pb.MsgSnap, 1, 2, func(m *pb.Message, _ uint64) {
			m.Snapshot = snapshot(50, 3, &pb.ConfState{Voters: []uint64{id(1), id(2), id(3)}})
		}), nil},
		{"a snapshot of nothing", 1, with(pb.MsgSnap, 1, 2, nil), nil},
	}
}

func TestGuardRefuses(t *testing.T) {
	for _, c := range slices.Concat(hostileSenders(), hostileVotes(), hostileAppends(), hostileOthers()) {
		t.Run(c.name, func(t *testing.T) {
			x := victim(t)
			hard, last := string(encode(x.group.replica.log.hard)), x.group.LastIndex()
			if err := x.attack(c.from, c.m(last), c.signed); !errors.Is(err, ErrRefused) {
				t.Fatalf("got %v, want a refusal", err)
			}
			if _, _, known := x.group.Host(); !known || x.group.LastIndex() != last || string(encode(x.group.replica.log.hard)) != hard {
				t.Error("the group changed all the same")
			}
		})
	}
}

func snapshot(index, term uint64, conf *pb.ConfState) *pb.Snapshot {
	return &pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: &index, Term: &term, ConfState: conf}}
}

func TestGuardAdmitsTheCandidateThatTheHostNamed(t *testing.T) {
	x := victim(t)
	m := message(pb.MsgVote, 3, 2, 3)
	last := x.group.LastIndex()
	m.Index, m.LogTerm, m.Context = &last, new(uint64(2)), campaignTransfer
	if err := x.attack(3, m, signed(1, 3, 2, nil)); err != nil {
		t.Fatal(err)
	}
	if x.group.Term() != 3 {
		t.Error("the vote that the host asked for was not granted")
	}
}

func TestCommitIndexBeyondTheLogIsCut(t *testing.T) {
	x := victim(t)
	m := message(pb.MsgHeartbeat, 1, 2, 2)
	m.Commit = new(uint64(1 << 40))
	if err := x.attack(1, m, nil); err != nil || x.group.Commit() != x.group.LastIndex() {
		t.Errorf("err %v, commit %d of %d", err, x.group.Commit(), x.group.LastIndex())
	}
}

func TestImpossibleChangeHasNoEffect(t *testing.T) {
	x := victim(t)
	last := x.group.LastIndex()
	m := message(pb.MsgApp, 1, 2, 2)
	m.Index, m.LogTerm, m.Commit = &last, new(uint64(2)), new(last+1)
	m.Entries = []*pb.Entry{entry(last+1, 2, pb.EntryConfChangeV2, "")} // this ends a joint configuration, but there is none
	if err := x.attack(1, m, nil); err != nil || x.group.Frozen() || x.group.Applied() != last+1 || len(x.group.Voters()) != 3 {
		t.Errorf("err %v, stopped %v, applied %d, voters %d", err, x.group.Frozen(), x.group.Applied(), len(x.group.Voters()))
	}
}

func TestHandoversAreChecked(t *testing.T) {
	for name, c := range map[string]struct {
		from   int
		signed *wire.Handover
	}{
		"of another":  {3, signed(3, 2, 2, nil)},
		"of a term":   {1, signed(1, 2, 7, nil)},
		"for another": {1, signed(1, 3, 2, nil)},
		"none":        {1, nil},
		"empty":       {1, &wire.Handover{}},
		"unsigned":    {1, func() *wire.Handover { n := signed(1, 2, 2, nil); n.Signature = nil; return n }()},
	} {
		x := victim(t)
		if err := x.group.HandleHandover(x.w.clock(), testDevice(c.from), c.signed); !errors.Is(err, ErrRefused) || x.group.Term() != 2 {
			t.Errorf("%s: %v", name, err)
		}
	}
	x := victim(t)
	if err := x.group.HandleHandover(x.w.clock(), testDevice(1), signed(1, 2, 2, nil)); err != nil || x.group.Term() != 3 {
		t.Errorf("a good note: %v, term %d", err, x.group.Term())
	}
}

// TestNoMessageStopsAGroup changes every field of every type of message, many times
// over, and sends it to a follower, a candidate and a host.
func TestNoMessageStopsAGroup(t *testing.T) {
	rounds := 400
	if long {
		rounds = 4000
	}
	for seed := range uint64(12) {
		rng := rand.New(rand.NewPCG(seed, 3))
		x := victim(t)
		x.w.check = newChecker()
		x.w.t = ignoreFatal{t} // a hostile leader may well break the order; it must not break the process
		if seed%3 == 1 {
			x.group.Lost(x.w.clock(), testDevice(1))
			x.group.Campaign(x.w.clock())
		}
		if seed%3 == 2 {
			_ = x.group.HandleHandover(x.w.clock(), testDevice(1), signed(1, 2, 2, nil))
			x.drain()
			_ = x.attack(3, message(pb.MsgVoteResp, 3, 2, 3), nil)
			if !x.group.IsHost() {
				t.Fatal("the victim should lead here")
			}
		}
		for round := range rounds {
			m, from := mutant(rng, x.group), 1+rng.IntN(3)
			m.From = new(id(from))
			_ = x.group.Step(x.w.clock(), testDevice(from), &wire.Raft{Message: encode(m), Handover: signed(1, 2, x.group.Term(), nil)})
			if rng.IntN(3) > 0 {
				x.drain()
			}
			if rng.IntN(5) == 0 {
				x.w.now += rng.Int64N(400)
				x.group.Tick(x.w.clock())
			}
			if x.group.Frozen() {
				t.Fatalf("seed %d, round %d: stopped by %v", seed, round, m)
			}
		}
	}
}

type ignoreFatal struct{ testing.TB }

func (ignoreFatal) Fatalf(string, ...any) {}

// mutant returns a message that is nearly correct.
func mutant(rng *rand.Rand, g *Group) *pb.Message {
	near := func(at uint64) *uint64 {
		switch rng.IntN(12) {
		case 0:
			return new(rng.Uint64())
		case 1:
			return nil
		case 2:
			return new(uint64(0))
		}
		return new(at + uint64(rng.IntN(4)) - min(at, 1))
	}
	last := g.LastIndex()
	m := &pb.Message{
		Type: pb.MessageType(rng.IntN(24)).Enum(), To: new(id(2)), Term: near(g.Term()),
		LogTerm: near(max(g.Term(), 1) - 1), Index: near(last), Commit: near(g.Commit()), RejectHint: near(last),
	}
	if rng.IntN(2) == 0 {
		m.Type = []pb.MessageType{pb.MsgApp, pb.MsgHeartbeat, pb.MsgSnap, pb.MsgAppResp}[rng.IntN(4)].Enum()
	}
	if rng.IntN(4) == 0 {
		m.Reject = new(true)
	}
	if m.GetType() == pb.MsgApp || rng.IntN(20) == 0 {
		for i := range rng.IntN(4) {
			e := entry(m.GetIndex()+uint64(i)+1, m.GetLogTerm(), pb.EntryNormal, fmt.Sprint(rng.IntN(9)))
			if rng.IntN(4) == 0 {
				e.Type, e.Data = pb.EntryConfChangeV2.Enum(), mutantChange(rng)
			}
			if rng.IntN(10) == 0 {
				e.Index, e.Term = near(last), near(g.Term())
			}
			m.Entries = append(m.Entries, e)
		}
	}
	if m.GetType() == pb.MsgSnap || rng.IntN(20) == 0 {
		conf := &pb.ConfState{Voters: []uint64{id(1), id(2), id(3)}}
		if rng.IntN(2) == 0 {
			pick := func() (out []uint64) {
				for range rng.IntN(4) {
					out = append(out, id(rng.IntN(5)))
				}
				return out
			}
			conf = &pb.ConfState{Voters: pick(), Learners: pick(), VotersOutgoing: pick(), LearnersNext: pick(), AutoLeave: new(rng.IntN(2) == 0)}
		}
		m.Snapshot = snapshot(0, 0, conf)
		m.Snapshot.Metadata.Index, m.Snapshot.Metadata.Term = near(last), near(g.Term())
	}
	if rng.IntN(10) == 0 {
		m.Context = campaignTransfer
	}
	return m
}

func mutantChange(rng *rand.Rand) []byte {
	cc := &pb.ConfChangeV2{Transition: pb.ConfChangeTransition(rng.IntN(4)).Enum()}
	if rng.IntN(3) == 0 {
		return nil
	}
	for range 3 {
		cc.Changes = append(cc.Changes, &pb.ConfChangeSingle{Type: pb.ConfChangeType(rng.IntN(4)).Enum(), NodeId: new(id(rng.IntN(6)))})
	}
	if rng.IntN(2) == 0 {
		cc.Transition = pb.ConfChangeTransitionJointImplicit.Enum()
		for _, c := range cc.GetChanges() {
			c.Type = pb.ConfChangeAddNode.Enum()
		}
	}
	return encode(cc)
}

// FuzzStep sends any bytes, as any member. They must stop nothing.
func FuzzStep(f *testing.F) {
	f.Add([]byte{}, uint8(1))
	f.Add(encode(message(pb.MsgHeartbeat, 1, 2, 2)), uint8(1))
	f.Add(encode(message(pb.MsgVote, 3, 2, 3)), uint8(3))
	f.Fuzz(func(t *testing.T, data []byte, from uint8) {
		x := victim(t)
		x.w.t = ignoreFatal{t}
		_ = x.group.Step(x.w.clock(), testDevice(int(from)), &wire.Raft{Message: data})
		x.drain()
		if m := new(pb.Message); x.group.Frozen() {
			_ = proto.Unmarshal(data, m)
			t.Fatalf("stopped by %v", m)
		}
		_, _ = SnapshotData(&wire.Raft{Message: data})
	})
}

// TestClaimDoesNotReplaceALivingHost sends appends, heartbeats and snapshots of a later
// term. They prove no election: while the host is heard, only its own handover counts.
func TestClaimDoesNotReplaceALivingHost(t *testing.T) {
	claims := map[string]func(last uint64) *pb.Message{
		"an append": with(pb.MsgApp, 3, 3, func(m *pb.Message, last uint64) { m.Entries = []*pb.Entry{entry(last+1, 3, 0, "forged")} }),
		"a beat":    with(pb.MsgHeartbeat, 3, 3, nil),
		"a snapshot": with(pb.MsgSnap, 3, 3, func(m *pb.Message, _ uint64) {
			m.Snapshot = snapshot(50, 3, &pb.ConfState{Voters: []uint64{id(2), id(3)}})
		}),
	}
	for name, claim := range claims {
		x := victim(t)
		last := x.group.LastIndex()
		if err := x.attack(3, claim(last), nil); !errors.Is(err, ErrRefused) || x.group.Term() != 2 {
			t.Errorf("%s: %v, term %d", name, err, x.group.Term())
		}
		if err := x.attack(3, claim(last), signed(3, 3, 2, nil)); !errors.Is(err, ErrRefused) {
			t.Errorf("%s with its own note: %v", name, err)
		}
		if err := x.attack(3, claim(last), signed(1, 3, 2, nil)); err != nil || x.group.Term() != 3 {
			t.Errorf("%s with the host's note: %v", name, err)
		}
		x = victim(t)
		x.w.now += 1000 // the host is silent
		if err := x.attack(3, claim(last), nil); err != nil || x.group.Term() != 3 {
			t.Errorf("%s when the host is silent: %v", name, err)
		}
	}
	x := victim(t).w.node(1)
	x.drain()
	m := message(pb.MsgApp, 3, 1, 3)
	m.Index, m.LogTerm = new(x.group.LastIndex()), new(uint64(2))
	if err := x.attack(3, m, nil); !errors.Is(err, ErrRefused) || !x.group.IsHost() {
		t.Errorf("the host itself follows a claim: %v", err)
	}
}

// TestForgetfulVoterKeepsOldPromises is about a device that was on the council before,
// has forgotten it, and is named again at index 20 of term 5.
func TestForgetfulVoterKeepsOldPromises(t *testing.T) {
	begin := func(self int) *node {
		x := newWorld(t, 1, 3).node(self)
		cfg := x.config()
		cfg.From, cfg.FromTerm, cfg.VotedTerm = 20, 5, 6
		group, err := New(cfg, nil)
		if err != nil {
			t.Fatal(err)
		}
		x.group = group
		group.SetSuccession(devices(1, 2, 3))
		group.SetCouncil(devices(1, 2, 3))
		for _, d := range devices(1, 2, 3) {
			group.Connected(x.w.clock(), d)
		}
		group.Activate(x.w.clock())
		x.drain()
		return x
	}
	vote := func(term, logTerm, last uint64) *pb.Message {
		return with(pb.MsgVote, 3, term, func(m *pb.Message, _ uint64) { m.LogTerm = &logTerm })(last)
	}
	x := begin(2)
	for _, m := range []*pb.Message{vote(7, 4, 90), vote(7, 5, 19)} {
		if err := x.attack(3, m, nil); !errors.Is(err, ErrRefused) {
			t.Errorf("a vote for a log up to %d of term %d: %v", m.GetIndex(), m.GetLogTerm(), err)
		}
	}
	granted := func(m *pb.Message) bool {
		if err := x.group.Step(x.w.clock(), testDevice(3), &wire.Raft{Message: encode(m)}); err != nil {
			t.Error(err)
		}
		for _, out := range x.drain() {
			answer := &pb.Message{}
			if out.Raft != nil && proto.Unmarshal(out.Raft.GetMessage(), answer) == nil && answer.GetType() == m.GetType()+1 {
				return !answer.GetReject() && answer.GetTerm() == m.GetTerm()
			}
		}
		return false
	}
	if granted(vote(6, 5, 20)) {
		t.Error("it votes in a term in which it may have voted before")
	}
	if granted(with(pb.MsgApp, 3, 4, func(m *pb.Message, _ uint64) { m.LogTerm = new(uint64(1)) })(1)) {
		t.Error("it acknowledges what a host of its earlier life sends")
	}
	if !granted(vote(7, 5, 20)) {
		t.Error("it does not vote for who has the entry that names it")
	}
	if x := begin(1); x.group.IsHost() || x.group.replica.view.state != 0 {
		t.Error("the first voter begins the order a second time")
	}
}

func TestMessagesOfNonVotersAreRefused(t *testing.T) {
	x := victim(t)
	last := x.group.LastIndex()
	x.w.now += 1000
	x.group.Tick(x.w.clock())
	x.group.Connected(x.w.clock(), testDevice(4)) // a member without a vote
	vote := func() *pb.Message { return with(pb.MsgPreVote, 4, 3, nil)(last) }
	claim := func() *pb.Message { return with(pb.MsgApp, 4, 3, nil)(last) }
	for _, m := range []*pb.Message{vote(), claim(), message(pb.MsgAppResp, 4, 2, 9)} {
		if err := x.attack(4, m, nil); !errors.Is(err, ErrRefused) || x.group.Term() != 2 {
			t.Errorf("%v of a member without a vote: %v", m.GetType(), err)
		}
	}
	x.group.SetCouncil(devices(1, 2, 4))
	if err := x.attack(4, vote(), nil); err != nil {
		t.Errorf("a vote for a device that the settled log names: %v", err)
	}
	if err := x.attack(4, claim(), nil); err != nil || x.group.Term() != 3 {
		t.Errorf("an append of a device that the settled log names: %v", err)
	}
}

func TestRefusedChangeIsNotAppended(t *testing.T) {
	x := victim(t)
	var asked [][]demes.DeviceID
	takes := false
	x.group.guard.cfg.AcceptsChange = func(_ uint64, voters, added []demes.DeviceID) bool {
		asked = [][]demes.DeviceID{voters, added}
		return takes
	}
	x.group.Connected(x.w.clock(), testDevice(4))
	last := x.group.LastIndex()
	change := string(encode(jointChange([]uint64{id(1), id(2), id(4)}, nil)))
	send := func(from uint64) error {
		m := message(pb.MsgApp, 1, 2, 2)
		m.Index, m.LogTerm = new(from), new(uint64(2))
		for _, e := range []*pb.Entry{entry(last+1, 2, 0, "before"), entry(last+2, 2, pb.EntryConfChangeV2, change), entry(last+3, 2, 0, "behind")} {
			if e.GetIndex() > from {
				m.Entries = append(m.Entries, e)
			}
		}
		return x.attack(1, m, nil)
	}
	if err := send(last); err != nil || x.group.LastIndex() != last+1 {
		t.Errorf("the entry before the change: %v, the log ends at %d, want %d", err, x.group.LastIndex(), last+1)
	}
	if len(asked) != 2 || !slices.Equal(asked[0], devices(1, 2, 4)) || !slices.Equal(asked[1], devices(4)) {
		t.Errorf("asked for %v", asked)
	}
	if err := send(last + 1); !errors.Is(err, ErrRefused) || x.group.LastIndex() != last+1 {
		t.Errorf("the change itself: %v", err)
	}
	takes = true
	if err := send(last + 1); err != nil || x.group.LastIndex() != last+3 {
		t.Errorf("a change that is taken: %v, the log ends at %d", err, x.group.LastIndex())
	}
	takes = false
	if err := send(last); err != nil || x.group.LastIndex() != last+3 {
		t.Errorf("a change that was taken is asked for again: %v", err)
	}
}

func TestRefusedEntryIsNotAppended(t *testing.T) {
	x := victim(t)
	takes := false
	x.group.guard.cfg.AcceptsEntry = func(_ uint64, data []byte) bool { return takes || string(data) != "bad" }
	last := x.group.LastIndex()
	send := func(from uint64) error {
		m := message(pb.MsgApp, 1, 2, 2)
		m.Index, m.LogTerm, m.Commit = &from, new(uint64(2)), new(last+3)
		for i, text := range []string{"before", "bad", "behind"} {
			if index := last + 1 + uint64(i); index > from {
				m.Entries = append(m.Entries, entry(index, 2, pb.EntryNormal, text))
			}
		}
		return x.attack(1, m, nil)
	}
	if err := send(last); err != nil || x.group.LastIndex() != last+1 || x.group.Commit() != last+1 {
		t.Errorf("the entry before it: %v, the log ends at %d, committed %d, want %d", err, x.group.LastIndex(), x.group.Commit(), last+1)
	}
	if err := send(last + 1); !errors.Is(err, ErrRefused) || x.group.LastIndex() != last+1 {
		t.Errorf("the entry itself: %v, the log ends at %d", err, x.group.LastIndex())
	}
	takes = true
	if err := send(last + 1); err != nil || x.group.LastIndex() != last+3 {
		t.Errorf("an entry that is taken: %v, the log ends at %d", err, x.group.LastIndex())
	}
}

// TestRefusedChangeWaitsForAMajority: the host stays host meanwhile, and the change is
// carried out as soon as a majority accepts it.
func TestRefusedChangeWaitsForAMajority(t *testing.T) {
	w := settled(t, 1, 4, 3)
	takes := false
	for _, n := range []int{2, 3} {
		w.node(n).group.guard.cfg.AcceptsChange = func(_ uint64, _, _ []demes.DeviceID) bool { return takes }
	}
	w.wants(1, 2, 4)
	sent := w.raftSent
	w.run(5000)
	if g := w.node(1).group; !g.IsHost() || !g.Changing() || len(g.Voters()) != 3 {
		t.Errorf("host %v, changing %v, voters %d", g.IsHost(), g.Changing(), len(g.Voters()))
	}
	sent = w.raftSent - sent
	if sent > 600 {
		t.Errorf("%d messages in 5 s of waiting", sent)
	}
	takes = true
	if !w.council(1, 2, 4) {
		w.report(t)
		t.Error("the change is not carried out")
	}
}

func TestHeartbeatAfterTheLogWasCut(t *testing.T) {
	x := victim(t)
	last := x.group.LastIndex()
	tail := message(pb.MsgApp, 1, 2, 2)
	tail.Index, tail.LogTerm = &last, new(uint64(2))
	for i := uint64(1); i <= 3; i++ {
		tail.Entries = append(tail.Entries, entry(last+i, 2, pb.EntryNormal, "lost"))
	}
	if err := x.attack(1, tail, nil); err != nil || x.group.LastIndex() != last+3 {
		t.Fatalf("append: %v, last %d", err, x.group.LastIndex())
	}
	cut := message(pb.MsgApp, 3, 2, 3)
	cut.Index, cut.LogTerm, cut.Entries = &last, new(uint64(2)), []*pb.Entry{entry(last+1, 3, pb.EntryNormal, "kept")}
	beat := message(pb.MsgHeartbeat, 3, 2, 3)
	beat.Commit = new(last + 3)
	for _, m := range []*pb.Message{cut, beat} { // both in one turn: RawNode's log is shorter than the stored one
		if err := x.group.Step(x.w.clock(), testDevice(3), &wire.Raft{Message: encode(m), Handover: signed(1, 3, 2, nil)}); err != nil {
			t.Fatal(err)
		}
	}
	x.drain()
	if x.group.Frozen() || x.group.LastIndex() != last+1 {
		t.Errorf("stopped %v, log ends at %d, want %d", x.group.Frozen(), x.group.LastIndex(), last+1)
	}
}
