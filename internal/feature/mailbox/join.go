package mailbox

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hpke"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/mailbox/nostr"
	"github.com/demes-chat/demes/internal/wire"
)

// requestCheckInterval is how often a guest checks that the relays still store its join request.
const requestCheckInterval = 24 * time.Hour

// Join posts a request to the Nostr relays of a route, and waits for a welcome or a refusal, or until ctx ends. It
// returns the response and its sender, who is one that the route believes.
//
// The seed argument determines the key that decrypts the response. The onProgress callback is told whether any relay
// has stored the request, and gets the newest response that says to wait, or nil.
func (ms *Mailboxes) Join(ctx context.Context, route wire.MailRoute, request *wire.JoinAsk, seed []byte, onProgress func(posted bool, waiting *wire.JoinAnswer)) (*wire.JoinAnswer, demes.DeviceID, error) {
	j := &joining{ms: ms, route: route, request: request, key: wire.EnvelopeKey(seed), onProgress: onProgress}
	for ctx.Err() == nil {
		ms.whileAllowed(ctx, route.Relays, requestCheckInterval, j.awaitResponse)
		if j.isOver {
			return j.answer, j.from, nil
		}
	}
	return nil, demes.DeviceID{}, ctx.Err()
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

// openRoute opens the box of a route, and returns it with the secret to post with.
func (ms *Mailboxes) openRoute(route wire.MailRoute) (*nostr.Box, nostr.Secret) {
	var secrets []nostr.Secret
	for _, s := range route.Secrets(time.Now().UnixMilli()) {
		secrets = append(secrets, nostr.Secret(s))
	}
	return ms.open(route.Relays, secrets, nil), secrets[0]
}

// joining is the state of one join attempt through a mailbox.
type joining struct {
	ms         *Mailboxes
	route      wire.MailRoute
	request    *wire.JoinAsk
	key        hpke.PrivateKey
	onProgress func(bool, *wire.JoinAnswer)

	waiting *wire.JoinAnswer // the newest response that says to wait
	hint    *wire.JoinAnswer // orphanedHint, once somebody has posted it
	answer  *wire.JoinAnswer
	from    demes.DeviceID
	isOver  bool // the answer counts
}

// awaitResponse reads from the route's Nostr relays until j.isOver is set, or ctx ends. It posts the request if the
// relays do not have it.
func (j *joining) awaitResponse(ctx context.Context) {
	box, secret := j.ms.openRoute(j.route)
	defer box.Close()
	var again <-chan time.Time
	for isThere := false; ; {
		batch := box.Drain()
		for _, l := range batch.Letters {
			isThere = j.handleLetter(l.Body) || isThere
		}
		// A refusal counts only when the box was read to its end, because another member may have welcomed the device.
		j.isOver = j.answer.GetState() == wire.JoinAnswer_WELCOME || j.answer != nil && batch.CaughtUp
		if j.isOver {
			return
		}
		if batch.CaughtUp && !isThere && again == nil {
			isThere = box.Post(ctx, secret, j.sealRequest()) == nil
			if !isThere {
				again = time.After(postRetryDelay)
			}
		}
		if isThere || batch.CaughtUp {
			j.onProgress(isThere, cmp.Or(j.hint, j.waiting))
		}
		select {
		case <-ctx.Done():
			return
		case <-box.Updates():
		case <-again:
			again = nil
		}
	}
}

// sealRequest returns the signed letter with the request.
func (j *joining) sealRequest() []byte {
	letter := &wire.LetterBody{Chat: j.route.Scope[:], Number: uint64(time.Now().UnixMilli()), Join: j.request, Ask: &wire.EnclosureAsk{Key: j.key.PublicKey().Bytes(), Cursor: &wire.HistoryCursor{}}}
	for _, d := range j.route.Believes {
		letter.Believes = append(letter.Believes, d[:])
	}
	for _, account := range j.route.BelievesAccounts {
		letter.BelievesAccounts = append(letter.BelievesAccounts, account[:])
	}
	return wire.SealLetter(j.ms.cfg.Key, letter)
}

// handleLetter processes a message read from a Nostr relay while this device waits to join. It reports whether the
// message is the device's own request, with all its revocations. A response to that request is stored in j.
func (j *joining) handleLetter(raw []byte) (isRequest bool) {
	body, from, err := wire.OpenLetter(raw, j.route.Scope)
	if err != nil {
		return false
	}
	key := j.key.PublicKey().Bytes()
	for _, one := range body.GetEnclosures() {
		answer := &wire.JoinAnswer{}
		decrypted := one.IsFor(key) && one.Open(j.key, answer) == nil
		switch {
		case !decrypted:
		case !j.route.Accepts(from, answer.GetCert()):
			// Any holder of the link can post this, so none of its fields is passed on.
			byLink := j.request.GetRequest() != nil && !j.request.GetReturns()
			if hint := orphanedHint(); byLink && answer.GetCode() == hint.GetCode() {
				j.hint = hint
			}
		case answer.GetState() == wire.JoinAnswer_WAITING:
			j.waiting = answer
		case j.answer.GetState() != wire.JoinAnswer_WELCOME: // an acceptance is never overwritten by a later response
			j.answer, j.from = answer, from
		}
	}
	isCurrent := len(body.GetJoin().GetRevocations()) == len(j.request.GetRevocations())
	return from == j.ms.self() && isCurrent && bytes.Equal(body.GetAsk().GetKey(), key)
}
