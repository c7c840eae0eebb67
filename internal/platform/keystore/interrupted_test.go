package keystore_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/demes-chat/demes/internal/platform/keystore"
)

func leave(t *testing.T, dir, file string, content []byte) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, file), content, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestAnInterruptedEraseIsFinished(t *testing.T) {
	t.Parallel() // it waits for the disk
	for file, c := range map[string]struct {
		source  keystore.KeySource
		storage keystore.KeyStorage
		stays   string
	}{
		"key.locked":   {keystore.Remembered{}, keystore.KeyInFile, "key"},
		"key.keychain": {keystore.Passphrase{Text: words}, keystore.KeyPassphrase, "key.locked"},
		"key":          {keystore.Remembered{Ring: newRing()}, keystore.KeyKeychain, "key.keychain"},
	} {
		t.Run(file, func(t *testing.T) {
			dir, s := keyed(t, c.source)
			closeStore(t, s)
			leave(t, dir, file, make([]byte, 65)) // overwritten, and not yet removed
			closeStore(t, wantOpens(t, dir, c.source))
			wantKeyFiles(t, dir, c.storage, c.stays)
		})
	}
}

// killingRing panics after it has stored a secret, as if the process were killed.
type killingRing struct{ *ring }

func (r killingRing) Set(service, name, secret string) error {
	_ = r.ring.Set(service, name, secret)
	panic("killed")
}

func TestAnInterruptedRemovalOfThePassphraseLeavesNoOpenKey(t *testing.T) {
	t.Parallel() // it waits for the disk
	r := newRing()
	dir, s := keyed(t, keystore.Passphrase{Text: words})
	func() {
		defer func() { _ = recover() }()
		t.Errorf("it was not killed: %v", s.Key().RemovePassphrase(killingRing{r}, nil))
	}()
	closeStore(t, s)
	leave(t, dir, "key.new", []byte("the key, before its rename"))
	closeStore(t, wantOpens(t, dir, keystore.Passphrase{Text: words, Ring: r}))
	wantKeyFiles(t, dir, keystore.KeyPassphrase, "key.locked")
	if len(r.held) != 0 {
		t.Error("the keychain still holds the key")
	}
}
