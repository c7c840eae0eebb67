package courier

import (
	"context"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

var proofBackoff = timing.Backoff[time.Duration]{Min: time.Second, Max: time.Minute}

// originCheck is the state of asking a keeper's origin for its proof. Its backoff also holds if the keeper names another.
type originCheck struct {
	isRunning bool
	delay     time.Duration
}

// checkOrigins starts an attempt for each keeper whose offer waits for its proof.
func (co *Courier) checkOrigins(c *chat.Chat) {
	for keeper, origin := range c.Servers().Claims() {
		check := co.originChecks[keeper]
		if !check.isRunning {
			co.originChecks[keeper] = originCheck{isRunning: true}
			co.work.Go(func() { co.checkOrigin(co.ctx, keeper, origin, check.delay) })
		}
	}
}

// checkOrigin asks an origin after a delay whether it leads to a keeper, and tells the chat.
func (co *Courier) checkOrigin(ctx context.Context, keeper demes.DeviceID, origin string, delay time.Duration) {
	if !timing.Sleep(ctx, delay) {
		return
	}
	verify := func(host, nonce string, proof []byte) bool { return wire.VerifyServerProof(keeper, host, nonce, proof) }
	err := co.ms.client.Prove(ctx, origin, verify)
	if err != nil {
		co.ms.cfg.Log.Debug("an origin does not answer for a keeper", "origin", origin, "keeper", keeper.Short(), "err", err)
	}
	co.doWithRetry(ctx, func(c *chat.Chat) {
		co.originChecks[keeper] = originCheck{delay: proofBackoff.Next(delay)}
		if err != nil {
			c.Servers().Refute(keeper, origin)
			return
		}
		c.ProveServer(keeper, origin)
	})
}
