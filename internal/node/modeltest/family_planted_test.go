//go:build planted

package modeltest

import (
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/planted"
)

// joinAnsweredLate has a guest who answers its push only after the voter could be reminded.
func joinAnsweredLate(f *familyWorld) {
	join := f.beginJoin(f.phones[2])
	guest := f.phones[len(f.phones)-1]
	guest.after = time.Hour
	f.finish(join)
}

func TestPlantedBugsOfFamiliesAreCaught(t *testing.T) {
	reportDense(t, playFamily(t, 0, byPushOnly, joinAnsweredLate))
	for broken, bug := range map[rule]planted.Bug{ruleFinish: planted.Tacit, rulePush: planted.Nagging} {
		t.Run(string(broken), func(t *testing.T) {
			findings := playFamilyWith(t, 0, byPushOnly, planted.Only(bug), joinAnsweredLate)
			if len(findings) == 0 || !strings.HasPrefix(findings[0], string(broken)+":") {
				t.Errorf("the rule has not caught its bug: %q", findings)
			}
		})
	}
	t.Run(string(ruleBytes), func(t *testing.T) {
		findings := playFamilyWith(t, 0, byPushOnly, planted.Only(planted.Eager), func(f *familyWorld) { f.judgeCrowd(crowd{size: 3, staysOpen: true}) })
		if len(findings) == 0 || !strings.HasPrefix(findings[0], string(ruleBytes)+":") {
			t.Errorf("the rule has not caught its bug: %q", findings)
		}
	})
}
