package wire

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
)

// burstOf returns n events that were signed together.
func burstOf(t *testing.T, n int) (events []*demes.Event) {
	for i := range n {
		d := draftOf(demes.KindMessage)
		d.ID.Seq += uint64(i)
		e, err := Build(d, func(demes.Hash) ([]byte, error) { return []byte("hello"), nil })
		if err != nil {
			t.Fatal(err)
		}
		events = append(events, e)
	}
	SignEvents(testKey(1), events...)
	return events
}

func TestEachEventOfABurstProvesItself(t *testing.T) {
	for n := range 2*maxBurst + 2 {
		events := burstOf(t, n)
		for i, e := range events {
			_, whole := OpenEvent(PutEvent(e))
			_, body := OpenBody(e.Body, e.Signature)
			if whole != nil || body != nil || len(e.Signature) > demes.MaxEventSignature {
				t.Errorf("event %d of %d: %v; without its payload: %v; %d bytes of signature", i, n, whole, body, len(e.Signature))
			}
		}
		errs, checked := CheckSignatures(events, nil)
		if want := (n + 7) / 8; errors.Join(errs...) != nil || checked != want {
			t.Errorf("%d events together: %v after %d checks, want %d", n, errs, checked, want)
		}
	}
}

// TestABurstIsSignedAsTheProtocolSays computes a signature without the code that makes them.
func TestABurstIsSignedAsTheProtocolSays(t *testing.T) {
	events := burstOf(t, 2)
	hash := func(parts ...[]byte) []byte { sum := sha256.Sum256(slices.Concat(parts...)); return sum[:] }
	leaves := [][]byte{hash([]byte{0}, hash(events[0].Body)), hash([]byte{0}, hash(events[1].Body))}
	path := leaves[1]
	slices.SortFunc(leaves, bytes.Compare)
	root := hash([]byte{1}, leaves[0], leaves[1])
	want := append(ed25519.Sign(testKey(1), append([]byte("DeMes 1 burst\x00"), root...)), path...)
	if !bytes.Equal(events[0].Signature, want) {
		t.Errorf("the signature is %x, want %x", events[0].Signature, want)
	}
}

// TestNoEventSlipsIntoABurst forges one event, and checks it alone and between valid ones.
func TestNoEventSlipsIntoABurst(t *testing.T) {
	for name, forge := range map[string]func(e, neighbour *demes.Event){
		"another body":         func(e, _ *demes.Event) { e.Hash[0] ^= 1 },
		"another author":       func(e, _ *demes.Event) { e.ID.Device = deviceOf(testKey(2)) },
		"a changed signature":  func(e, _ *demes.Event) { e.Signature[40] ^= 1 },
		"a changed path":       func(e, _ *demes.Event) { e.Signature[100] ^= 1 },
		"its neighbour's path": func(e, other *demes.Event) { e.Signature = other.Signature },
		"no path":              func(e, _ *demes.Event) { e.Signature = e.Signature[:64] },
		"a hash less":          func(e, _ *demes.Event) { e.Signature = e.Signature[:128] },
		"a byte less":          func(e, _ *demes.Event) { e.Signature = e.Signature[:159] },
		"no signature":         func(e, _ *demes.Event) { e.Signature = nil },
		"a path that is too long": func(e, _ *demes.Event) {
			e.Signature = nil
			root := appendPaths(append(burstOf(t, 2*maxBurst-1), e))
			e.Signature = append(Sign(testKey(1), LabelBurst, root[:]), e.Signature...)
		},
	} {
		events := burstOf(t, maxBurst)
		forge(events[3], events[2])
		errs, _ := CheckSignatures(events, nil)
		for i, e := range events {
			if alone := CheckSignature(e); errors.Is(alone, ErrSignature) != (i == 3) || errors.Is(errs[i], ErrSignature) != (i == 3) {
				t.Errorf("event 3 has %s. Event %d alone: %v; with the others: %v", name, i, alone, errs[i])
			}
		}
	}
}
