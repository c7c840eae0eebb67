package bip39

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// The standard's vectors are checked through package identity.

// Another list would turn everybody's words into another account.
func TestWordListIsThatOfTheStandard(t *testing.T) {
	const want = "2f5eed53a4727b4bf8880d8f3f199efc90e58503646d9ff8eff3a2ed3b24dbda"
	if got := fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(English, "\n")+"\n"))); got != want {
		t.Errorf("english.txt has the SHA-256 %s, want %s", got, want)
	}
}

func TestMnemonicsAreReadBack(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	for range 1000 {
		var entropy [EntropySize]byte
		_, _ = random.Read(entropy[:]) // never fails
		if back, ok := Decode(Encode(entropy)); !ok || back != entropy {
			t.Fatalf("%x is read back as %x, %v", entropy, back, ok)
		}
	}
}

func TestWhatIsNoMnemonicIsRefused(t *testing.T) {
	good := Encode([EntropySize]byte{})
	for name, words := range map[string][]string{
		"no words":        nil,
		"23 words":        good[1:],
		"25 words":        slices.Concat(good, good[:1]),
		"an unknown word": slices.Concat([]string{"aardvark"}, good[1:]),
		"a bad checksum":  slices.Concat(good[:23], good[:1]),
	} {
		if entropy, ok := Decode(words); ok {
			t.Errorf("%s: read as %x", name, entropy)
		}
	}
}
