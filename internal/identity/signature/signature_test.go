package signature

import (
	"crypto/ed25519"
	"crypto/sha512"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"filippo.io/edwards25519"
	"github.com/hdevalence/ed25519consensus"
)

// smallPoints returns all encodings of the eight points whose order divides 8. Six of the
// fourteen are not canonical.
func smallPoints(t testing.TB) (out [][]byte) {
	t.Helper()
	var eighth *edwards25519.Point // of order 8
	for y := byte(2); eighth == nil; y++ {
		p, err := new(edwards25519.Point).SetBytes(number(y))
		if err != nil {
			continue
		}
		p.Add(p, times(new(edwards25519.Scalar).Negate(small(1)), p)) // the group's prime order times p
		if times(small(4), p).Equal(edwards25519.NewIdentityPoint()) == 0 {
			eighth = p
		}
	}
	for i := range byte(8) {
		out = append(out, times(small(i), eighth).Bytes())
	}
	prime := slices.Repeat([]byte{0xff}, 32) // 2²⁵⁵ − 19, which stands for 0 too
	prime[0], prime[31] = 0xed, 0x7f
	one, minusOne := slices.Clone(prime), slices.Clone(prime)
	one[0]++
	minusOne[0]--
	out = append(out, prime, negative(prime), one, negative(one), negative(number(1)), negative(minusOne))
	for _, encoded := range out {
		if _, err := new(edwards25519.Point).SetBytes(encoded); err != nil {
			t.Fatalf("%x is no point: %v", encoded, err)
		}
	}
	return out
}

func times(s *edwards25519.Scalar, p *edwards25519.Point) *edwards25519.Point {
	return new(edwards25519.Point).ScalarMult(s, p)
}

// number encodes a small number as a point or scalar does.
func number(n byte) []byte { return append([]byte{n}, make([]byte, 31)...) }

func small(n byte) *edwards25519.Scalar {
	s, _ := new(edwards25519.Scalar).SetCanonicalBytes(number(n))
	return s
}

// negative sets the sign of an encoded point.
func negative(encoded []byte) []byte {
	out := slices.Clone(encoded)
	out[31] |= 0x80
	return out
}

// TestAllWaysToWriteASmallPoint has the fourteen encodings as keys and as R of signatures
// with S = 0. ZIP 215 accepts them all; most other rules refuse some.
func TestAllWaysToWriteASmallPoint(t *testing.T) {
	var all []Signed
	for _, key := range smallPoints(t) {
		for _, r := range smallPoints(t) {
			all = append(all, Signed{key, []byte("Zcash"), append(slices.Clone(r), make([]byte, 32)...)})
		}
	}
	for i, valid := range Check(all, nil) {
		if s := all[i]; !valid || !s.Valid() {
			t.Errorf("key %x, R %x: %v in a batch and %v alone, want true", s.Key, s.Signature[:32], valid, s.Valid())
		}
	}
}

// forger makes signatures that only somebody with a strange program can make.
type forger struct {
	*rand.Rand
	small [][]byte
	keys  []ed25519.PrivateKey
}

// kinds are what the forger makes.
var kinds = []string{"good", "good", "good", "other message", "other key", "changed R", "changed S", "S too large",
	"small part in R", "small part in the key", "random", "short", "short key", "key is no point"}

func (f *forger) random(n int) []byte {
	out := make([]byte, n)
	for i := range out {
		out[i] = byte(f.Uint32())
	}
	return out
}

func (f *forger) make(kind string) Signed {
	key := f.keys[f.IntN(len(f.keys))]
	s := Signed{Key: key.Public().(ed25519.PublicKey), Message: f.random(f.IntN(200))}
	s.Signature = ed25519.Sign(key, s.Message)
	switch kind {
	case "other message":
		s.Message = append(s.Message, 0)
	case "other key":
		s.Key = f.keys[f.IntN(len(f.keys))].Public().(ed25519.PublicKey)
	case "changed R":
		s.Signature[f.IntN(32)] ^= 1 << f.IntN(8)
	case "changed S":
		s.Signature[32+f.IntN(32)] ^= 1 << f.IntN(8)
	case "S too large": // the same number, with the group's order added
		order := new(edwards25519.Scalar).Negate(small(1)).Bytes()
		carry := 1
		for i := range order {
			carry += int(s.Signature[32+i]) + int(order[i])
			s.Signature[32+i], carry = byte(carry), carry>>8
		}
	case "small part in R":
		return f.craft(s.Message, f.small[0], f.small[f.IntN(len(f.small))])
	case "small part in the key":
		return f.craft(s.Message, f.small[f.IntN(len(f.small))], f.small[f.IntN(len(f.small))])
	case "random":
		s.Signature = f.random(64)
	case "short":
		s.Signature = s.Signature[:63]
	case "short key":
		s.Key = s.Key[:31]
	case "key is no point":
		s.Key = number(2)
	}
	return s
}

