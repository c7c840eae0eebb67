package cli

import (
	"testing"

	"github.com/demes-chat/demes/internal/storekey"
)

// This package links every owner of a stored value. A changed line can leak a secret into backups, or lose stored data.
func TestStoredValuesKeepTheirDeclarations(t *testing.T) {
	golden(t, "storekeys.txt", storekey.Declarations())
}
