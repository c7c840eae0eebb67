package preferences

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func TestANameInThePastReachesAnotherDeviceUnlessItIsTooLong(t *testing.T) {
	longest := strings.Repeat("🦆", demes.MaxPastName)
	for name, fits := range map[string]bool{longest: true, longest + "a": false} {
		var other Preferences
		changed := other.With(demes.DeskChange{PastName: &name}, 1)
		raw, _ := json.Marshal(changed)
		received, err := read(raw)
		if (err == nil) != fits {
			t.Errorf("a name of %d bytes: %v", len(name), err)
		}
		if fits && (changed.Version() == other.Version() || other.Merged(received).PastName != name) {
			t.Error("the other device does not get the name")
		}
	}
}
