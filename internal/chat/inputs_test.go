package chat

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// TestRunningHash computes the hashes of a log anew, as spec/log.md#heads says.
func TestRunningHash(t *testing.T) {
	s := ledgertest.NewScript(t, 1)
	s.Joins(s.A[1])
	s.Starts()
	s.Record(s.A[0], 1, ledgertest.HostRecord(s.A[0]), ledger.Consumed)
	var hash demes.Hash
	for _, entry := range s.Log {
		body := entry.Record.GetBody()
		if entry.Event != nil {
			body = entry.Event.Body
		}
		sum := sha256.Sum256(body)
		hash = sha256.Sum256(append(binary.BigEndian.AppendUint64(hash[:], uint64(entry.LogMs)), sum[:]...))
	}
	if s.State.Head.Hash != hash || s.State.Head.Index != uint64(len(s.Log)) {
		t.Errorf("head %s, want index %d and hash %x", s.State.Head, len(s.Log), hash)
	}
}

// TestFramesThatAreRefused has a member say what makes no sense, and a stranger say
// anything.
func TestFramesThatAreRefused(t *testing.T) {
	r := newRoom(t, 3)
	to, from := r.host(), r.backup()
	head, other := to.chat.facts.State().Head, demes.ChatID{1}
	reveal := func(from, to uint64) *wire.Frame {
		return &wire.Frame{Kind: &wire.Frame_RevealAsk{RevealAsk: &wire.RevealAsk{From: from, To: to}}}
	}
	signed := func(h *wire.SignedHead) *wire.Frame { return &wire.Frame{Kind: &wire.Frame_Head{Head: h}} }
	unsigned := wire.SealHead(from.Key, to.chat.facts.ChatID(), head)
	unsigned.Signature = nil
	for _, c := range []struct {
		name string
		f    *wire.Frame
		want error
	}{
		{"a frame of no kind", &wire.Frame{}, wire.ErrInvalid},
		{"contents from 0", reveal(0, 1), wire.ErrInvalid},
		{"contents from 2 to 1", reveal(2, 1), wire.ErrInvalid},
		{"contents from 1 to 1", reveal(1, 1), nil},
		{"contents to the end of numbers", reveal(1, 1<<64-1), nil},
		{"a signed head", signed(wire.SealHead(from.Key, to.chat.facts.ChatID(), head)), nil},
		{"a signed head of another chat", signed(wire.SealHead(from.Key, other, head)), wire.ErrSignature},
		{"an unsigned head", signed(unsigned), wire.ErrSignature},
		{"an empty head", signed(&wire.SignedHead{}), wire.ErrSignature},
	} {
		if err := from.tells(to, c.f); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
		stranger := &guest{Author: ledgertest.NewAuthor(99), room: r, chat: from.chat}
		if err := stranger.tells(to, c.f); !errors.Is(err, ErrStranger) {
			t.Errorf("%s, by a stranger: %v, want %v", c.name, err, ErrStranger)
		}
	}
	r.goesOn()
}

// TestRangesOfTheLog asks for the settled log from every kind of place.
func TestRangesOfTheLog(t *testing.T) {
	r := newRoom(t, 3)
	to, from := r.host(), r.backup()
	since, end := to.chat.facts.State().Members[from.ID].SinceIndex, to.chat.facts.State().Head.Index
	for _, c := range []struct {
		from    uint64
		entries int // -1: no answer
		want    error
	}{
		{0, -1, wire.ErrInvalid}, {since - 1, 0, nil}, {since, int(end - since + 1), nil}, {end, 1, nil}, {end + 1, 0, nil}, {end + 2, -1, nil}, {1<<64 - 1, -1, nil},
	} {
		if err := from.tells(to, &wire.Frame{Kind: &wire.Frame_Fetch{Fetch: &wire.Fetch{From: c.from}}}); !errors.Is(err, c.want) {
			t.Errorf("from %d: %v, want %v", c.from, err, c.want)
		}
		got := -1
		out, _ := to.chat.Output()
		to.chat.Advance()
		for _, f := range out.Frames {
			if m := f.Frame.GetSettled(); m != nil && f.To == from.ID && m.GetAnswer() {
				got = len(m.GetEntries())
			}
		}
		if got != c.entries {
			t.Errorf("from %d, of %d to %d: %d entries, want %d", c.from, since, end, got, c.entries)
		}
	}
}

// TestTheNextRangeIsOnItsWay fetches a long log. While a device stores one range it has the next
// already. Whoever asks for the same again has lost what was on its way, or is impatient.
func TestTheNextRangeIsOnItsWay(t *testing.T) {
	longtest.Only(t)
	r := newRoom(t, 3)
	to, from := r.host(), r.backup()
	first := to.chat.facts.State().Head.Index + 1
	for range 5 * wire.MaxBatch / demes.MaxText {
		r.says(to, strings.Repeat("x", demes.MaxText))
	}
	var next []uint64 // after each range
	fetch := func(index uint64) (ranges []uint64) {
		if err := from.tells(to, &wire.Frame{Kind: &wire.Frame_Fetch{Fetch: &wire.Fetch{From: index}}}); err != nil {
			t.Fatal(err)
		}
		out, _ := to.chat.Output()
		to.chat.Advance()
		next = nil
		for _, f := range out.Frames {
			if m := f.Frame.GetSettled(); m.GetAnswer() {
				ranges = append(ranges, m.GetFrom())
				next = append(next, m.GetFrom()+uint64(len(m.GetEntries())))
			}
		}
		return ranges
	}
	if got := fetch(first); len(got) != 2 || got[0] != first || got[1] != next[0] {
		t.Fatalf("the first answers begin at %d, want two from %d on", got, first)
	}
	second, third := next[0], next[1]
	if got := fetch(second); !slices.Equal(got, []uint64{third}) {
		t.Errorf("whoever has the first range is sent those at %d, want %d", got, third)
	}
	for _, pause := range []int64{2_000, 4_000, 8_000, 8_000} {
		r.now += pause - 1
		if len(fetch(second)) != 0 {
			t.Errorf("it is answered again before %d ms have passed", pause)
		}
		r.now++
		if got := fetch(second); len(got) != 2 || got[0] != second {
			t.Errorf("whoever asks again after %d ms is sent those at %d, want two from %d on", pause, got, second)
		}
	}
	r.goesOn()
}

// TestContentsWaitForARemovalThatIsOnItsWay holds a removal that does not settle:
// what is written meanwhile waits for it, but not for ever.
func TestContentsWaitForARemovalThatIsOnItsWay(t *testing.T) {
	r := newRoom(t, 3)
	c, by, gone := r.guests[1].chat, r.guests[0], r.guests[2]
	removal := r.forges(by, demes.KindCommit, demes.Hash{}, func(demes.Hash) []byte {
		return wire.Marshal(&wire.Commit{Epoch: c.facts.State().Epoch, Changes: []*wire.Change{ledgertest.Remove(gone.Author)}})
	})
	c.At(r.clock())
	if c.outbox.WaitsForRemoval() {
		t.Error("contents wait for nothing")
	}
	if got := c.facts.Pending().Accept(c.facts.State(), removal); got != ledger.Accepted {
		t.Fatalf("the removal is not held: %d", got)
	}
	since := r.now
	for _, waited := range []int64{0, outbox.RemovalTimeout - 1, outbox.RemovalTimeout} {
		r.now = since + waited
		if got, want := c.At(r.clock()).outbox.WaitsForRemoval(), waited < outbox.RemovalTimeout; got != want {
			t.Errorf("after %d ms contents wait: %v, want %v", waited, got, want)
		}
	}
}
