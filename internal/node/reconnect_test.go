package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
)

// While the host waits for its disk, a member says goodbye and connects again. The goodbye
// belongs to the old connection, so the member can take over.
func TestAGoodbyeDoesNotOutliveItsConnection(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo", "Cy")
		disks := map[*party]*heldStore{}
		for _, p := range all {
			disks[p] = &heldStore{Store: p.config.Store, release: make(chan struct{})}
			p.config.Store = disks[p]
			p.restart()
			time.Sleep(10 * time.Second)
		}
		host, others := w.host(id, all...)
		member, disk := others[0], disks[host]

		disk.held.Store(true)
		go func() { _, _ = host.SendMessage(ctx, id, "slowly", nil, "") }()
		w.until("the host waits for its disk", func() bool { return disk.waiting.Load() > 0 })
		member.restart()
		time.Sleep(100 * time.Millisecond)
		disk.held.Store(false)
		close(disk.release)

		w.settled(id, 1, all...)
		time.Sleep(10 * time.Second)
		if now, _ := w.host(id, all...); now != host {
			t.Fatalf("the host has moved to %s", now.name)
		}
		host.ok(host.Handover(ctx, id, new(member.device())))
		w.until("the member hosts", func() bool {
			now := member.chat(id).Host
			return now != nil && now.Device == member.device().String()
		})
	})
}
