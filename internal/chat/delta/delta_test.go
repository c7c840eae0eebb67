package delta

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

func device(i int) demes.DeviceID { return demes.DeviceID{byte(i), byte(i >> 8), 1} }

// everybody returns a status in which some devices are online, and hold a position.
func everybody(n int, held uint64) *wire.Status {
	s := &wire.Status{Term: 1}
	for i := range n {
		d := device(i)
		s.Online, s.Held = append(s.Online, d[:]), append(s.Held, &wire.Held{Device: d[:], Held: held})
	}
	return s
}

func random(r *rand.Rand, term uint64) *wire.Status {
	s := &wire.Status{Term: term}
	for i := range 12 {
		d := device(i)
		if r.IntN(2) == 0 {
			s.Online = append(s.Online, d[:])
			if r.IntN(3) == 0 {
				s.Asleep = append(s.Asleep, d[:])
			}
		}
		if r.IntN(4) != 0 {
			s.Held = append(s.Held, &wire.Held{Device: d[:], Held: r.Uint64N(3), Read: r.Uint64N(2), Unseen: r.Uint64N(2)})
		}
	}
	return s
}

func TestAMemberKnowsTheWholeStatusDespiteLossAndReplay(t *testing.T) {
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 1))
		var host Encoder
		var link Recipient
		var member Decoder
		var sent []*wire.Status
		term, applied := uint64(1), 0
		for range 100 {
			if r.IntN(20) == 0 {
				term++
			}
			if !member.Has(0, term) {
				link.Restart()
			}
			whole := random(r, term)
			host.Next(0, whole)
			if r.IntN(5) == 0 { // it sleeps
				continue
			}
			s := host.For(&link)
			if s == nil || r.IntN(5) == 0 { // it is lost
				continue
			}
			got, err := member.Apply(0, s)
			if err != nil {
				continue
			}
			applied++
			if !slices.Equal(tableOf(got), tableOf(whole)) {
				t.Fatalf("seed %d: got %v, want %v", seed, got, whole)
			}
			sent = append(sent, s)
			if _, err := member.Apply(0, sent[r.IntN(len(sent))]); !errors.Is(err, ErrOld) {
				t.Fatalf("seed %d: an old status again: %v", seed, err)
			}
		}
		if applied < 30 {
			t.Errorf("seed %d: only %d of 100 were applied", seed, applied)
		}
	}
}

func TestWhatChangesForEverybodyTakesAFewBytes(t *testing.T) {
	var host Encoder
	var link Recipient
	host.Next(0, everybody(MaxRows, 7))
	if host.For(&link) != nil {
		t.Error("a member that has not asked is sent a status")
	}
	link.Restart()
	host.For(&link)
	host.Next(0, everybody(MaxRows, 7))
	if s := host.For(&link); s != nil {
		t.Errorf("nothing has changed, and it is sent %v", s)
	}
	host.Next(0, everybody(MaxRows, 8))
	if size := len(wire.Marshal(host.For(&link))); size == 0 || size > 24 {
		t.Errorf("%d bytes, want at most 24", size)
	}
}

func TestADeltaAtTheEdgeOfItsLimits(t *testing.T) {
	all := func(rows int) *wire.StatusDelta { return diff(nil, tableOf(everybody(rows, 1))) }
	with := func(cells ...*wire.Cells) *wire.StatusDelta {
		d := all(2)
		d.Cells = append(d.Cells, cells...)
		return d
	}
	for name, c := range map[string]struct {
		delta *wire.StatusDelta
		want  error
	}{
		"as many rows as may be":       {all(MaxRows), nil},
		"one more":                     {all(MaxRows + 1), ErrBaseMismatch},
		"a row behind the last":        {with(&wire.Cells{Runs: []uint32{2, 1}}), ErrBaseMismatch},
		"runs that overflow":           {with(&wire.Cells{Runs: []uint32{math.MaxUint32, 2}}), ErrBaseMismatch},
		"the same cells over and over": {with(slices.Repeat([]*wire.Cells{{Runs: []uint32{0, 2}}}, len(row{}.cells)-1)...), ErrBaseMismatch},
		"columns of a newer release":   {with(&wire.Cells{Column: 9, Runs: []uint32{0, 2}}, &wire.Cells{Column: -1, Runs: []uint32{0, 2}}), nil},
	} {
		c.delta.Number = 1
		if _, err := new(Decoder).Apply(0, &wire.Status{Term: 1, Delta: c.delta}); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}

func TestADeltaKeepsTheExceptionsOfWhatIsLacking(t *testing.T) {
	s := everybody(1, 30)
	s.Held[0].Lacks = &wire.Positions{From: 1, To: 20}
	for i := range uint64(wire.MaxLacksExceptions) {
		s.Held[0].Lacks.Except = append(s.Held[0].Lacks.Except, &wire.Positions{From: 2*i + 2, To: 2*i + 2})
	}
	patched, _ := patch(nil, diff(nil, tableOf(s)))
	if got := patched.status().GetHeld()[0]; got.String() != s.Held[0].String() {
		t.Errorf("got %v, want %v", got, s.Held[0])
	}
}
