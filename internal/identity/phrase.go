package identity

import (
	"fmt"

	"github.com/demes-chat/demes/internal/identity/bip39"
)

// PhraseWords is how many words an account is written down as (BIP-39, English, 256 bits and
// a checksum of eight).
const PhraseWords = bip39.MnemonicWords

// Phrase writes a seed down as words.
func Phrase(seed []byte) ([]string, error) {
	if len(seed) != SeedSize {
		return nil, fmt.Errorf("write a seed of %d bytes as words: it has to have %d", len(seed), SeedSize)
	}
	return bip39.Encode([SeedSize]byte(seed)), nil
}
