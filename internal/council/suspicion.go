package council

import (
	"slices"

	"github.com/demes-chat/demes/internal/wire"
)

// Timing of suspicions (reports that the host seems to have failed), in ms (spec/log.md#election).
const (
	// minResendDelay and maxResendDelay bound the exponential backoff with which a suspicion is resent. Messages get
	// lost, and no other layer retransmits this one.
	minResendDelay = int64(500)
	maxResendDelay = int64(4000)
	// resendTimeout is how long a suspicion is resent after the last activity. From then on this device only replies
	// to the suspicions of others, once per replyInterval, so a council without a quorum sends nothing.
	resendTimeout = 20_000
	replyInterval = suspicionTTL / 2
	// suspicionTTL is how long another device's suspicion is valid: two resends.
	suspicionTTL = 10_000
	// staleCouncilTimeout is how long this device can be without a host before it assumes that its list of voters may
	// be stale. An election among the known voters takes less.
	staleCouncilTimeout = 5_000
)

// hostHealthy reports whether the last known leader is connected, has been heard from within its timeout, and has
// not been deposed. As a side effect it bans a leader that a majority wants replaced.
func (e *election) hostHealthy() bool {
	unheardSinceSuspicion := e.replica.view.lead == 0 && e.hostHeard <= e.suspectedAt
	if unheardSinceSuspicion || e.banIfDeposed() || e.banned(e.lastLead) {
		return false
	}
	return !e.peers.get(e.lastLead).disconnected && e.clock.now < e.hostDeadline()
}

// hostDeadline returns the time at which the host (Raft leader) will be suspected of failure, unless it is heard
// from before then.
func (e *election) hostDeadline() int64 {
	host := e.peers.get(e.lastLead)
	at := e.detector.suspectAt(host, e.hostHeard)
	// If its heartbeats have stopped claiming the leadership, wait at most maxSilence ms after the last one.
	if host.beatAt > e.hostHeard && host.interval >= maxSilence {
		return min(at, host.beatAt+maxSilence)
	}
	return at
}

// recordActivity records that something has just happened that may let an election succeed, such as a reconnect.
// This restarts the period during which this device resends its reports of a failed leader.
func (e *election) recordActivity() { e.activityAt = e.clock.now }

// shouldResend reports whether this device should keep resending its leader-failure report. Only a voter resends.
// It stops resendTimeout after the last change that could let an election succeed, such as a reconnect.
func (e *election) shouldResend() bool {
	return e.isVoter() && max(e.repeatAt, e.clock.now) < e.activityAt+resendTimeout
}

// isVoter reports whether this device is a Raft voter, according to either its Raft configuration or the chat's
// committed state. Only voters report a failed leader unprompted, which avoids needless alerts.
func (e *election) isVoter() bool { return e.replica.isKnownVoter(e.self) }

// suspect marks the leader as suspected of failure and notifies the voters. From then on this device may vote for
// another leader.
func (e *election) suspect() {
	e.suspecting, e.suspectedAt, e.repeats = true, e.clock.now, 0
	e.repeatAt = e.clock.now + minResendDelay
	e.recordActivity()
	if e.replica.view.lead != 0 {
		e.replica.forgetLeader()
	}
	e.broadcastSuspicion(false)
}

// suspects reports whether the voter id currently suspects that the leader has failed, or has asked to replace it.
func (e *election) suspects(id uint64) bool {
	if id == e.self {
		return e.suspecting || e.complaining()
	}
	return e.clock.now < e.suspectsUntil[id]
}

// handleSuspicion records that a member suspects the Raft leader of failure or, if withdrawn is set, no longer
// does. If this device suspects the leader too, it may reply with its own failure report, in case the member lacks
// it.
func (e *election) handleSuspicion(from uint64, withdrawn bool) {
	if withdrawn {
		e.forgetSuspicion(from)
		return
	}
	known := e.suspects(from)
	e.suspectsUntil[from] = e.clock.now + suspicionTTL
	mayCampaign := !known && !e.replica.isKnownVoter(from) // and does not know yet that this device has no host either
	mayForget := !e.shouldResend() && (e.suspicionSentAt[from] == 0 || e.clock.now >= e.suspicionSentAt[from]+replyInterval)
	if e.suspecting && (mayCampaign || mayForget) {
		e.sendSuspicion(from, false)
	}
}

