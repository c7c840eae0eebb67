package store_test

import (
	"errors"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/storekey"
)

func TestHeldProfileIsInUse(t *testing.T) {
	dir, key := t.TempDir(), store.WithKey(keystore.Passphrase{Text: "correct horse battery"})
	s := openStore(t, dir, key)
	if err := errors.Join(s.SetValue(storekey.StoredProfile("test-value"), []byte("here")), s.Close()); err != nil {
		t.Fatal(err)
	}
	hold, err := store.HoldProfile(dir)
	if err != nil {
		t.Fatal(err)
	}
	wantProblem(t, failToOpen(t, dir, key), demes.CodeProfileInUse, "already running")
	if _, err := store.HoldProfile(dir); !errors.Is(err, &demes.Error{Code: demes.CodeProfileInUse}) {
		t.Errorf("held twice: %v", err)
	}
	if err := hold.Release(); err != nil {
		t.Fatal(err)
	}
	if value, err := openStore(t, dir, key).Value(storekey.StoredProfile("test-value")); err != nil || string(value) != "here" {
		t.Errorf("the released profile holds %q, %v", value, err)
	}
}
