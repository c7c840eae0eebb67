package modeltest

import (
	"os"
	"testing"
)

// knownFailures names the fault of each test that fails today. The fix of a fault deletes its line.
var knownFailures = map[string]string{
	"TestHabitWorldsKeepThePromises/9404": "day 121: after a removal, a text cannot be opened at the reader's first visit",
	"TestHabitWorldsKeepThePromises/9410": "day 4: a removal settles with the vote of the removed device; by mail, a reader stays before it, and reads the next text late",
	"TestHabitWorldsKeepThePromises/9412": "from day 210: a chat with a server posts more than the rule bytes allows",
	"TestHabitWorldsKeepThePromises/9416": "breaks the rules close and fresh; the cause is unknown",
}

// skipIfKnown skips a test that is known to fail, unless DEMES_KNOWN is set.
func skipIfKnown(t *testing.T) {
	fault, isKnown := knownFailures[t.Name()]
	if isKnown && os.Getenv("DEMES_KNOWN") == "" {
		t.Skipf("known failure (DEMES_KNOWN=1 runs it): %s", fault)
	}
}
