// Package longtest keeps slow tests out of go test ./..., which a newcomer waits for.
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

// OrRace skips a test unless DEMES_LONG is set or the race detector is on. It is for tests of concurrent code that
// take up to a few seconds.
func OrRace(t testing.TB) {
	t.Helper()
	if !raceDetector {
		Only(t)
	}
}
