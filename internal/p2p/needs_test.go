package p2p_test

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestALinkEndsWhileNeitherSideNeedsIt(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	all := newDevices(t, 3)
	sleeper, far, keeper := all[0], all[1], all[2]
	need := func(d, other *device, need wire.Need) { d.SetNeeds(map[demes.DeviceID]wire.Need{other.id: need}) }
	gather(t, keeper, all...)
	sleeper.SetPower(asleep)
	need(sleeper, far, wire.NeedNone)
	awaitMinded(t, sleeper, keeper, far)
	talk(t, sleeper, far)
	for _, ends := range [][2]*device{{far, sleeper}, {sleeper, far}} {
		need(sleeper, far, wire.NeedNone)
		need(far, sleeper, wire.NeedNone)
		for _, d := range [][2]*device{{far, sleeper}, {sleeper, far}} {
			d[0].Await(t, d[1].id, "the end of the link", func(h transporttest.Observed) bool { return !h.Connected })
		}
		before := far.Of(sleeper.id).Connects
		time.Sleep(500 * time.Millisecond)
		if far.Of(sleeper.id).Connects != before {
			t.Fatal("a link that nobody needs was made again")
		}
		need(ends[0], ends[1], wire.NeedNow)
		far.Await(t, sleeper.id, "connected", connected)
		sleeper.Await(t, far.id, "connected", connected)
		talk(t, sleeper, far)
	}
}
