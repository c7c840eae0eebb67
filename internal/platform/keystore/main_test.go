package keystore_test

import (
	"os"
	"testing"

	"github.com/demes-chat/demes/internal/identity"
)

func TestMain(m *testing.M) {
	identity.SealCheaply() // identity tests the real cost
	os.Exit(m.Run())
}
