package identity

import (
	"encoding/binary"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes"
)

const (
	// MinPassphrase is the least number of characters of a passphrase. It stops the
	// worst ones; argon2id makes the others expensive to guess.
	MinPassphrase = 8
	// MaxPassphrase bounds a passphrase in bytes; nobody types more.
	MaxPassphrase = 1024
)

// CheckPassphrase refuses a passphrase that nothing should be sealed under.
func CheckPassphrase(text string) error {
	switch {
	case !utf8.ValidString(text):
		return badSealed("The passphrase is not UTF-8 text", "Type it again.")
	case len(text) > MaxPassphrase:
		return badSealed("The passphrase is too long", demes.Wordsf("Use up to %d bytes.", MaxPassphrase))
	case utf8.RuneCountInString(cleanPassphrase(text)) < MinPassphrase:
		return badSealed("The passphrase is too short", demes.Wordsf("Use at least %d characters. Four or five random words are best.", MinPassphrase))
	}
	return nil
}

// cleanPassphrase drops what a file adds to a passphrase, and nobody can type into a field.
// Spaces are part of it.
func cleanPassphrase(text string) string {
	return strings.TrimRight(strings.TrimLeft(text, "\ufeff"), "\r\n")
}

// SamePassphrase reports whether two texts open the same files.
func SamePassphrase(a, b string) bool {
	return norm.NFC.String(cleanPassphrase(a)) == norm.NFC.String(cleanPassphrase(b))
}

// passphraseForms returns what a file may be sealed under if its passphrase is text, the clean
// form first. The first two releases sealed under the bytes that they were given, with U+FFFD
// for those that were not UTF-8. Each form costs a derivation when the passphrase is wrong, so
// these are only the forms in which Windows saves a file.
func passphraseForms(text string) []string {
	if len(text) > MaxPassphrase {
		return []string{text} // which derive refuses
	}
	clean := cleanPassphrase(text)
	composed := norm.NFC.String(clean)
	ansi := strings.Map(func(r rune) rune {
		if r >= utf8.RuneSelf {
			return utf8.RuneError
		}
		return r
	}, composed)
	forms := []string{clean}
	for _, form := range []string{text, "\ufeff" + clean, ansi, asUTF16("\ufeff" + composed + "\r"), asUTF16("\ufeff" + composed)} {
		if len(form) <= MaxPassphrase && !slices.Contains(forms, form) {
			forms = append(forms, form)
		}
	}
	return forms
}

// asUTF16 returns text in UTF-16LE, misread as UTF-8.
func asUTF16(text string) string {
	var raw []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		raw = binary.LittleEndian.AppendUint16(raw, unit)
	}
	return string([]rune(string(raw)))
}
