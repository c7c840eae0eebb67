//go:build planted

package sim

import (
	"regexp"
	"strings"
	"testing"
	"testing/cryptotest"

	"github.com/demes-chat/demes/internal/planted"
)

// TestPlantedBugsAreCaught proves that the checks can fail: each bug breaks the
// promise that it is named for within a few seeds.
func TestPlantedBugsAreCaught(t *testing.T) {
	for _, bug := range []struct {
		name   string
		net    Net
		breaks string // what the failure must speak of
	}{
		{"another order on some devices", Net{Planted: planted.Only(planted.Swap)}, "S1|S4|not settled"},
		{"a disk that syncs later", Net{Lazy: true}, "S1|S2|S6|S8|S9|S10|S11|old|not settled"},
		{"frames leave before the commit is durable", Net{Hasty: true}, "S1|S2|S6|S8|S9|S10|S11|old|does not open|not settled"},
		{"promises leave before a sync", Net{Planted: planted.Only(planted.Rash)}, "S1|S2|S8|S11|old|not settled"},
		{"no look at what is consumed already", Net{Planted: planted.Only(planted.Twice)}, "S3|no store would take"},
		{"the tail dropped at a restart", Net{Planted: planted.Only(planted.Forget)}, "S11|not settled|old"},
		{"a restart at an old state", Net{Planted: planted.Only(planted.Rewind)}, "S8"},
		{"a state that depends on who folds it", Net{Planted: planted.Only(planted.Diverge)}, "S9"},
		{"keys of messages that stay", Net{Planted: planted.Only(planted.Keep)}, "C2"},
		{"message keys that are not stored as used", Net{Planted: planted.Only(planted.Reuse)}, "S11"},
		{"a device that signs before anybody's memory was compared", Net{Planted: planted.Only(planted.Unasked)}, "S11"},
	} {
		t.Run(bug.name, func(t *testing.T) {
			if bug.net.Planted.Has(planted.Swap) || bug.net.Planted.Has(planted.Unasked) {
				onlyLong(t) // it shows late, or in few worlds
			}
			for seed := range uint64(60) {
				cryptotest.SetGlobalRandom(t, seed)
				err := chaos(seed, bug.net, nil, nil)
				if err == nil {
					continue
				}
				if !regexp.MustCompile(bug.breaks).MatchString(err.Error()) {
					t.Fatalf("seed %d broke something else than %s: %v", seed, bug.breaks, err)
				}
				t.Logf("seed %d: %s", seed, strings.SplitN(err.Error(), "\n", 2)[0])
				return
			}
			t.Fatal("60 seeds did not catch it")
		})
	}
	t.Run("an author who did not seal it", func(t *testing.T) { // which takes a villain
		_, v := keyBesieged(t, 0, planted.Only(planted.Credulous))
		if got := v.plays(keyAttack{do: accomplice}); !strings.Contains(got, `"evil" took effect`) {
			t.Errorf("not caught: %q", got)
		}
	})
	t.Run("an answer before its question", func(t *testing.T) {
		if err := answerFirst(t, planted.Only(planted.Unshown)); err == nil || !strings.Contains(err.Error(), "S5") {
			t.Fatalf("%v, want S5 broken", err)
		}
	})
	t.Run("keys that stay in a chat without faults", func(t *testing.T) {
		if len(reopened(t, 0, planted.Only(planted.Keep))) == 0 {
			t.Error("keys that stay are not noticed")
		}
	})
}
