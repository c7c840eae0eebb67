package mls

import (
	"crypto/mlkem"
	"slices"
)

// Parameters of an ML-KEM encapsulation key (FIPS 203 §7.2): pairs of 12-bit
// coefficients in three bytes each, then a seed.
const (
	mlkemModulus  = 3329
	mlkemSeedSize = 32
)

// isPublicKey reports whether the suite's KEM accepts key.
func (s *suite) isPublicKey(key []byte) bool {
	if s.id != XWing {
		_, err := s.kem.NewPublicKey(key)
		return err == nil
	}
	// Parsing would also expand the seed into a matrix, which only encryption needs. Any
	// seed is valid, and so are any 32 bytes for X25519.
	return len(key) == s.npk && isReduced(key[:mlkem.EncapsulationKeySize768-mlkemSeedSize])
}

// isReduced is the modulus check of FIPS 203 §7.2: it reports whether all coefficients
// are below the modulus.
func isReduced(coefficients []byte) bool {
	for b := range slices.Chunk(coefficients, 3) {
		pair := uint32(b[0]) | uint32(b[1])<<8 | uint32(b[2])<<16
		if pair&0xFFF >= mlkemModulus || pair>>12 >= mlkemModulus {
			return false
		}
	}
	return true
}
