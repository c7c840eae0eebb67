package profile

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/storekey"
)

func TestTheDocumentHasEveryValueOfTheAccount(t *testing.T) {
	inOtherFields := []storekey.Profile{valueAccount, valueName, valueReturns}
	copied := (&Document{}).values()
	for _, key := range storekey.AllOf(storekey.OfAccount) {
		if copied[key] == nil && !slices.Contains(inOtherFields, key) {
			t.Errorf("the document lacks %q", key)
		}
	}
	for key := range copied {
		if key.Owner() != storekey.OfAccount {
			t.Errorf("the document has %q, which is not the account's", key)
		}
	}
}
