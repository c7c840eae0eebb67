package keystore

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/datadir"
)

// A profile remembers where its key is by the files that are there:
//
//	key.locked      the key, sealed under a passphrase
//	key.keychain    the name under which the system's keychain holds it
//	key             the key itself
//
// While it moves, the new place is written before the old one is removed, and so
// two can be there after a crash. Both are valid then; the first of this list is
// the one that is used, and using it removes the other. The old file is overwritten
// with zeros before it is removed; such a file yields to any other.
const (
	passphraseFile = "key.locked"
	keychainFile   = "key.keychain"
	keyFile        = "key"
)

// KeyStorage says where the key of a profile is.
type KeyStorage string

// The places of a key. A profile without any has no key yet.
const (
	NoKey         KeyStorage = ""
	KeyPassphrase KeyStorage = "passphrase"
	KeyKeychain   KeyStorage = "keychain"
	KeyInFile     KeyStorage = "key-file"
)

// StorageOfKey looks where the key of the profile in dir is; NoKey when there is no
// such profile.
func StorageOfKey(dir string) (KeyStorage, error) {
	erased := NoKey // if there is no other, opening it reports the damage
	for _, storage := range []struct {
		file string
		is   KeyStorage
	}{{passphraseFile, KeyPassphrase}, {keychainFile, KeyKeychain}, {keyFile, KeyInFile}} {
		_, err := os.Stat(filepath.Join(dir, storage.file))
		if err == nil && datadir.IsHalfErased(dir, storage.file) {
			erased = cmp.Or(erased, storage.is)
			continue
		}
		if err == nil {
			return storage.is, nil
		}
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) { // whoever opens the profile says what is wrong with a folder that is a file
			return NoKey, datadir.Unusable(dir, datadir.Problem("look for the profile's key", err))
		}
	}
	return erased, nil
}

// eraseLeftovers erases what an interrupted move has left: files that were overwritten and not
// removed, and files that were written and not renamed. Call it only with the key in hand.
func eraseLeftovers(dir string) (err error) {
	for _, name := range []string{passphraseFile, keychainFile, keyFile} {
		if datadir.IsHalfErased(dir, name) {
			err = errors.Join(err, datadir.Erase(dir, name))
		}
		err = errors.Join(err, datadir.Erase(dir, name+datadir.NewSuffix))
	}
	return wrap("erase an old copy of the key", err)
}

// Remembered takes the key from where the profile has it. That of a new profile
// goes to the keychain where one works, else to the key file.
type Remembered struct {
	Ring Ring // the system's keychain; nil: it is not used
	// Fallback is told why the key of a new profile is in the key file although
	// there is a Ring. It may be nil.
	Fallback func(reason error)
}

// Key implements KeySource. A profile with a passphrase is demes.CodeLocked.
func (r Remembered) Key(dir string, create bool) ([]byte, error) {
	key, err := r.find(dir, create)
	if err == nil {
		_ = eraseLeftovers(dir) // what stays is erased next time; the chats open now
	}
	return key, err
}

func (r Remembered) find(dir string, create bool) ([]byte, error) {
	storage, err := StorageOfKey(dir)
	if err != nil {
		return nil, err
	}
	switch storage {
	case KeyPassphrase:
		return nil, demes.Problem(demes.CodeLocked, "The profile is locked", "Unlock it with its passphrase: demes node unlock")
	case KeyKeychain:
		return r.fromKeychain(dir)
	case KeyInFile:
		return KeyFile{}.Key(dir, false)
	}
	if !create {
		return nil, ErrNoKey
	}
	if r.Ring == nil {
		return KeyFile{}.Key(dir, true)
	}
	key, err := Keychain{r.Ring}.Key(dir, true)
	if err == nil {
		return key, nil
	}
	if r.Fallback != nil {
		r.Fallback(err)
	}
	return KeyFile{}.Key(dir, true) // another key: what the keychain may hold after all opens nothing
}

// fromKeychain also ends a move from the key file that a crash cut short.
func (r Remembered) fromKeychain(dir string) ([]byte, error) {
	key, err := Keychain{r.Ring}.Key(dir, false)
	if err == nil {
		return key, removeKeyFile(dir, key)
	}
	if old, fileErr := (KeyFile{}).Key(dir, false); fileErr == nil {
		return old, nil
	}
	return nil, err
}
