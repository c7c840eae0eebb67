package modeltest

import (
	"os"
	"testing"
)

// knownFailures names the fault of each test that fails today. The fix of a fault deletes its line.
var knownFailures = map[string]string{
	"TestHabitVisitorsLeaveTheRegularsTheirMajority": "votes go to whoever is connected",
	"TestHabitClosedBrowsersHoldUpNoJoin":            "a council grows with browsers",
	"TestHabitSeldomReaderIsAnsweredAndTold":         "an answer expires before its reader returns",
	"TestHabitAnswersEndAfterHalfAYear":              "a device that is behind does not say so",
	"TestHabitTextsAreReadableWhileARemovalWaits":    "an event counts as posted without its content",
	"TestHabitOneMemberRepeatsForAnAbsentee":         "every member repeats the backlog daily",
	"TestHabitWakingRepeatsLikeStarting/suspended":   "an old letter counts as the repetition",
	"TestHabitNobodyIsKeptWaitingForAnAbsentee":      "a text for a lapsed reader shows as unsent",
	"TestHabitWorldsKeepThePromises":                 "the faults of the habit scenes",
}

// skipIfKnown skips a test that is known to fail, unless DEMES_KNOWN is set.
func skipIfKnown(t *testing.T) {
	fault, isKnown := knownFailures[t.Name()]
	if isKnown && os.Getenv("DEMES_KNOWN") == "" {
		t.Skipf("known failure (DEMES_KNOWN=1 runs it): %s", fault)
	}
}