// forgetSuspicion deletes a member's report that the leader seems to have failed. The parameter is the member's
// Raft id.
func (e *election) forgetSuspicion(of uint64) { delete(e.suspectsUntil, of) }

// connected sends this device's leader-failure report to the member id, which has just connected. It does so only
// if the leader is currently suspected of failure and both devices are voters.
func (e *election) connected(id uint64) {
	e.recordActivity()
	suspectsAsVoter := e.suspecting && e.isVoter()
	if suspectsAsVoter && e.replica.alive() && e.replica.isKnownVoter(id) {
		e.sendSuspicion(id, false)
	}
}

// acceptsHostClaim reports whether the claim of device id to be the Raft leader of term is plausible.
func (e *election) acceptsHostClaim(id, term uint64, termHasOtherLeader bool) bool {
	switch {
	case id == e.replica.view.lead:
		return true
	case e.replica.view.lead != 0 && e.replica.expectsLog():
		return false // this device already follows another leader
	case termHasOtherLeader:
		return false
	case e.replica.isKnownVoter(id):
		return term >= e.lastTerm || e.suspecting
	}
	return e.suspecting && !e.knowsCouncil()
}

// follow accepts host as the Raft leader of the given term. It is called when host has announced its leadership
// outside Raft, in an application-level heartbeat.
func (e *election) follow(host, term uint64) {
	r, now := e.replica, e.clock.now
	if r.view.lead != 0 && r.view.lead != host {
		r.forgetLeader()
	}
	e.hostHeard, e.suspectedAt = now, never
	e.recordHost(host, term)
	e.update()
	// Ask for a Raft heartbeat if RawNode does not know this leader yet, or may have missed a commit index.
	needsHeartbeat := r.view.lead != host || e.missedCommit()
	askedLately := now < e.heartbeatRequestedAt+e.clock.beat
	if needsHeartbeat && r.expectsLog() && !askedLately {
		e.heartbeatRequestedAt = now
		e.sendSuspicion(host, true)
	}
}

// missedCommit reports whether this device may have missed an update of the commit index, and should ask the
// leader for it. The sign is that the leader has stopped sending entries while some are still uncommitted here.
func (e *election) missedCommit() bool {
	uncommitted := e.replica.view.commit < e.replica.log.last()
	hostIsQuiet := e.clock.now >= e.appendedAt+3*e.clock.beat
	// Do not ask while this device wants the leader replaced, because asking would withdraw that complaint.
	return uncommitted && hostIsQuiet && !e.complaining()
}

// knowsCouncil reports whether this device's list of Raft voters can be assumed to be current. It is false while a
// change of voters is in progress. It is also false after a long time without a leader, because this device may
// have missed a change.
func (e *election) knowsCouncil() bool {
	longWithoutHost := e.suspecting && e.clock.now >= e.suspectedAt+staleCouncilTimeout
	return !longWithoutHost && e.replica.councilsAgree()
}

// sendSuspicion queues a report for one member that the leader seems to have failed. If withdrawn is set, the
// message retracts that report instead.
func (e *election) sendSuspicion(to uint64, withdrawn bool) {
	suspect := e.peers.device(e.lastLead)
	e.suspicionSentAt[to] = e.clock.now
	e.out.send(Message{To: e.peers.device(to), Suspicion: &wire.Suspicion{
		Term: e.replica.view.term, Suspect: suspect[:], Withdrawn: withdrawn,
	}})
}

// broadcastSuspicion notifies the voters that the Raft leader seems to have failed. If withdrawn is set, it
// retracts that report instead.
func (e *election) broadcastSuspicion(withdrawn bool) {
	// Include the leader itself, and voters that are being added or removed.
	to := append(slices.Concat(e.replica.voterIDs(), e.replica.council), e.lastLead)
	// Include other members that suspect the leader, because they may request votes.
	for id, until := range e.suspectsUntil {
		if e.clock.now < until {
			to = append(to, id)
		}
	}
	slices.Sort(to)
	for _, id := range slices.Compact(to) {
		toldLately := e.suspicionSentAt[id] != 0 && e.clock.now < e.suspicionSentAt[id]+suspicionTTL
		isPeer := id != e.self && id != 0
		needsWithdrawal := withdrawn && toldLately
		if isPeer && (e.isVoter() || needsWithdrawal) {
			e.sendSuspicion(id, withdrawn)
		}
	}
}
