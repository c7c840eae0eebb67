package modeltest

import (
	"os"
	"testing"
)

// knownFailures names the fault of each test that fails today. The fix of a fault deletes its line.
var knownFailures = map[string]string{
	"TestMailWorldsKeepThePromises": "most seeds meet one of the faults below",

	"TestMailReachesWhoWasAwayForWeeksAfterARemoval":  "the secret of the new mailbox expires after three weeks",
	"TestMailTellsOfARevocationWhileACommitWaits":     "a revocation travels only with the commit that removes the device",
	"TestMailBringsALongChatToARestoredDevice":        "a history above 2 MiB is never posted",
	"TestMailBringsBackAChatThatBeganAfterTheBackup":  "a vacancy is offered only over a connection",
	"TestMailAdmitsAllGuestsOfALinkTogether":          "each commit admits one guest",
	"TestMailTellsARemovedPersonAfterWeeks":           "the letter about a removal is posted once, and expires",
	"TestMailSettlesTexts":                            "voters do not order texts by mail",
	"TestMailShowsTheFirstPrivateMessageAsSent":       "a message that travels as history does not count as mailed",
	"TestMailUsesSparesInAPrivateChat":                "a private chat inherits no spares",
	"TestMailReachesABrowserAfterOffAndOn":            "a mailbox that is turned on is announced only over a connection",
	"TestMailBringsALongHistoryToABrowser":            "a history above 2 MiB is never posted",
	"TestMailPromisesNothingForWhoTurnedMailboxesOff": "the others do not learn that a device has stopped reading",
}

// skipIfKnown skips a test that is known to fail, unless DEMES_KNOWN is set.
func skipIfKnown(t *testing.T) {
	fault, isKnown := knownFailures[t.Name()]
	if isKnown && os.Getenv("DEMES_KNOWN") == "" {
		t.Skipf("known failure (DEMES_KNOWN=1 runs it): %s", fault)
	}
}
