// Package longtest keeps slow tests out of go test ./..., which has three minutes.
package longtest

import (
	"os"
	"testing"
)

// Only skips a test unless DEMES_LONG is set.
func Only(t testing.TB) {
	t.Helper()
	if os.Getenv("DEMES_LONG") == "" {
		t.Skip("takes a while: run it with DEMES_LONG=1")
	}
}
