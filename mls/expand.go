package mls

import (
	"bytes"
	"crypto/sha256"
)

// maxShortInfo is the longest info of expandShort. That of a message's keys has 49 bytes at most.
const maxShortInfo = 63

// expandShort is HKDF-Expand with SHA-256 (RFC 5869 §2.3) for a secret of 32 bytes and at most as
// many of output: HMAC(secret, info ‖ 1). Each message needs five of them. crypto/hkdf would allocate
// for each, and leave copies of the secret on the heap.
func expandShort(secret, info []byte, length int) []byte {
	var buffer [sha256.BlockSize + maxShortInfo + 1]byte
	padded := func(pad byte) []byte { // RFC 2104 §2
		block := buffer[:sha256.BlockSize]
		clear(block[copy(block, secret):])
		for i := range block {
			block[i] ^= pad
		}
		return block
	}
	inner := sha256.Sum256(append(append(padded(0x36), info...), 1))
	outer := sha256.Sum256(append(padded(0x5c), inner[:]...))
	clear(buffer[:])
	return bytes.Clone(outer[:length])
}
