// Package keystore keeps the key that encrypts a profile: in the system's keychain,
// sealed under a passphrase, or in a file.
//
// Its one idea: the key never changes, only its place does, and a move writes the new
// place before it clears the old one. So a profile opens after a crash at any point.
//
// A KeySource hands the key to whoever opens the profile. A Key moves it while the
// profile is open. The package does not know what the key encrypts.
package keystore

import (
	"crypto/rand"
	"errors"
	"fmt"
)

// KeySize is the size of a profile's key in bytes.
const KeySize = 32

// ErrNoKey says that a key source holds no key for a profile that has one.
var ErrNoKey = errors.New("no key for this profile")

// KeySource hands out the key of a profile: a key file, the system's keychain, a
// passphrase.
type KeySource interface {
	// Key returns the KeySize bytes of the profile in dir. With create the
	// profile has no database yet: a source that holds no key makes one and
	// returns it only once it is kept durably. Without create a missing key is
	// ErrNoKey.
	Key(dir string, create bool) ([]byte, error)
}

// randomKey makes a key.
func randomKey() []byte {
	key := make([]byte, KeySize)
	_, _ = rand.Read(key) // never fails: it ends the program instead
	return key
}

// wrap adds what was being done to an error, if there is one.
func wrap(doing string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", doing, err)
}
