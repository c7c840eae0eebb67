package chat

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Only the founder and admins can commit the removal of a person to the log. If none of them is online, the
// person's own devices leave, and until then the other members see a warning (spec/members.md#removals).

// lingerTimeout is how long a removed person may remain a member before their devices leave and the others are
// warned, in ms. An online admin repeats the removal much sooner.
const lingerTimeout = 5_000

// lingering tracks whether removed people are still listed as members, and since when.
type lingering struct {
	since   int64 // Mono ms when the first was detected; 0 if there are none
	overdue bool  // lingerTimeout has elapsed
}

// removalWatch detects removed people who are still listed as members.
type removalWatch struct {
	facts      *session.Facts
	roster     *session.Roster
	peers      *session.Peers
	out        *session.Turn
	outbox     *outbox.Outbox
	membership *membership.Membership
	leave      func(demes.Now) error

	removed lingering
}

// stalledRemovals returns the devices whose removal from the chat has stalled: they are still members because no one is
// making the MLS commit that removes them.
func (rw *removalWatch) stalledRemovals() (out []demes.DeviceID) {
	for _, r := range rw.roster.Excluded().GetRemovals() {
		if d := wire.Device(r.GetDevice()); rw.membership.IsRemovalOutstanding(d) {
			out = append(out, d)
		}
	}
	return out
}

// watchRemovals notifies the UI when the removal of a member has been stalled for lingerTimeout. If that member is
// this device, it leaves the chat by itself. It runs on each call to Chat.Output.
func (rw *removalWatch) watchRemovals() {
	was, devices := rw.removed, rw.stalledRemovals()
	switch {
	case len(devices) == 0:
		rw.removed = lingering{}
	case was.since == 0:
		rw.removed.since = rw.facts.Now().Mono
	case !was.overdue && rw.facts.Now().Mono >= was.since+lingerTimeout:
		rw.removed.overdue = true
	}
	if rw.removed.overdue != was.overdue {
		rw.out.Notify(session.Notice{Kind: session.NoticeMode})
	}
	isOwnOverdue := rw.removed.overdue && slices.Contains(devices, rw.facts.Self())
	if isOwnOverdue && !rw.peers.Behind() && !rw.outbox.Leaving() {
		_ = rw.leave(rw.facts.Now()) // a device that needs an update retries after it
	}
}

// lingerAt returns the time at which an incomplete member removal becomes overdue, in monotonic ms, or 0 if none
// is being timed.
func (rw *removalWatch) lingerAt() int64 {
	if rw.removed.since == 0 || rw.removed.overdue {
		return 0
	}
	return rw.removed.since + lingerTimeout
}

// lingerProblem returns a user-facing warning that names the removed people who are still members, or nil if no
// removal is overdue.
func (rw *removalWatch) lingerProblem() *demes.ProblemView {
	var names []string
	for _, d := range rw.stalledRemovals() {
		if name := rw.roster.Name(d); rw.removed.overdue && d != rw.facts.Self() && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return demes.ProblemOf(demes.CodeNotAllowed, demes.Wordsf("Removed, but still listed: %s", demes.ListValue(names, ", ")),
		"They get nothing that you write. The removal is finished when the founder or an admin comes online. Until then, others get your messages only while they are online together with somebody who has them. If no founder or admin comes back, start a new chat.").View()
}
