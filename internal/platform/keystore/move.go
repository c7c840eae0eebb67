package keystore

import (
	"bytes"
	"errors"
	"io/fs"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/datadir"
)

// Key is the key of an open profile. It stays the same for ever; what moves is where
// it is kept. It is safe for concurrent use.
type Key struct {
	moving sync.Mutex
	dir    string
	secret []byte
}

// NewKey returns the key that a KeySource has handed out for the profile in dir.
func NewKey(dir string, secret []byte) *Key { return &Key{dir: dir, secret: secret} }

// WriteFile stores the key in a key file, for a folder that has none yet.
func (k *Key) WriteFile() error { return writeKeyFile(k.dir, k.secret) }

// KeyStorage is where the key is kept.
func (k *Key) KeyStorage() (KeyStorage, error) { return StorageOfKey(k.dir) }

// CheckPassphrase checks the passphrase of the profile; it takes a moment on
// purpose. Without one it is demes.CodeNoPassphrase.
func (k *Key) CheckPassphrase(text string) error {
	sealed, err := readPassphraseFile(k.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return noPassphrase()
	}
	if err != nil {
		return datadir.Problem("read the sealed key", err)
	}
	key, err := openKeyFile(k.dir, text, sealed)
	if err == nil && !bytes.Equal(key, k.secret) {
		err = datadir.Damaged("the file "+passphraseFile+" holds another profile's key", nil)
	}
	return err
}

// SetPassphrase sets or changes the passphrase of the profile. The ring is where
// the key may be now. An error of the code demes.CodeNoKeychain means that the
// passphrase is set and the old place could not be cleared.
func (k *Key) SetPassphrase(text string, ring Ring) error {
	k.moving.Lock()
	defer k.moving.Unlock()
	p := Passphrase{Text: text, Ring: ring}
	if err := p.store(k.dir, k.secret); err != nil {
		return datadir.Problem("set the passphrase", err)
	}
	if err := p.removeCopies(k.dir, k.secret); err != nil {
		left := demes.Problem(demes.CodeNoKeychain, "The passphrase is set, but the old copy of the key could not be removed",
			"DeMes tries again the next time you unlock it. Log in to your desktop first, so that the keychain is open.")
		left.Cause = err
		return left
	}
	return nil
}

// RemovePassphrase moves the key to where a new profile would have it. The
// fallback is told why that is not the ring, as in Remembered.
func (k *Key) RemovePassphrase(ring Ring, fallback func(error)) error {
	k.moving.Lock()
	defer k.moving.Unlock()
	if storage, err := k.KeyStorage(); err != nil || storage != KeyPassphrase {
		return errors.Join(err, noPassphraseUnless(err))
	}
	err := Keychain{ring}.storeNameFirst(k.dir, k.secret)
	if err != nil {
		if ring != nil && fallback != nil {
			fallback(err)
		}
		err = writeKeyFile(k.dir, k.secret)
	}
	if err == nil {
		err = datadir.Erase(k.dir, passphraseFile)
	}
	return datadir.Problem("remove the passphrase", err)
}

func noPassphraseUnless(err error) error {
	if err != nil {
		return nil
	}
	return noPassphrase()
}

// MoveToKeychain moves the key from the key file to the keychain.
func (k *Key) MoveToKeychain(ring Ring) error {
	k.moving.Lock()
	defer k.moving.Unlock()
	storage, err := k.KeyStorage()
	if err != nil || storage == KeyKeychain {
		return err
	}
	if storage == KeyPassphrase {
		return demes.Problem(demes.CodeNotAllowed, "The key of this profile is protected by a passphrase", "To use the keychain instead, first remove the passphrase: demes node passphrase remove")
	}
	if err := (Keychain{ring}).store(k.dir, k.secret); err != nil {
		none := demes.Problem(demes.CodeNoKeychain, "No keychain is available on this system", "The key stays in the key file. You can protect it with a passphrase: demes node passphrase set")
		none.Cause = err
		return none
	}
	return datadir.Problem("move the key", removeKeyFile(k.dir, k.secret))
}
