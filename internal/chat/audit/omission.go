package audit

import "github.com/demes-chat/demes"

// pendingEvent identifies an author's oldest pending event by its sequence number.
type pendingEvent struct {
	seq uint64
	at  int64 // Mono ms when it was first seen pending
}

// WatchHost guards against censorship by the host (Raft leader). It calls for a new leader if a valid event has
// been left out of the log for OmissionTimeout.
func (a *Audit) WatchHost() {
	a.checkDispute()
	host, known := a.hosts.CurrentHost()
	hostIsOther := known && host != a.facts.Self()
	if !hostIsOther || a.facts.Pending().Len() == 0 || a.hosts.Raft().Group() == nil {
		a.oldest, a.nextCheckAt = nil, 0
		return
	}
	if a.nextCheckAt > a.facts.Now().Mono {
		return
	}
	a.nextCheckAt = a.facts.Now().Mono + OmissionTimeout/10
	before := a.oldest
	a.oldest = map[demes.DeviceID]pendingEvent{}
	for d, log := range a.facts.Pending().Logs {
		first, since := log[0], before[d]
		if since.at == 0 || since.seq != first.ID.Seq || len(log) > FloodThreshold {
			since = pendingEvent{first.ID.Seq, a.facts.Now().Mono}
		}
		a.oldest[d] = since
		switch waited := a.facts.Now().Mono - since.at; {
		case waited < OmissionTimeout/2 || !a.couldSettle(first):
		case waited < OmissionTimeout:
			a.sendToVoters(first) // so that each voter can observe the omission for itself
		default:
			a.hosts.Raft().Group().Complain(a.facts.Now(), host)
			if a.complainingSince <= a.facts.Log().LastCommitAt() {
				a.complainingSince = a.facts.Now().Mono
			}
		}
	}
}

// complaintTimedOut reports whether this voter has been demanding a new Raft leader for ComplaintTimeout, with no
// entry committed in that time.
func (a *Audit) complaintTimedOut() bool {
	return a.complainingSince > a.facts.Log().LastCommitAt() && a.facts.Now().Mono-a.complainingSince >= ComplaintTimeout
}

// sendToVoters sends an event to each Raft voter that may not have it yet.
func (a *Audit) sendToVoters(e *demes.Event) {
	for _, d := range a.facts.State().Council {
		if d != a.facts.Self() && a.peers.SameLine(d) && a.peers.All()[d].Holds()[e.ID.Device] < e.ID.Seq {
			a.peers.SendEvents(d, []*demes.Event{e})
		}
	}
}

// couldSettle reports whether e is ready for the Raft leader to commit. Its author must be a member, and all its
// dependencies committed. If it is an MLS commit, this device must be able to process it.
func (a *Audit) couldSettle(e *demes.Event) bool {
	m := a.facts.State().Members[e.ID.Device]
	isAuthorsNext := m != nil && !m.Leaving && e.ID.Seq == m.LastSeq+1
	if !isAuthorsNext || !a.roster.MayOrder(e) || !a.facts.State().DependenciesSettled(e.After) {
		return false
	}
	if e.Kind != demes.KindCommit {
		return true
	}
	good, can := a.keys.CheckCommit(e)
	return good && can
}
