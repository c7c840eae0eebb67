package node_test

import (
	"crypto/ed25519"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/wire"
)

// beatFilter changes the heartbeats that a node gets.
type beatFilter struct {
	node.Handler
	change *atomic.Pointer[beatChange]
}

// beatChange is what happens to the heartbeats of one device: they are lost, or name no host.
type beatChange struct {
	from demes.DeviceID
	lost bool
}

func (f beatFilter) Beat(from demes.DeviceID, intervalMs uint32, hosting []*wire.Hosting) {
	if c := f.change.Load(); c == nil || c.from != from {
		f.Handler.Beat(from, intervalMs, hosting)
	} else if !c.lost {
		f.Handler.Beat(from, intervalMs, nil)
	}
}

func (f beatFilter) Frame(from demes.DeviceID, frame []byte) {
	if c := f.change.Load(); c == nil || c.from != from {
		f.Handler.Frame(from, frame)
	}
}

// resting returns a chat of three in which nothing has happened for long. Once change is set, the frames
// of its device are lost, too.
func resting(t *testing.T, change *atomic.Pointer[beatChange]) (host *party, others []*party) {
	w := newWorld(t)
	id, all := w.group("Alice", "Bob", "Carol")
	for _, p := range all {
		p.close()
		open := p.config.OpenTransport
		p.config.OpenTransport = func(key ed25519.PrivateKey, h node.Handler) (node.Transport, error) {
			return open(key, beatFilter{h, change})
		}
		p.open()
		w.live(id, all...)
	}
	time.Sleep(90 * time.Minute) // new members renew their keys
	host, others = w.host(id, all...)
	time.Sleep(time.Minute)
	return host, others
}

func TestAQuietChatRests(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		host, others := resting(t, new(atomic.Pointer[beatChange]))
		for _, p := range append(others, host) {
			before := p.Stats()
			time.Sleep(10 * time.Minute)
			after := p.Stats()
			if n := after.WakeUps - before.WakeUps; n > 40 { // without rest, it is more than 120
				t.Errorf("%s: the chat woke up %d times in ten minutes, want at most 40", p.name, n)
			}
			if after.Elections != before.Elections {
				t.Errorf("%s lost sight of the host", p.name)
			}
		}
	})
}

func TestARestingChatReplacesItsHost(t *testing.T) {
	longtest.Only(t)
	for name, lost := range map[string]bool{"it falls silent": true, "its heartbeats go on, but it does not host": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var change atomic.Pointer[beatChange]
				host, others := resting(t, &change)
				before := others[0].Stats().Elections // unlike a view, this wakes no chat
				change.Store(&beatChange{from: host.device(), lost: lost})
				time.Sleep(18 * time.Second) // the next beat is due within twelve, and five later it is suspected
				if others[0].Stats().Elections == before {
					t.Error("there is no new host")
				}
			})
		})
	}
}
