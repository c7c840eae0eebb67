package joinbox

import (
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// maxResubmits limits how often an open request is retried while the chat's state stays the same. The retries take
// about four minutes, after which they no longer wake a sleeping device.
const maxResubmits = 8

// resubmitBackoff spaces the retries of an open request. The chat may drop a request, or postpone it for a reason
// that passes without a new entry, because it expects joiners to repeat theirs.
var resubmitBackoff = timing.Backoff[timing.Mono]{Min: 1_000, Max: 120_000}

// guests is this run's progress with the join requests.
type guests struct {
	Inbox
	isRead      bool              // the boxes were read to their end
	isCurrent   bool              // the stored requests were compared with their welcomes since either changed
	epoch       uint64            // of that comparison; a later one may have added their devices
	relays      demes.Hash        // likewise
	submittedAt membershipVersion // when the requests were last submitted
}

// membershipVersion changes whenever the response to a request may change.
type membershipVersion struct {
	head    demes.Head
	checked bool
}

func (b *Boxes) now() timing.Mono { return timing.Mono(b.facts.Now().Mono) }

// Step handles a letter that was posted under one of the Secrets at some time. The caller must have applied the
// revocations in it.
func (b *Boxes) Step(raw []byte, box demes.Hash, postedAt timing.Wall) {
	b.guests.Scope, b.guests.Self = b.facts.ChatID(), b.facts.Self() // a new chat has no id when New is called
	b.guests.Add(raw, box, min(postedAt, timing.Wall(b.facts.Now().Wall)))
	b.guests.isCurrent = false
}

// SetRead records whether the caller has read the boxes of all Secrets to their end.
func (b *Boxes) SetRead(isRead bool) { b.guests.isRead = isRead }

// IsIdle reports whether the boxes are read, and all that their letters call for is done or stored.
func (b *Boxes) IsIdle() bool {
	return b.guests.isRead && b.guests.isCurrent && len(b.guests.open) == 0
}

// relaysVersion identifies the relays of the newest box.
func (b *Boxes) relaysVersion() demes.Hash {
	return demes.Sum([]byte(strings.Join(b.owner.Relays(), " ")))
}

// OwesWelcome reports whether a device that is admitted has a request that is still open, or may be opened again because
// the mailbox has moved.
func (b *Boxes) OwesWelcome() bool {
	hasMoved := len(b.stored.Requests) > 0 && b.guests.relays != b.relaysVersion()
	return hasMoved || slices.ContainsFunc(b.guests.Open(), func(one *Guest) bool { return b.facts.State().IsMember(one.Device) })
}

// Pause stops answering until the next Answer, which submits all requests anew.
func (b *Boxes) Pause() { b.guests.submittedAt, b.guests.isCurrent = membershipVersion{}, false }

// RenewWelcomes makes the next Answer replace the welcomes that are running out.
func (b *Boxes) RenewWelcomes() { b.guests.isCurrent = false }

// Answer submits the open requests to the chat, oldest first, and posts the responses that are due. It submits each
// after each change of the chat's state, and in between with backoff. Call it while the chat's boxes are read, and
// before a commit is made: so one takes all guests.
func (b *Boxes) Answer() {
	g, version := &b.guests, membershipVersion{b.facts.State().Head, b.facts.Checked()}
	if !g.isRead || !b.facts.IsDurable() {
		return
	}
	epoch, relays := b.facts.State().Epoch, b.relaysVersion()
	if !g.isCurrent || epoch != g.epoch || relays != g.relays {
		g.isCurrent, g.epoch, g.relays = true, epoch, relays
		b.reopenRequests()
	}
	hasChanged := version != g.submittedAt
	g.submittedAt = version
	for _, one := range g.Open() {
		if one.isPosting != nil && one.isPosting() {
			continue
		}
		if hasChanged || one.isPosting != nil {
			one.attempts, one.retryAt, one.isPosting = 0, 0, nil
		}
		if one.attempts <= maxResubmits && one.retryAt <= b.now() {
			b.submit(one)
		}
	}
}

// submit hands the chat a request, and then its fallbacks, until one needs more from this device.
func (b *Boxes) submit(one *Guest) {
	d, isMember := one.Device, b.facts.State().IsMember(one.Device)
	// A device that may be an old copy decides nothing. It still welcomes a member, who may have to confirm it.
	mayDecide := b.facts.Checked() || isMember
	if isWithdrawal(one.Letter) {
		b.membership.JoinServer().Withdraw(d)
	}
	switch {
	case !mayDecide || !b.answer(one):
		one.retryAt = b.now() + resubmitBackoff.Delay(one.attempts)
		one.attempts++
	case isMember || one.fallback == nil:
		delete(b.guests.open, d)
	default:
		b.guests.put(one.fallback)
		one.fallback.attempts = 0
		b.submit(one.fallback)
	}
}

// reopenRequests treats the stored requests as if they had been read again.
func (b *Boxes) reopenRequests() {
	for _, r := range b.stored.Requests {
		stored, open := &Guest{Device: r.Device, Letter: &wire.LetterBody{}, Box: b.secretOf(r)}, b.guests.open[r.Device]
		if wire.Unmarshal(r.Letter, stored.Letter) != nil {
			continue
		}
		hasMoved := open != nil && byNumber(open, stored) == 0 && open.Box != stored.Box // to the next return box
		if open == nil || hasMoved || isWithdrawal(open.Letter) {                        // too late: only its welcome lets it leave
			b.guests.put(stored)
		}
	}
}

// Deadline returns when Answer must next be called, in monotonic ms, or 0.
func (b *Boxes) Deadline() (at int64) {
	for _, one := range b.guests.open {
		if b.guests.isRead && one.attempts <= maxResubmits && one.retryAt > b.now() {
			at = session.Earlier(at, int64(one.retryAt))
		}
	}
	return at
}
