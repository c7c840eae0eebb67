package daemon

import (
	"path/filepath"
	"testing"

	"github.com/demes-chat/demes/internal/platform/keystore"
)

// memoryRing is a keychain in memory.
type memoryRing map[string]string

func (r memoryRing) Set(_, name, secret string) error { r[name] = secret; return nil }

func (r memoryRing) Get(_, name string) (string, error) {
	if secret, ok := r[name]; ok {
		return secret, nil
	}
	return "", keystore.ErrNotInKeychain
}

func (r memoryRing) Delete(_, name string) error {
	if _, ok := r[name]; !ok {
		return keystore.ErrNotInKeychain
	}
	delete(r, name)
	return nil
}

func TestNewProfileUsesTheKeychain(t *testing.T) {
	ring := memoryRing{}
	p, ctx := newKept(t, filepath.Join(t.TempDir(), "profile")), t.Context()
	p.keychain = ring
	if err := p.begin(""); err != nil {
		t.Fatal(err)
	}
	p.want(false, false, keystore.KeyKeychain)
	if err := p.SetPassphrase(ctx, "", right); err != nil {
		t.Fatal(err)
	}
	p.want(false, true, keystore.KeyPassphrase)
	if len(ring) != 0 {
		t.Error("the keychain still holds the key of a profile with a passphrase")
	}
	if err := p.SetPassphrase(ctx, right, ""); err != nil {
		t.Fatal(err)
	}
	p.want(false, false, keystore.KeyKeychain)
}
