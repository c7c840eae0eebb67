package identity

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity/bip39"
)

const (
	// PhraseWords is how many words an account is written down as (BIP-39, English,
	// 256 bits and a checksum of eight).
	PhraseWords = bip39.MnemonicWords
	// maxPhrase bounds what is read as a phrase: 24 words with numbers and lines.
	maxPhrase = 4096
	// enough letters of a word tell it from every other one of the list.
	enough = 4
)

// Phrase writes a seed down as words.
func Phrase(seed []byte) ([]string, error) {
	if len(seed) != SeedSize {
		return nil, fmt.Errorf("write a seed of %d bytes as words: it has to have %d", len(seed), SeedSize)
	}
	return bip39.Encode([SeedSize]byte(seed)), nil
}

// ReadPhrase reads words back. Case, line ends, numbers and punctuation between
// the words do not matter, and the first four letters of a word are enough, since
// the list was made that way. The error says which word is wrong.
func ReadPhrase(text string) (seed []byte, err error) {
	if len(text) > maxPhrase {
		return nil, badPhrase("This is more than 24 words", "Enter only the 24 words of your account.")
	}
	words := splitPhrase(text)
	for i, word := range words {
		known, ok := findWord(word)
		if !ok {
			return nil, badPhrase(fmt.Sprintf("Word %d, %q, is not one of the words that DeMes uses", i+1, shorten(word)),
				"Check your notes. Each of the 24 is a plain English word.")
		}
		words[i] = known
	}
	if len(words) != PhraseWords {
		return nil, badPhrase(fmt.Sprintf("These are %d words instead of %d", len(words), PhraseWords), "Check whether one is missing or appears twice.")
	}
	entropy, ok := bip39.Decode(words)
	if !ok {
		return nil, badPhrase("These 24 words do not belong to an account", "One of them is wrong, or their order is. Compare them with your notes, one by one.")
	}
	return entropy[:], nil
}

func badPhrase(title, detail string) error { return demes.Problem(demes.CodeBadInput, title, detail) }

// splitPhrase finds the words: whatever is no letter divides them, except marks
// that nobody sees, which copying from a page may bring along.
func splitPhrase(text string) []string {
	text = strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Cf, r):
			return -1
		case unicode.IsLetter(r) || unicode.IsMark(r):
			return unicode.ToLower(r)
		}
		return ' '
	}, text)
	return strings.Fields(text)
}

// findWord finds a word of the list by itself or by its first four letters.
func findWord(typed string) (word string, ok bool) {
	if slices.Contains(bip39.English, typed) {
		return typed, true
	}
	if len(typed) != enough {
		return "", false
	}
	for _, candidate := range bip39.English {
		if strings.HasPrefix(candidate, typed) {
			return candidate, true
		}
	}
	return "", false
}

// shorten keeps an error on one line.
func shorten(word string) string {
	const most = 24
	if runes := []rune(word); len(runes) > most {
		return string(runes[:most]) + "…"
	}
	return word
}
