package mls

import (
	"slices"
	"testing"
)

func TestPublicKeysAreJudgedAsTheKEMJudgesThem(t *testing.T) {
	s := XWing.algorithms()
	private, err := s.newKey()
	if err != nil {
		t.Fatal(err)
	}
	good := private.PublicKey().Bytes()
	keys := [][]byte{good, nil, good[1:], slices.Concat(good, []byte{0}), make([]byte, len(good))}
	// Put a number around the modulus into each half of three bytes, at the edges of every part of the key.
	for _, at := range []int{0, 381, 384, 1149, 1152, 1181, 1184, 1213} {
		for _, n := range []int{mlkemModulus - 1, mlkemModulus, 0xFFF} {
			for _, pair := range []int{n, n << 12} {
				key := slices.Clone(good)
				copy(key[at:], []byte{byte(pair), byte(pair >> 8), byte(pair >> 16)})
				keys = append(keys, key)
			}
		}
	}
	for i, key := range keys {
		if _, err := s.kem.NewPublicKey(key); s.isPublicKey(key) != (err == nil) {
			t.Errorf("key %d is accepted: %v, but the KEM says %v", i, s.isPublicKey(key), err)
		}
	}
}
