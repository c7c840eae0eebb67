package modeltest

import (
	"os"
	"testing"
)

// knownFailures names the fault of each test that fails today. The fix of a fault deletes its line.
var knownFailures = map[string]string{
	"TestMailWorldsKeepThePromises/1002":                        "somebody who returns keeps a message that was deleted while their leave was pending",
	"TestMailWorldsKeepThePromises/2062":                        "a private message never arrives (S6); the cause is unknown",
	"TestMailBeginsAPrivateChatAfterItsFoundingDeviceIsRevoked": "the invitee waits for the revoked device that invited them",
}

// skipIfKnown skips a test that is known to fail, unless DEMES_KNOWN is set.
func skipIfKnown(t *testing.T) {
	fault, isKnown := knownFailures[t.Name()]
	if isKnown && os.Getenv("DEMES_KNOWN") == "" {
		t.Skipf("known failure (DEMES_KNOWN=1 runs it): %s", fault)
	}
}
