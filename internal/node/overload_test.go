package node_test

import (
	"context"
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

// laggingTransport counts a node's visits. If stall is set, the next frame holds up its chat for a second.
type laggingTransport struct {
	node.Transport
	stall  *atomic.Bool
	visits *atomic.Int32
}

func (l laggingTransport) Send(to demes.DeviceID, frame []byte) bool {
	if l.stall.Swap(false) {
		time.Sleep(time.Second)
	}
	return l.Transport.Send(to, frame)
}

func (l laggingTransport) Join(ctx context.Context, to wire.Target, raw []byte) ([]byte, demes.DeviceID, error) {
	if ask := (&wire.JoinAsk{}); wire.Unmarshal(raw, ask) == nil && ask.GetAdvert() != nil {
		l.visits.Add(1)
	}
	return l.Transport.Join(ctx, to, raw)
}

func TestANodeWhoseFramesWaitDelaysDialsAndVisits(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		var stall atomic.Bool
		var visits, dials atomic.Int32
		w := newWorld(t)
		id, all := w.group("Alice", "Bob")
		alice, bob := all[0], all[1]
		carol := w.add("Carol", func(c *node.Config) {
			open := c.OpenTransport
			c.OpenTransport = func(key ed25519.PrivateKey, h node.Handler) (node.Transport, error) {
				transport, err := open(key, h)
				return laggingTransport{transport, &stall, &visits}, err
			}
		})
		absent, _ := demes.ParseDeviceID(bob.Describe().Device)
		carol.join(alice.invite(id), "")
		bob.close()
		time.Sleep(time.Minute)
		visits.Store(0)

		stall.Store(true)
		go func() { _, _ = carol.SendMessage(t.Context(), id, "this frame stalls", nil, "") }()
		synctest.Wait()
		alice.say(id, "this frame waits")
		time.Sleep(1500 * time.Millisecond)

		queue := carol.handler.(interface{ AwaitVisit(context.Context) error })
		for range 50 { // the dials and visits of other chats
			go func() { _ = queue.AwaitVisit(t.Context()) }()
			go func() {
				if carol.handler.AwaitDial(t.Context(), demes.DeviceID{1}) == nil {
					dials.Add(1)
				}
			}()
		}
		carol.handler.Reached(absent)
		time.Sleep(3 * time.Second)
		if dials.Load() == 0 || dials.Load() == 50 || visits.Load() > 0 {
			t.Errorf("while it lags, the node has allowed %d of 50 dials and made %d visits; want some, and none", dials.Load(), visits.Load())
		}
		w.until("the node makes up for the dials and the visit", func() bool { return dials.Load() == 50 && visits.Load() > 0 })
	})
}
