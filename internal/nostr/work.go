package nostr

import (
	"context"
	"errors"
	"regexp"
	"strconv"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// maxDifficulty is the budget for proof of work (NIP-13), in bits. Every attempt hashes the whole event, so 16 bits
// take 100 MB of SHA-256 for the smallest event, and 3.6 GB for the largest.
const maxDifficulty = 16

var (
	errAsleep = errors.New("a sleeping device does no proof of work")

	numbers = regexp.MustCompile(`\d+`)
)

// demandedDifficulty returns the difficulty that a relay asks for in the reason of a "pow:" refusal. The wording is
// not standardized, so this is the largest number in it, or maxDifficulty if there is none.
func demandedDifficulty(reason string) (bits int) {
	for _, digits := range numbers.FindAllString(reason, -1) {
		n, _ := strconv.Atoi(digits) // a number that overflows counts as the largest int
		bits = max(bits, n)
	}
	if bits == 0 {
		return maxDifficulty
	}
	return bits
}

// awaitsWaking reports whether posting to the relay is suspended, because it needs proof of work and the device
// sleeps. A check that the user has asked for overrides that. The client's lock must be held.
func (r *relay) awaitsWaking() bool { return r.difficulty > 0 && r.client.asleep && r.checks == 0 }

// publish posts event, which k has signed, with the proof of work and the authentication that the relay demands. It
// returns errAsleep if the device sleeps and the relay demands proof of work.
func (r *relay) publish(c *conn, k *keys, event nip01.Event) error {
	for {
		var difficulty int
		r.client.locked(func() { difficulty = r.difficulty })
		mined := event
		if err := r.mine(c, k, &mined, difficulty); err != nil {
			return err
		}
		err := c.withAuth(k, func() error { return c.publish(&mined) })
		t, _ := errors.AsType[*relayError](err)
		if t == nil || t.difficulty <= difficulty || t.difficulty > maxDifficulty {
			return err
		}
		r.client.locked(func() { r.difficulty = t.difficulty })
	}
}

// mine adds proof of work to e. A client mines one event at a time, and stops when c ends or the device falls
// asleep.
func (r *relay) mine(c *conn, k *keys, e *nip01.Event, difficulty int) error {
	if difficulty == 0 {
		return nil
	}
	r.client.miner <- struct{}{}
	defer func() { <-r.client.miner }()
	var asleep bool
	mined := k.signer.Mine(e, difficulty, func() bool {
		r.client.locked(func() { asleep = r.awaitsWaking() })
		return asleep || c.ctx.Err() != nil
	})
	switch {
	case mined:
		return nil
	case asleep:
		return errAsleep
	}
	return context.Cause(c.ctx)
}
