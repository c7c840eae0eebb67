package modeltest

import (
	"os"
	"testing"
)

// knownFailures names the fault of each test that fails today. The fix of a fault deletes its line.
var knownFailures = map[string]string{}

// skipIfKnown skips a test that is known to fail, unless DEMES_KNOWN is set.
func skipIfKnown(t *testing.T) {
	fault, isKnown := knownFailures[t.Name()]
	if isKnown && os.Getenv("DEMES_KNOWN") == "" {
		t.Skipf("known failure (DEMES_KNOWN=1 runs it): %s", fault)
	}
}
