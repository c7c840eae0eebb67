package courier

import (
	"context"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// requestCheckInterval is how often a guest checks that the relays still store its join request.
	requestCheckInterval = 24 * time.Hour
	// postRetryDelay is the delay before a join request or response that no relay has accepted is posted again.
	postRetryDelay = 5 * time.Second
)

// Join posts a request to the Nostr relays of a route, and waits for a welcome or a refusal, or until ctx ends. It
// returns the response and its sender, who is one that the route believes.
//
// The seed argument determines the key that decrypts the response. The onProgress callback is told whether any relay
// has stored the request, and gets the newest response that says to wait, or nil.
func (ms *Mailboxes) Join(ctx context.Context, route wire.MailRoute, request *wire.JoinAsk, seed []byte, onProgress func(posted bool, waiting *wire.JoinAnswer)) (*wire.JoinAnswer, demes.DeviceID, error) {
	j := joinbox.NewJoiner(ms.cfg.Key, route, request, seed)
	var answer *wire.JoinAnswer
	var from demes.DeviceID
	for answer == nil && ctx.Err() == nil {
		ms.whileAllowed(ctx, route.Relays, requestCheckInterval, func(ctx context.Context) { answer, from = ms.awaitResponse(ctx, route, j, onProgress) })
	}
	if answer == nil {
		return nil, from, ctx.Err()
	}
	return answer, from, nil
}

// whileAllowed runs do if the user allows contacting relays, and otherwise waits. It returns when do has returned,
// and cancels do when that consent changes, the timeout passes or ctx ends.
func (ms *Mailboxes) whileAllowed(ctx context.Context, relays []string, timeout time.Duration, do func(context.Context)) {
	allowed, changed := ms.watchConsent(relays)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel()
	if allowed {
		work.Go(func() { defer cancel(); do(ctx) })
	}
	select {
	case <-changed:
	case <-ctx.Done():
	}
}

// openRoute opens the box of a route and this device's annex, and returns it with the secret to post with.
func (ms *Mailboxes) openRoute(route wire.MailRoute) (*nostr.Box, nostr.Secret) {
	shared := route.Secrets(time.Now().UnixMilli())
	return ms.open(route.Relays, secretsOf(shared, wire.AnnexSecrets(shared, ms.self())), nil), nostr.Secret(shared[0])
}

// awaitResponse reads a route's box until the joiner has a result, or ctx ends. It posts the request if the relays do
// not have it.
func (ms *Mailboxes) awaitResponse(ctx context.Context, route wire.MailRoute, j *joinbox.Joiner, onProgress func(bool, *wire.JoinAnswer)) (*wire.JoinAnswer, demes.DeviceID) {
	box, secret := ms.openRoute(route)
	defer box.Close()
	var again <-chan time.Time
	for {
		batch := box.Drain()
		for _, l := range batch.Letters {
			j.Step(l.Body)
		}
		if answer, from := j.Result(batch.CaughtUp); answer != nil {
			return answer, from
		}
		if batch.CaughtUp && again == nil && postWish(ctx, box, secret, j, !route.IsWithdrawn) != nil {
			again = time.After(postRetryDelay)
		}
		isThere := j.IsPosted()
		var resubscribed <-chan struct{}
		isRequestPosted := batch.CaughtUp && isThere && again == nil
		if isRequestPosted && !route.Server.IsZero() {
			resubscribed = ms.cfg.Resubscribed()
			if postMemo(ctx, box, secret, j, route.PushMemo()) != nil {
				again = time.After(postRetryDelay)
			}
		}
		if isThere || batch.CaughtUp {
			onProgress(isThere, j.Waiting())
		}
		select {
		case <-ctx.Done():
			return nil, demes.DeviceID{}
		case <-box.Updates():
		case <-resubscribed:
		case <-again:
			again = nil
		}
	}
}

// postWish posts the request, or its withdrawal if it is not wanted, unless the box says that already.
func postWish(ctx context.Context, box *nostr.Box, secret nostr.Secret, j *joinbox.Joiner, isWanted bool) error {
	if j.IsPosted() == isWanted {
		return nil
	}
	compose := j.Request
	if !isWanted {
		compose = j.Withdrawal
	}
	raw := compose(wallNow())
	err := box.Post(ctx, secret, raw)
	if err == nil {
		j.Step(raw)
	}
	return err
}

// postMemo gives the server of a join a memo, unless the box has that.
func postMemo(ctx context.Context, box *nostr.Box, secret nostr.Secret, j *joinbox.Joiner, memo *wire.PushMemo) error {
	raw := j.SealGuestMemo(memo, wallNow())
	if raw == nil {
		return nil
	}
	err := box.Post(ctx, secret, raw)
	if err == nil {
		j.Step(raw)
	}
	return err
}
