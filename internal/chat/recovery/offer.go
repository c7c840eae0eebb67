package recovery

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/attendance"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// When a change has waited for silent voters for days, the chat offers its user to continue. It never acts on the
// offer by itself (spec/log.md#new-lines).

const (
	// OfferDelay is how long a change waits before the first member gets the offer, in ms.
	OfferDelay = 3 * attendance.DayMs
	// offerStagger is how much later each further member gets it, in ms. Daily members learn of a change up to a day
	// apart, and need another to learn of a new line.
	offerStagger = 2 * attendance.DayMs
	// maxOfferRank bounds that wait in a large chat.
	maxOfferRank = 3
)

// valueStall is the key of the stall.
var valueStall = storekey.NewChat("stall", storekey.OfDevice, storekey.DeletedOnRejoin)

// stall is a period in which nothing settles. It is stored as JSON under its field names.
type stall struct {
	Line, Index uint64 // of the settled head
	Since       int64  // Unix ms when this device first saw the change wait there; 0: never

	Unanswered int64 `json:",omitempty"` // Unix ms when it first saw anything there that voters answer; 0: never
}

// Restore loads the persisted state after a restart.
func (r *Recovery) Restore(values journal.Values) error {
	if len(values[valueStall]) == 0 {
		return nil
	}
	if err := json.Unmarshal(values[valueStall], &r.stall); err != nil {
		return fmt.Errorf("read since when a change waits: %w", err)
	}
	return nil
}

// Overdue returns the absent voters if the user should now be offered to continue without them, and otherwise nil.
func (r *Recovery) Overdue() (out []demes.Peer) {
	if !r.isOverdue || !r.isWaitingForVoters() {
		return nil
	}
	for _, d := range r.neededVoters() {
		if d != r.facts.Self() && r.facts.State().IsMember(d) && !r.canVote(d) {
			out = append(out, *r.roster.PeerView(d))
		}
	}
	return out
}

// reviewOffer decides whether the offer is due, and notifies the UI of a change.
func (r *Recovery) reviewOffer() {
	isOverdue := false
	switch {
	case !r.facts.Mail().Open:
	case r.facts.Pending().Len() > 0:
		r.recordStall(&r.stall.Unanswered)
	case r.stall.Unanswered != 0 && r.mail.reports != nil && !r.seesOtherLine():
		r.stall.Unanswered = 0
		r.saveStall()
	}
	if r.isWaitingForVoters() && r.hasPendingChange() && r.canHearVoters() {
		r.recordStall(&r.stall.Since)
		isOverdue = r.hasRemovedNeededVoter() || r.isOfferDue()
	}
	if isOverdue != r.isOverdue {
		r.isOverdue = isOverdue
		r.out.Notify(session.Notice{Kind: session.NoticeMode})
	}
}

// isWaitingForVoters reports whether this device could continue the chat, and has neither a host nor another remedy.
func (r *Recovery) isWaitingForVoters() bool {
	_, isHosted := r.hosts.CurrentHost()
	isRecovering := r.facts.IsSwitchingLine() || r.apart != nil || r.intent.since != 0
	if isHosted || isRecovering || r.facts.IsKeeper() {
		return false
	}
	return r.facts.Checked() && r.outbox.CheckWritable() == nil && !r.roster.IsOut(r.facts.Self())
}

// canHearVoters reports whether this device would know of voters that have come. One that is offline would not.
func (r *Recovery) canHearVoters() bool {
	return r.facts.Mail().Open || len(r.peers.ConnectedPeers()) > 0 && r.elapsed(r.hostLostAt(), AttemptTimeout)
}

// hasPendingChange reports whether a change of members, rights or settings waits for the order.
func (r *Recovery) hasPendingChange() bool {
	for d, m := range r.facts.State().Members {
		if r.roster.RemovalOf(m) != nil || slices.ContainsFunc(r.facts.Pending().Logs[d], isChange) {
			return true
		}
	}
	return false
}

