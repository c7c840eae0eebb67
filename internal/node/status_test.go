package node_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestTheStatusFollowsAMessageAcrossARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		shows := func(cause demes.StatusCause) func() bool {
			return func() bool { return orPanic(ann.Chat(ctx, id)).StatusCause() == cause }
		}
		bo.close()
		w.until("Ann misses Bo", func() bool { return ann.online(id) == 1 })
		w.until("being alone is no news", shows(""))
		ann.say(id, "anybody?")
		w.until("the message waits", shows(demes.StatusUnsent))
		ann.restart()
		w.until("it still waits", shows(demes.StatusUnsent))
		bo.open()
		w.shows(bo, id, "anybody?")
		time.Sleep(5 * time.Second)
		bo.close()
		ann.restart()
		w.until("nothing waits", shows(""))
	})
}

func TestTheRecordOfHostsHidesWhenOneWent(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo", "Cy")
		time.Sleep(2 * time.Minute)
		var host int
		for i, one := range all {
			if orPanic(one.Chat(ctx, id)).Host.Device == one.device().String() {
				host = i
			}
		}
		all[host].ok(all[host].SetPrivacy(ctx, demes.PrivacyChange{HideLastSeen: new(true)}))
		time.Sleep(20 * time.Second)
		all[host].close()
		time.Sleep(2 * time.Minute)
		changes := orPanic(all[(host+1)%3].Chat(ctx, id)).HostChanges
		at := slices.IndexFunc(changes, func(c demes.HostChangeView) bool { return c.Cause == demes.CauseDeparted })
		if at < 0 || !changes[at].TimeHidden || !changes[at].At.IsZero() {
			t.Errorf("want a departure without a time, got %+v", changes)
		}
	})
}
