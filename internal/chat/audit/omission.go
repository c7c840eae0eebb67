package audit

import "github.com/demes-chat/demes"

// pendingEvent is an event that has not settled, by its author's sequence number.
type pendingEvent struct {
	seq uint64
	at  int64 // Mono ms when it was first seen pending
}

// WatchHost asks for another host when this one leaves out what somebody wrote. An
// event counts if it could settle and has waited for IgnoredAfter. After half of that
// time the other voters are shown the event, because each of them has to see for
// itself.
func (a *Audit) WatchHost() {
	a.checkDoubt()
	host, known := a.hosts.CurrentHost()
	if !known || host == a.facts.Self() || a.facts.Pending().Len() == 0 || a.hosts.Raft().Group() == nil {
		a.oldest, a.lookAt = nil, 0
		return
	}
	if a.lookAt > a.facts.Now().Mono {
		return
	}
	a.lookAt = a.facts.Now().Mono + IgnoredAfter/10
	before := a.oldest
	a.oldest = map[demes.DeviceID]pendingEvent{}
	for d, log := range a.facts.Pending().Logs {
		first, since := log[0], before[d]
		if since.at == 0 || since.seq != first.ID.Seq || len(log) > IgnoredMost {
			since = pendingEvent{first.ID.Seq, a.facts.Now().Mono}
		}
		a.oldest[d] = since
		switch waited := a.facts.Now().Mono - since.at; {
		case waited < IgnoredAfter/2 || !a.couldSettle(first):
		case waited < IgnoredAfter:
			a.showCouncil(first) // each voter judges for itself
		default:
			a.hosts.Raft().Group().Complain(a.facts.Now(), host)
			if a.complainingSince <= a.facts.Log().MovedAt() {
				a.complainingSince = a.facts.Now().Mono
			}
		}
	}
}

// complainedInVain reports whether this voter has complained for InVain and nothing has
// settled since.
func (a *Audit) complainedInVain() bool {
	return a.complainingSince > a.facts.Log().MovedAt() && a.facts.Now().Mono-a.complainingSince >= InVain
}

// showCouncil sends an event to the voters that may not hold it.
func (a *Audit) showCouncil(e *demes.Event) {
	for _, d := range a.facts.State().Council {
		if d != a.facts.Self() && a.peers.SameLine(d) && a.peers.All()[d].Holds()[e.ID.Device] < e.ID.Seq {
			a.peers.SendEvents(d, []*demes.Event{e})
		}
	}
}

// couldSettle reports whether the host alone keeps an event from settling: its author
// is a member, all that it depends on is settled, and a commit can be processed.
func (a *Audit) couldSettle(e *demes.Event) bool {
	m := a.facts.State().Members[e.ID.Device]
	if m == nil || m.Leaving || e.ID.Seq != m.LastSeq+1 || !a.facts.State().DependenciesSettled(e.After) {
		return false
	}
	if e.Kind != demes.KindCommit {
		return true
	}
	good, can := a.keys.CheckCommit(e)
	return good && can
}
