package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// rotateDelay is how long a device waits for the host to rotate the secret before it does so itself, in ms. A
// random delay of up to twice as long is added.
const rotateDelay = 10_000

// weekOf returns the number of the week that contains a Unix time in ms, clamped to the range 0 to 10,000.
func weekOf(unixMs int64) uint32 { return uint32(min(max(unixMs/wire.WeekMs, 0), 10_000)) }

// secretIn derives the secret of this store-and-forward queue for the given week; secrets rotate weekly. If that
// week's secret is already deleted, it returns the oldest remaining secret.
func (b *box) secretIn(week uint32) demes.Hash {
	secret := wire.HashOf(b.Secret)
	for w := b.Week; w < week; w++ {
		secret = wire.NextSecret(secret)
	}
	return secret
}

// expireWeekly renews the Plan and deletes what has expired: once per week, and after a box was added. It reports
// whether the Plan has changed. hasReadersBefore is as for deleteExpired.
func (bs *Boxes) expireWeekly(hasReadersBefore func(*box) bool) (changesPlan bool) {
	now, confirmed := weekOf(bs.wall()), weekOf(bs.confirmedTime())
	isNewWeek := now != bs.week
	if !isNewWeek && confirmed == bs.expired {
		return false
	}
	bs.week, bs.expired = now, confirmed
	hasDeleted := bs.deleteExpired(bs.confirmedTime(), hasReadersBefore)
	changesPlan = hasDeleted || isNewWeek
	if changesPlan {
		bs.planChanged()
	}
	return changesPlan
}

// deleteExpired deletes the secrets, and the old boxes, that no member needs at a Unix time in ms. hasReadersBefore
// reports whether some device may still post to an earlier box than the given one.
func (bs *Boxes) deleteExpired(now int64, hasReadersBefore func(*box) bool) (changesPlan bool) {
	for len(bs.stored.Boxes) > 1 {
		next := bs.stored.Boxes[1]
		if now-next.Since < 2*wire.WeekMs || bs.stored.Boxes[0] == bs.lastOpen() || hasReadersBefore(next) {
			break
		}
		bs.stored.Boxes, changesPlan = bs.stored.Boxes[1:], true
		bs.signals.markChanged()
	}
	for _, b := range bs.allBoxes() {
		if b.deleteOldSecrets(weekOf(now)) {
			bs.signals.markChanged()
		}
	}
	if bs.stored.LinkRelays != nil && now-bs.stored.LinkAt > linkRelaysTTL {
		bs.stored.LinkRelays, changesPlan = nil, true
	}
	return changesPlan
}

// deleteOldSecrets advances the stored secret to the oldest week that is still read, and reports whether it did.
func (b *box) deleteOldSecrets(now uint32) bool {
	if b.Week >= now || now-b.Week < wire.SecretWeeks {
		return false
	}
	secret := b.secretIn(now + 1 - wire.SecretWeeks)
	b.Secret, b.Week = secret[:], now+1-wire.SecretWeeks
	return true
}

// rotateSecret proposes a new secret for the chat's message queue at the relays, if a former member may know the
// current secret. The Raft leader proposes at once, other members after a random delay.
func (bs *Boxes) rotateSecret() {
	mustRotate := bs.newest().isStale(bs.facts.State()) && bs.outbox.CheckWritable() == nil && !bs.roster.IsSilent()
	if !mustRotate || bs.isLeftBehind() || bs.facts.Config().Planted.Has(planted.Unrenewed) {
		bs.renewAt = 0
		return
	}
	if bs.renewAt == 0 {
		bs.renewAt = bs.now()
		if !bs.hosts.Raft().IsHost() && !bs.council.Leads() {
			bs.renewAt += rotateDelay + bs.jitter(2*rotateDelay)
		}
	}
	if bs.now() < bs.renewAt {
		return
	}
	bs.renewAt = bs.now() + 3*rotateDelay
	isUnderWay := func(c feature.Change) bool { return c.Says.GetBoard().GetMailbox() != nil }
	if !slices.ContainsFunc(bs.contents.Views().Provisional().Unsettled, isUnderWay) {
		_ = bs.submitBox(&wire.Mailbox{Renews: true}) // retried at renewAt
	}
}

// isStale reports whether a former member may know this relay queue's secret.
func (b *box) isStale(state *ledger.State) bool {
	for _, gone := range state.Gone {
		if !gone.Keeper && gone.Index > b.Seen {
			return len(b.Relays) > 0
		}
	}
	return false
}
