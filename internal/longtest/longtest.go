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
// take up to a few seconds. A long run with DEMES_RACED set leaves them to the run with the race detector.
func OrRace(t testing.TB) {
	t.Helper()
	if !raceDetector && os.Getenv("DEMES_RACED") != "" {
		t.Skip("the run with the race detector has it")
	}
	AndRace(t)
}

// AndRace is OrRace for a test that does more with DEMES_LONG, and so belongs in both runs.
func AndRace(t testing.TB) {
	t.Helper()
	if !raceDetector {
		Only(t)
	}
}
