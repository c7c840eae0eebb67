package node_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestAPersonHasOneNameOnAllDevices(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Ben", "Cy")
		ann, ben := all[0], all[1]
		laptop := w.secondDevice(ben, id)
		ben.config.Name, laptop.config.Name = "", ""
		wrote, devices := laptop.say(id, "hello").ID, []demes.DeviceID{ben.device(), laptop.device()}
		isCalled := func(want string, running ...*party) {
			t.Helper()
			time.Sleep(30 * time.Second)
			names := []string{ann.memberOf(id, devices[0]).Name, ann.memberOf(id, devices[1]).Name, ann.message(id, wrote).Author.Name}
			for _, p := range running {
				names = append(names, p.Describe().Name)
			}
			if len(slices.Compact(slices.Clone(names))) != 1 || names[0] != want || ann.finds(demes.SearchQuery{From: want}) != `["hello"]` {
				t.Errorf("he is called %q, want %s", names, want)
			}
		}
		time.Sleep(time.Second)
		laptop.close()
		ben.ok(ben.Rename(ctx, "Robin"))
		isCalled("Robin", ben)
		ben.close()
		ann.restart()
		isCalled("Robin")
		laptop.open()
		isCalled("Robin", laptop)

		ben.open()
		ben.ok(ben.Rename(ctx, "Earlier"))
		ben.kill() // before it has reached anybody
		time.Sleep(time.Second)
		laptop.ok(laptop.Rename(ctx, "Later"))
		isCalled("Later", laptop)
		ben.open()
		isCalled("Later", ben, laptop)
		head := ann.chat(id).Head
		isCalled("Later")
		since, err := ann.store.From(id, head.Index+1, 100)
		if err != nil || slices.ContainsFunc(since, func(at journal.Entry) bool { return at.Event != nil && at.Event.Kind == demes.KindProfile }) {
			t.Errorf("the devices go on renaming, %v", err)
		}
	})
}
