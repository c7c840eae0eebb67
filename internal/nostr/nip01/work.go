package nip01

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"math/bits"
	"strconv"
)

const (
	// firstNonce is the least number of 13 digits. Counting up from it does not change the length of the event.
	firstNonce = 1_000_000_000_000
	// hashesPerPoll is how many ids Mine tries between two polls: a few milliseconds of work for a large event.
	hashesPerPoll = 64
)

// Difficulty returns the number of leading zero bits of the event's id (NIP-13).
func (e *Event) Difficulty() int {
	id, _ := hex.DecodeString(e.ID) // an invalid id ends early
	return leadingZeros(id)
}

func leadingZeros(id []byte) (n int) {
	for _, b := range id {
		n += bits.LeadingZeros8(b)
		if b != 0 {
			break
		}
	}
	return n
}

// Mine adds a nonce tag to e with which its id has the given difficulty (NIP-13), and signs e again. It hashes the
// whole event 2^difficulty times on average. It polls canceled, and returns false with e unchanged once that is
// true.
func (k Key) Mine(e *Event, difficulty int, canceled func() bool) bool {
	tag := []string{"nonce", strconv.FormatInt(firstNonce, 10), strconv.Itoa(difficulty)}
	mined := *e
	mined.Author, mined.Tags = k.Author, append([][]string{tag}, e.Tags...)
	data := mined.serialize()
	const prefix = `[["nonce","`
	digits := data[bytes.Index(data, []byte(prefix))+len(prefix):][:0]
	for nonce := int64(firstNonce); nonce%hashesPerPoll != 0 || !canceled(); nonce++ {
		digits = strconv.AppendInt(digits[:0], nonce, 10) // overwrites the nonce in data
		if id := sha256.Sum256(data); leadingZeros(id[:]) >= difficulty {
			tag[1] = string(digits)
			k.Sign(&mined)
			*e = mined
			return true
		}
	}
	return false
}
