package devices

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// A new device also leaves its request in the box of the device link (spec/mail.md#linking-by-mail).

// shortHold and longHold are how long one poll waits for the response, once a relay has the request: for a caller of
// the API, and for one that can block.
const (
	shortHold = 2 * time.Second
	longHold  = time.Minute
)

func (r *Request) namesRelays() bool {
	relays := r.link.GetContacts()[0].GetRelays()
	return len(relays) > 0 && wire.ValidRelays(relays)
}

// UsesMail reports whether the request can be posted to relays now. It first trusts the link's servers, which the
// user's other device contacts. mail may be nil.
func (r *Request) UsesMail(mail join.Mail) bool {
	if !r.namesRelays() || mail == nil {
		return false
	}
	relays := r.link.GetContacts()[0].GetRelays()
	mail.TrustServers(relays)
	return mail.MayUse(relays)
}

// poll sends the request once, and returns the account data or a user-facing error. Both are nil while the user has
// yet to confirm the pairing; mailed then tells whether only a relay has the request.
func (r *Request) poll(ctx context.Context, network Network, mail join.Mail, hold time.Duration) (added *wire.DeviceAdded, mailed bool, err error) {
	if !r.UsesMail(mail) {
		answer := r.send(ctx, network)
		if answer == nil && r.namesRelays() {
			return nil, false, demes.Problem(demes.CodeUnreachable, "Your other device cannot be reached",
				"If you allow mailboxes, it finds the request there.")
		}
		added, err = parseResponse(answer)
		return added, false, err
	}
	answer, mailed := r.sendBothWays(ctx, network, mail, hold)
	switch {
	case answer != nil || !mailed:
		added, err = parseResponse(answer)
		return added, false, err
	case time.Now().UnixMilli() > r.link.GetNotAfterMs():
		return nil, false, demes.Problem(demes.CodeInviteExpired, "This device link has expired", "Make a new one on your other device.")
	}
	return nil, true, nil
}

// sendBothWays sends the request over a connection and by mail, and returns the first response. It returns none if
// a relay has had the request for hold, which mailed reports, or if nothing has happened for join.ReachTimeout.
func (r *Request) sendBothWays(ctx context.Context, network Network, mail join.Mail, hold time.Duration) (answer *wire.JoinAnswer, mailed bool) {
	var work sync.WaitGroup
	defer work.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers, posted := make(chan *wire.JoinAnswer, 2), make(chan struct{}, 1)
	onPosted := sync.OnceFunc(func() { posted <- struct{}{} })
	work.Go(func() { answers <- r.send(ctx, network) })
	work.Go(func() { answers <- r.sendByMail(ctx, mail, onPosted) })
	for timeout := time.After(join.ReachTimeout); answer == nil; {
		select {
		case answer = <-answers:
		case <-posted:
			mailed, timeout = true, time.After(hold)
		case <-timeout:
			return nil, mailed
		case <-ctx.Done():
			return nil, false
		}
	}
	return answer, mailed
}

// sendByMail posts the request unless the relays have it, and returns the final response, or nil when ctx ends. The
// key for that response is derived from the device's key, so that a later run can read it.
func (r *Request) sendByMail(ctx context.Context, mail join.Mail, onPosted func()) *wire.JoinAnswer {
	if !timing.Sleep(ctx, join.MailDelay) {
		return nil
	}
	seed := wire.JoinSeed(slices.Concat(r.key.Seed(), r.link.GetSecret()))
	answer, _, _ := mail.Join(ctx, wire.DeviceRoute(r.link), r.ask, seed, func(posted bool, _ *wire.JoinAnswer) { // after an error the answer is nil
		if posted {
			onPosted()
		}
	})
	return answer
}
