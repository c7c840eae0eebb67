package servers

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
)

func TestARequestIsRecentOnlyAroundItsStart(t *testing.T) {
	const since = 1_800_000_000_000
	chat := demes.ChatID{1}
	for age, want := range map[time.Duration]bool{0: true, recentAge - time.Second: true, recentAge: false, -time.Hour: false} {
		now := func() demes.Now { return demes.Now{Wall: since + age.Milliseconds()} }
		rs := &Requests{cfg: Config{Now: now}, all: map[string]*request{chat.String(): {Since: since}}}
		if got := rs.IsRecent(chat); got != want {
			t.Errorf("at the age of %v, it is recent: %t", age, got)
		}
	}
}
