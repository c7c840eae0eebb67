// Package bip39 writes 32 bytes as 24 English words and reads them back, as BIP 39 does with
// entropy of 256 bits. It leaves out the standard's other lengths and its key stretching.
//
// english.txt is the standard's word list, unchanged: bip-0039/english.txt of
// github.com/bitcoin/bips. BIP 39 is by Marek Palatinus, Pavol Rusnak, Aaron Voisine and
// Sean Bowe, under the MIT License.
package bip39

import (
	"crypto/sha256"
	_ "embed"
	"slices"
	"strings"
)

const (
	// EntropySize is how many bytes a mnemonic holds. One byte of checksum follows them.
	EntropySize = 32
	// MnemonicWords is how many words a mnemonic has.
	MnemonicWords = 24

	wordBits = 11
)

//go:embed english.txt
var englishFile string

// English is the word list, sorted. It must not be changed.
var English = strings.Fields(englishFile)

// Encode returns the mnemonic of entropy.
func Encode(entropy [EntropySize]byte) []string {
	bits := append(entropy[:], checksum(entropy))
	words := make([]string, MnemonicWords)
	for i := range words {
		index := 0
		for at := i * wordBits; at < (i+1)*wordBits; at++ {
			index = index<<1 | int(bits[at/8]>>(7-at%8)&1)
		}
		words[i] = English[index]
	}
	return words
}

// Decode returns the entropy of a mnemonic. ok is false unless these are 24 words of the
// list with the right checksum.
func Decode(words []string) (entropy [EntropySize]byte, ok bool) {
	if len(words) != MnemonicWords {
		return entropy, false
	}
	var bits [EntropySize + 1]byte
	for i, word := range words {
		index, known := slices.BinarySearch(English, word)
		if !known {
			return entropy, false
		}
		for bit := range wordBits {
			at := i*wordBits + bit
			bits[at/8] |= byte(index>>(wordBits-1-bit)&1) << (7 - at%8)
		}
	}
	read := [EntropySize]byte(bits[:EntropySize])
	if bits[EntropySize] != checksum(read) {
		return entropy, false
	}
	return read, true
}

func checksum(entropy [EntropySize]byte) byte { return sha256.Sum256(entropy[:])[0] }
