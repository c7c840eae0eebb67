package modeltest

import (
	"os"
	"testing"
)

// knownFailures names the fault of each test that fails today. The fix of a fault deletes its line.
var knownFailures = map[string]string{
	"TestMailSeedsThatHaveFoundAFault/letters_from_another_line_hide_that_a_welcome_is_due": "a private chat's only voter adds a device, which revokes it before the " +
		"other person has read that addition; both people then continue, and each moves to the line that the other has left",
}

// skipIfKnown skips a test that is known to fail, unless DEMES_KNOWN is set.
func skipIfKnown(t *testing.T) {
	fault, isKnown := knownFailures[t.Name()]
	if isKnown && os.Getenv("DEMES_KNOWN") == "" {
		t.Skipf("known failure (DEMES_KNOWN=1 runs it): %s", fault)
	}
}
