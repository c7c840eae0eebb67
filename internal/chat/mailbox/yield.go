package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// One member repeats a backlog for all (spec/mail.md#repetition). Members who come together take turns, and one that
// returns or is new relies on those who were there.

const (
	// turnDelay separates the first repetitions of two members after a start, in ms. It is the time to post a letter.
	turnDelay = 600
	turns     = 6
	// yieldDelay is how long a device leaves a repetition to a member who has just posted a part of it, in ms.
	yieldDelay = 10_000
)

// yielding decides whether this device leaves a repetition to another member for now.
type yielding struct {
	until      timing.Mono
	repeatedAt timing.Mono // when it last posted a part of one itself
}

// awaitTurn delays a repetition by this device's place among the members.
func (y *yielding) awaitTurn(lg localLog) {
	rank := slices.Index(demes.SortedDevices(lg.facts.State().Members), lg.facts.Self())
	y.until = timing.Mono(lg.now()) + timing.Mono(max(rank, 0)%turns*turnDelay)
}

// recordRepeater records that a member is posting a repetition. If this device is too, the one with the lower id goes on.
func (y *yielding) recordRepeater(lg localLog, d demes.DeviceID) {
	now := timing.Mono(lg.now())
	isRepeating := y.repeatedAt != 0 && now-y.repeatedAt < yieldDelay
	switch {
	case d == lg.facts.Self():
		y.repeatedAt = now
	case !isRepeating || d.Compare(lg.facts.Self()) < 0:
		y.until = now + yieldDelay
	}
}

// stop lets this device repeat at once.
func (y *yielding) stop() { y.until = 0 }
