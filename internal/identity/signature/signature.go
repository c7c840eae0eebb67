// Package signature checks Ed25519 signatures, one alone or many together.
//
// All members must agree on which signatures are valid, also on those that somebody has
// crafted to divide them. So the rules are those of ZIP 215: they say exactly which bytes are
// a signature, and many signatures that are checked together get the same answers as each
// alone (docs/design.md#valid-signatures).
package signature

import (
	"crypto/sha3"
	"crypto/sha512"

	"github.com/oasisprotocol/curve25519-voi/curve"
	"github.com/oasisprotocol/curve25519-voi/curve/scalar"
)

// batch is how many signatures are checked together. More would save nothing.
const batch = 128

// Signed is a message with its signature, and the public key that should have made it.
type Signed struct{ Key, Message, Signature []byte }

// Valid checks one signature.
func (s Signed) Valid() bool {
	e, ok := s.equation()
	return ok && e.holds()
}

// Check checks many signatures, at a fraction of the cost if they have few keys. It returns
// for each whether it is valid. parallel calls f(0) to f(n-1), possibly at the same time, and
// returns when all are done; nil: they are called one after the other.
func Check(all []Signed, parallel func(n int, f func(int))) []bool {
	valid := make([]bool, len(all))
	inBatches(len(all), parallel, func(from, to int) { checkTogether(all[from:to], valid[from:to]) })
	return valid
}

// inBatches divides 0 to n-1 into batches of equal size, and calls do for each. parallel is as for Check.
func inBatches(n int, parallel func(n int, f func(int)), do func(from, to int)) {
	parts := (n + batch - 1) / batch
	doPart := func(i int) { do(i*n/parts, (i+1)*n/parts) }
	if parallel != nil && parts > 1 {
		parallel(parts, doPart)
		return
	}
	for i := range parts {
		doPart(i)
	}
}

// checkTogether checks a batch of signatures, and writes the results to valid.
func checkTogether(all []Signed, valid []bool) {
	equations := make([]equation, 0, len(all))
	for i, s := range all {
		if e, ok := s.equation(); ok {
			valid[i] = true
			equations = append(equations, e)
		}
	}
	var results [batch]bool
	held := results[:len(equations)]
	holdEach(equations, held)
	for i := range all {
		if valid[i] {
			valid[i], held = held[0], held[1:]
		}
	}
}

// holdEach checks a batch of equations, and writes the results to held. If something is wrong in it, each is
// checked alone: so bad ones cost little more than without a batch, however many there are.
func holdEach(all []equation, held []bool) {
	allHold := len(all) > 1 && hold(all)
	for i := range all {
		held[i] = allHold || all[i].holds()
	}
}

// equation is what a valid signature fulfils: 8(R + k·A − s·B) = 0, where B is the generator.
type equation struct {
	key  []byte // A, encoded
	r    curve.EdwardsPoint
	s, k scalar.Scalar
}

// equation reads a signature. It returns false if no equation could hold for it.
func (s Signed) equation() (e equation, ok bool) {
	if len(s.Key) != 32 || len(s.Signature) != 64 || !scalar.ScMinimalVartime(s.Signature[32:]) {
		return e, false
	}
	if e.r.UnmarshalBinary(s.Signature[:32]) != nil {
		return e, false
	}
	hash := sha512.New()
	hash.Write(s.Signature[:32])
	hash.Write(s.Key)
	hash.Write(s.Message)
	_, _ = e.s.SetBytesModOrder(s.Signature[32:]) // they have the right lengths
	_, _ = e.k.SetBytesModOrderWide(hash.Sum(make([]byte, 0, sha512.Size)))
	e.key = s.Key
	return e, true
}

// holds checks one equation.
func (e *equation) holds() bool {
	var a, sum curve.EdwardsPoint
	if a.UnmarshalBinary(e.key) != nil {
		return false
	}
	return sum.TripleScalarMulBasepointVartime(&e.k, a.Neg(&a), &e.s, &e.r).IsSmallOrder()
}

// hold checks the sum of many equations, each multiplied by a number of its own. If one of
// them is wrong, so is the sum, but for a chance of 1 in 2¹²⁸. The points of equal keys are
// multiplied once.
func hold(all []equation) bool {
	n := len(all)
	points, scalars := make([]*curve.EdwardsPoint, 1, 2*n+1), make([]*scalar.Scalar, 1, 2*n+1)
	points[0], scalars[0] = curve.ED25519_BASEPOINT_POINT, scalar.New()
	keys := make(map[string]int, n) // places in points
	z := factors(all)
	var product scalar.Scalar
	for i := range all {
		e := &all[i]
		at, known := keys[string(e.key)]
		if !known {
			a := curve.NewEdwardsPoint()
			if a.UnmarshalBinary(e.key) != nil {
				return false
			}
			at = len(points)
			keys[string(e.key)] = at
			points, scalars = append(points, a), append(scalars, scalar.New())
		}
		scalars[0].Add(scalars[0], product.Mul(&z[i], &e.s))
		scalars[at].Add(scalars[at], product.Mul(&z[i], &e.k))
		points, scalars = append(points, &e.r), append(scalars, &z[i])
	}
	scalars[0].Neg(scalars[0])
	return curve.NewEdwardsPoint().MultiscalarMulVartime(scalars, points).IsSmallOrder()
}

// factors returns a number of 128 bits for each equation. They depend on all of the batch, so
// nobody can choose signatures whose errors cancel each other.
func factors(all []equation) []scalar.Scalar {
	hash := sha3.NewSHAKE128()
	number := make([]byte, 32)
	for i := range all {
		for _, part := range []*scalar.Scalar{&all[i].k, &all[i].s} { // k is the hash of R, the key and the message
			_ = part.ToBytes(number)
			_, _ = hash.Write(number)
		}
	}
	out := make([]scalar.Scalar, len(all))
	clear(number)
	for i := range out {
		_, _ = hash.Read(number[:16])
		_, _ = out[i].SetBits(number) // so small a number always is one
	}
	return out
}
