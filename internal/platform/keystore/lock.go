package keystore

import (
	"errors"

	"github.com/demes-chat/demes"
)

// Lock lets a backup record whether a profile has a passphrase, and a restore give it one.
type Lock struct {
	Key  *Key
	Ring Ring // where the key may be now; nil: none
}

// HasPassphrase reports whether the profile has a passphrase.
func (l Lock) HasPassphrase() (bool, error) {
	storage, err := l.Key.KeyStorage()
	return storage == KeyPassphrase, err
}

// Protect sets a passphrase, unless the profile has one.
func (l Lock) Protect(passphrase string) error {
	if has, err := l.HasPassphrase(); has || err != nil {
		return err
	}
	err := l.Key.SetPassphrase(passphrase, l.Ring)
	if errors.Is(err, &demes.Error{Code: demes.CodeNoKeychain}) { // it is set, and the next unlock removes the old copy
		return nil
	}
	return err
}
