package chat

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// FuzzStep throws bytes at a live chat of three as a frame of a member. Whatever
// they are, a message of everybody still settles afterwards.
func FuzzStep(f *testing.F) {
	r := newRoom(f, 3)
	for _, seed := range frameSeeds(r) {
		f.Add(uint8(0), seed)
		f.Add(uint8(1), seed)
	}
	f.Fuzz(func(t *testing.T, at uint8, raw []byte) {
		frame := &wire.Frame{}
		if wire.Unmarshal(raw, frame) != nil {
			return
		}
		again := r.reopened(t)
		evil := again.backup()
		to := again.guests[int(at)%len(again.guests)]
		if to == evil {
			return
		}
		chat := evil.chat.facts.ChatID()
		frame.Chat = chat[:] // the shell gives a frame to the chat that it names
		_ = to.chat.Step(again.clock(), evil.ID, frame)
		again.pump()
		if frame.GetGoodbye() != nil {
			return // nobody counts on a member that goes
		}
		again.goesOn()
	})
}

// frameSeeds are the frames that a room sends while it chats, and one of each
// kind with next to nothing in it.
func frameSeeds(r *room) (seeds [][]byte) {
	seen := map[string]int{}
	note := func(f *wire.Frame) {
		kind := string(f.ProtoReflect().WhichOneof(f.ProtoReflect().Descriptor().Oneofs().Get(0)).Name())
		seen[kind]++
		if seen[kind] <= 3 {
			seeds = append(seeds, wire.Marshal(f))
		}
	}
	for _, g := range r.guests {
		_, _ = g.chat.At(r.clock()).outbox.SendText("seed", nil, "")
	}
	for range 40 {
		for _, g := range r.guests {
			out, _ := g.chat.Output()
			g.commit(out.Batch)
			g.chat.Advance()
			for _, o := range out.Frames {
				note(o.Frame)
				_ = r.guest(o.To).chat.Step(r.clock(), g.ID, proto.CloneOf(o.Frame))
			}
		}
		r.now += 50
	}
	c := r.guests[0].chat
	begun := wire.Marshal(&wire.Continuation{Chat: c.facts.RawChatID(), Base: wire.PutHead(c.facts.State().Head), First: c.facts.RawSelf()})
	note(&wire.Frame{Kind: &wire.Frame_Lines{Lines: &wire.Lines{
		Continuations: [][]byte{begun}, Stands: []*wire.Stand{wire.SealStand(r.guests[1].Key, c.facts.ChatID(), lines.LineNumber(begun), 1)},
	}}})
	note(&wire.Frame{Kind: &wire.Frame_ContinueAsk{}})
	note(&wire.Frame{Kind: &wire.Frame_Fetch{Fetch: &wire.Fetch{From: 2}}})
	note(&wire.Frame{Kind: &wire.Frame_Typing{}})
	note(&wire.Frame{Kind: &wire.Frame_HandoverAsk{}})
	info, _ := c.keys.Group().GroupInfo(false)
	note(&wire.Frame{Kind: &wire.Frame_KeysAsk{KeysAsk: &wire.KeysAsk{Epoch: c.facts.State().Epoch}}})
	note(&wire.Frame{Kind: &wire.Frame_KeysInfo{KeysInfo: &wire.KeysInfo{Epoch: c.facts.State().Epoch, GroupInfo: info}}})
	note(&wire.Frame{Kind: &wire.Frame_Rejoin{Rejoin: &wire.Rejoin{Epoch: c.facts.State().Epoch, Mls: []byte{1}}}})
	note(&wire.Frame{Kind: &wire.Frame_Judge{Judge: &wire.Judge{Event: c.facts.RawChatID(), Good: true}}})
	note(&wire.Frame{Kind: &wire.Frame_RevealAsk{RevealAsk: &wire.RevealAsk{From: 1, To: 1 << 40}}})
	note(&wire.Frame{Kind: &wire.Frame_Revealed{Revealed: &wire.Revealed{From: 1, To: 1 << 40}}})
	note(&wire.Frame{Kind: &wire.Frame_Suspicion{Suspicion: &wire.Suspicion{Term: 2, Suspect: c.facts.RawSelf()}}})
	r.run(3_000)
	return seeds
}

// FuzzDecodeState reads bytes as a state: what is accepted has one encoding.
func FuzzDecodeState(f *testing.F) {
	s := ledgertest.NewScript(f, 2)
	s.Joins(s.A[1])
	s.Invites(s.A[1], 1, 3, 1000)
	s.Commits(s.A[0], "", ledgertest.Remove(s.A[1]))
	f.Add(s.State.Encode(), s.State.Group.Tree())
	f.Add([]byte{}, []byte{})
	f.Fuzz(func(t *testing.T, raw, tree []byte) {
		state := &wire.State{}
		if wire.Unmarshal(raw, state) != nil {
			return
		}
		fold, err := ledger.Decode(state, tree, false)
		if err != nil {
			return
		}
		again := &wire.State{}
		if err := wire.Unmarshal(fold.Encode(), again); err != nil {
			t.Fatalf("an accepted state does not decode again: %v", err)
		}
		second, err := ledger.Decode(again, fold.Group.Tree(), false)
		if err != nil {
			t.Fatalf("an accepted state is refused the second time: %v", err)
		}
		if second.Hash() != fold.Hash() {
			t.Fatal("a state has two hashes")
		}
	})
}

// FuzzCheckBase reads bytes as the base that a joiner is given by a stranger.
func FuzzCheckBase(f *testing.F) {
	r := newRoom(f, 2)
	c := r.host().chat
	f.Add(wire.Marshal(r.base(r.host())))
	self := r.guests[1].ID
	f.Fuzz(func(t *testing.T, raw []byte) {
		base := &wire.Base{}
		if wire.Unmarshal(raw, base) != nil {
			return
		}
		if _, err := checkMemberBase(base, c.facts.ChatID(), self, nil); err != nil {
			return
		}
		if _, err := Enter((&guest{Author: r.guests[1].Author, room: r, disk: journaltest.NewDisk()}).config(), demes.Now{Mono: 1}, base, nil); err != nil {
			t.Fatalf("a base that was checked cannot be entered: %v", err)
		}
	})
}
