package recovery

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
)

// hostWatch tracks what this device is waiting for from its host, and for how long.
type hostWatch struct {
	awaited hostProgress
	since   int64 // Mono ms; 0: it is not waiting
	slow    bool  // it has waited for AttemptTimeout
	failing bool  // it has waited for HostFailureTimeout

	movedAt int64 // Mono ms of the last commit that it has seen
	isFinal bool  // no standstill excuses this wait: one has already, or it began with an event that still waits
}

// hostProgress identifies what this device is waiting for. It changes whenever the host makes progress.
type hostProgress struct {
	host     demes.DeviceID
	seq      uint64 // the event of this device that is next to settle; 0: it waits for keys
	rejoined int    // members that have regained keys since the wait began
	from     uint64 // log index at which the wait began
}

// watchHost checks once for how long this device has waited for the Raft leader to supply it with MLS keys, or to
// commit its events. It sends nothing, and only sets what IsHostSlow and IsHostFailing return.
func (r *Recovery) watchHost() {
	host, known := r.hosts.CurrentHost()
	now, own := hostProgress{host: host}, r.facts.Pending().Logs[r.facts.Self()]
	hasOtherHost := known && host != r.facts.Self()
	isBlocked := len(own) > 0 && !r.facts.Pending().DependenciesHeld(r.facts.State(), own[0].After)
	switch {
	case known && isBlocked && !hasOtherHost: // a host, too, must sign such an event again
		now.seq = own[0].ID.Seq
	case !hasOtherHost || !r.keys.NeedsKeys() && len(own) == 0:
		r.hostWatch = hostWatch{}
		return
	case r.peers.Behind() && r.facts.Now().Mono-r.facts.Log().LastCommitAt() < session.StallTimeout: // still catching up
		r.hostWatch = hostWatch{}
		return
	case !r.keys.NeedsKeys():
		now.seq = own[0].ID.Seq
	default:
		now.from = r.hostWatch.awaited.from
		if now.from == 0 {
			now.from = r.facts.State().Head.Index
		}
		for _, m := range r.facts.State().Members {
			if m.Rejoined.Index > now.from {
				now.rejoined++
			}
		}
	}
	old := r.hostWatch.awaited
	sameEventWaits := old.host == host && len(own) > 0 && old.seq == own[0].ID.Seq
	if now.seq == 0 && sameEventWaits {
		r.hostWatch.awaited = now // its event still waits, and now it lacks keys too
		r.hostWatch.isFinal = true
	} else if now != old {
		r.hostWatch = hostWatch{awaited: now, since: r.facts.Now().Mono}
	}
	r.excuseStandstill()
	r.hostWatch.slow = r.elapsed(r.hostWatch.since, AttemptTimeout)
	r.hostWatch.failing = hasOtherHost && r.elapsed(r.hostWatch.since, HostFailureTimeout)
}

// excuseStandstill begins a wait for keys anew when the log advances after a standstill: voters may have held it up, and
// no host can supply keys meanwhile. It does so only once, or a host could withhold keys for ever by settling rarely.
func (r *Recovery) excuseStandstill() {
	w, movedAt := &r.hostWatch, r.facts.Log().LastCommitAt()
	hasStoodStill := movedAt-max(w.movedAt, w.since) >= AttemptTimeout
	if hasStoodStill && w.awaited.seq == 0 && !w.isFinal {
		w.since, w.isFinal = movedAt, true
	}
	w.movedAt = movedAt
}

// IsHostFailing reports whether this device has waited HostFailureTimeout for the Raft leader to supply MLS keys
// or to commit an event.
func (r *Recovery) IsHostFailing() bool { return r.hostWatch.failing }

// IsHostSlow reports whether this device has waited AttemptTimeout for the Raft leader to supply MLS keys or to
// commit an event.
func (r *Recovery) IsHostSlow() bool { return r.hostWatch.slow }

// isStuck reports whether the local log is behind the Raft leader's and has not advanced for session.StallTimeout.
func (r *Recovery) isStuck(host demes.DeviceID) bool {
	return host != r.facts.Self() && r.peers.SettledBy(host) > r.facts.State().Head.Index && r.elapsed(r.facts.Log().LastCommitAt(), session.StallTimeout)
}

// hasWorkingHost reports whether this device follows a working Raft leader: one that has not equivocated, commits
// events in time, and supplies missing log entries.
func (r *Recovery) hasWorkingHost() bool {
	host, known := r.hosts.CurrentHost()
	hasHonestHost := known && !r.hosts.DistrustsHost()
	return hasHonestHost && !r.IsHostFailing() && !r.isStuck(host)
}