// isChange reports whether a user waits for an event to settle. Nobody does for a profile or a key renewal.
func isChange(e *demes.Event) bool {
	if e.Kind != demes.KindCommit {
		return e.Kind.Decides() && e.Kind != demes.KindProfile
	}
	commit := &wire.Commit{}
	return wire.UnmarshalChanges(e.Payload, commit) == nil && len(commit.GetChanges()) > 0
}

// recordStall sets one of the stall's times, unless it is set. It begins a new stall if something has settled since
// the last began, or the date was set back.
func (r *Recovery) recordStall(since *int64) {
	head, now := r.facts.State().Head, r.facts.Now().Wall
	if r.stall.Line != head.Line || r.stall.Index != head.Index || *since > now {
		r.stall = stall{Line: head.Line, Index: head.Index}
	}
	if *since != 0 {
		return
	}
	*since = now
	r.saveStall()
}

func (r *Recovery) saveStall() {
	value, _ := json.Marshal(r.stall) // never fails
	r.out.Put(valueStall, value)
}

// isQuiet reports whether this device has come lately, and knows that the voters have had nothing to answer for long
// enough. Their silence then says nothing. Call it only while another side is in sight, which they answer too.
func (r *Recovery) isQuiet() bool {
	r.recordStall(&r.stall.Unanswered)
	from := r.heardFrom()
	return r.stall.Unanswered >= from && r.peers.Attendance().RanBetween(from-attendance.DayMs, r.stall.Unanswered-attendance.DayMs)
}

// hasRemovedNeededVoter reports whether this device has removed a voter, and those who are not out are no majority.
// Nobody should have to wait for somebody who is out. Only the remover is asked at once, so that one line begins.
func (r *Recovery) hasRemovedNeededVoter() bool {
	stays := func(d demes.DeviceID) bool { return !r.roster.IsOut(d) }
	isRemovedHere := func(d demes.DeviceID) bool {
		return wire.Device(r.roster.RemovalOf(r.facts.State().Members[d]).GetBy()) == r.facts.Self()
	}
	return slices.ContainsFunc(r.hosts.Quorums(), func(voters []demes.DeviceID) bool {
		return slices.ContainsFunc(voters, isRemovedHere) && !isMajority(voters, stays)
	})
}

// isOfferDue reports whether it is this device's turn, and too many voters are silent. If not, it schedules a Review.
func (r *Recovery) isOfferDue() bool {
	now := r.facts.Now()
	wait := r.stall.Since + OfferDelay - now.Wall
	if wait <= 0 {
		wait += int64(r.offerRank()) * offerStagger
	}
	isSilent := func(voters []demes.DeviceID) bool { return !isMajority(voters, r.isHeard) }
	if wait <= 0 && !slices.ContainsFunc(r.hosts.Quorums(), isSilent) {
		wait = attendance.DayMs - now.Wall%attendance.DayMs
	}
	return r.elapsed(now.Mono, wait)
}

// offerRank returns how many devices get the offer before this one, among those that were seen during the stall or
// on the day before it. Regulars go first, then installed devices, admins, and earlier members.
func (r *Recovery) offerRank() int {
	members, seen := r.facts.State().Members, r.peers.Attendance()
	devices := slices.DeleteFunc(demes.SortedDevices(members), func(d demes.DeviceID) bool {
		return r.roster.IsOut(d) || !seen.SeenSince(d, r.stall.Since-attendance.DayMs)
	})
	class := func(d demes.DeviceID) (n int) {
		if members[d].IsBrowser() {
			n += 2
		}
		if members[d].Role == demes.RoleMember {
			n++
		}
		return n
	}
	slices.SortStableFunc(devices, func(a, b demes.DeviceID) int {
		return cmp.Or(class(a)-class(b), cmp.Compare(members[a].SinceIndex, members[b].SinceIndex))
	})
	return min(slices.Index(seen.RegularsFirst(devices), r.facts.Self()), maxOfferRank)
}