// craft signs with a key and an R to which small points are added. The equation holds only
// because of its factor of 8.
func (f *forger) craft(message, inKey, inR []byte) Signed {
	secret, _ := new(edwards25519.Scalar).SetUniformBytes(f.random(64))
	nonce, _ := new(edwards25519.Scalar).SetUniformBytes(f.random(64))
	point := func(s *edwards25519.Scalar, small []byte) []byte {
		p, _ := new(edwards25519.Point).SetBytes(small)
		return p.Add(p, new(edwards25519.Point).ScalarBaseMult(s)).Bytes()
	}
	key, r := point(secret, inKey), point(nonce, inR)
	hash := sha512.Sum512(slices.Concat(r, key, message))
	k, _ := new(edwards25519.Scalar).SetUniformBytes(hash[:])
	return Signed{key, message, append(r, new(edwards25519.Scalar).MultiplyAdd(k, secret, nonce).Bytes()...)}
}

// TestABatchAgreesWithSingleChecks compares batches of all kinds of signatures with single
// checks here, in another implementation of ZIP 215, and in the standard library, which may
// refuse more.
func TestABatchAgreesWithSingleChecks(t *testing.T) {
	f := &forger{Rand: rand.New(rand.NewPCG(1, 2)), small: smallPoints(t)}
	for range 5 {
		f.keys = append(f.keys, ed25519.NewKeyFromSeed(f.random(32)))
	}
	stricter := 0
	for round := range 10 {
		var all []Signed
		var made []string
		for range 1 + f.IntN(150) {
			kind := "good"
			if f.IntN(10) < round {
				kind = kinds[f.IntN(len(kinds))]
			}
			all, made = append(all, f.make(kind)), append(made, kind)
		}
		for i, valid := range Check(all, parallel) {
			s := all[i]
			want := ed25519consensus.Verify(s.Key, s.Message, s.Signature)
			if valid != want || s.Valid() != want {
				t.Fatalf("round %d, signature %d (%s): %v in a batch of %d, %v alone, want %v", round, i, made[i], valid, len(all), s.Valid(), want)
			}
			if len(s.Key) != ed25519.PublicKeySize {
				continue
			}
			switch standard := ed25519.Verify(s.Key, s.Message, s.Signature); {
			case standard && !valid:
				t.Fatalf("round %d, signature %d (%s): the standard library accepts it, and it is refused here", round, i, made[i])
			case valid && !standard:
				stricter++
			}
		}
	}
	if stricter == 0 {
		t.Error("no signature was accepted that the standard library refuses: nothing crafted was tested")
	}
}

// TestErrorsDoNotCancel has two wrong signatures whose errors are each other's opposite.
func TestErrorsDoNotCancel(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	all := make([]Signed, 2)
	for i, by := range []*edwards25519.Scalar{small(1), new(edwards25519.Scalar).Negate(small(1))} {
		s := Signed{key.Public().(ed25519.PublicKey), []byte{byte(i)}, ed25519.Sign(key, []byte{byte(i)})}
		number, _ := new(edwards25519.Scalar).SetCanonicalBytes(s.Signature[32:])
		copy(s.Signature[32:], number.Add(number, by).Bytes())
		all[i] = s
	}
	if valid := Check(all, nil); valid[0] || valid[1] {
		t.Errorf("two wrong signatures: %v, want both refused", valid)
	}
}

func TestNothingToCheck(t *testing.T) {
	if valid := Check(nil, parallel); len(valid) != 0 {
		t.Errorf("no signatures: %v", valid)
	}
}

// parallel starts a goroutine for each call.
func parallel(n int, f func(int)) {
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { f(i) })
	}
	all.Wait()
}

// BenchmarkCheck checks signatures of messages as long as those of a chat.
func BenchmarkCheck(b *testing.B) {
	signed := func(n, keys int) (all []Signed) {
		for i := range n {
			key := ed25519.NewKeyFromSeed(append([]byte{byte(i % keys)}, make([]byte, 31)...))
			message := append([]byte{byte(i), byte(i >> 8)}, make([]byte, 650)...)
			all = append(all, Signed{key.Public().(ed25519.PublicKey), message, ed25519.Sign(key, message)})
		}
		return all
	}
	run := func(name string, n int, check func()) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				check()
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*n), "µs/signature")
		})
	}
	one := signed(1, 1)[0]
	run("standard library", 1, func() { ed25519.Verify(one.Key, one.Message, one.Signature) })
	run("alone", 1, func() { one.Valid() })
	for _, n := range []int{2, 8, 64, 1024} {
		for _, keys := range []int{1, 3, 50} {
			if keys <= n {
				all := signed(n, keys)
				run(fmt.Sprintf("%d of %d keys", n, keys), n, func() { Check(all, nil) })
			}
		}
	}
}
