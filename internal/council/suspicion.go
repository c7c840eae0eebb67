package council

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Waits of the failure detector, in ms (docs/protocol.md#election).
const (
	// minSilence and maxSilence bound the silence after which a device is suspected.
	// Below, ordinary jitter would move the host; above, nobody would wait.
	minSilence = 300
	maxSilence = 5000
	// repeatSuspicion is the time until a suspicion is repeated. It doubles up to
	// maxRepeatSuspicion. Messages get lost, and nothing else repeats this one.
	repeatSuspicion    = int64(500)
	maxRepeatSuspicion = int64(4000)
	// suspicionLife is how long another device's suspicion counts: two repetitions.
	suspicionLife = 10_000
	// presence is how long a silent device counts as one that has just fallen silent.
	// After that it is simply offline.
	presence = 10_000
	// stallDoubt is how long a device doubts itself after it was stopped. By then it
	// has read what arrived meanwhile.
	stallDoubt = 2500
	// maxInterval bounds the interval that a beat can announce.
	maxInterval = 60_000

	// never is a time before all others.
	never = int64(-1) << 40
)

// timeout returns how long the device may be silent before it is suspected: three and a
// half beats, or more if its beats come late.
func (p *peer) timeout(beat int64) int64 {
	if p.interval > 0 {
		beat = p.interval
	}
	return p.patience(beat)
}

func (p *peer) patience(beat int64) int64 {
	return min(max(beat*5/2+max(beat, p.late), minSilence), maxSilence)
}

// Await says since when this device has waited for the host to put something into the
// order; 0: it does not wait. While it waits, all send each other quick beats, so the
// silence of a device shows as soon as in a chat that always has them.
func (g *Group) Await(now demes.Now, since int64) {
	if g.election.awaits != since {
		g.clock(now)
		g.election.awaits = since
		g.watch()
	}
}

// silence returns from when on the silence of a device counts that was heard last at the
// given time, and how long it may last.
func (g *Group) silence(p *peer, heard int64) (from, most int64) {
	most = p.timeout(g.cfg.Beat)
	if since := g.election.awaits; since != 0 {
		// On slow links the first quick beats take longer than δ allows for by default.
		asked, quick := max(heard, since), p.patience(g.cfg.Beat)+g.election.delta-DefaultDelta
		if asked+quick < heard+most {
			return asked, quick
		}
	}
	return heard, most
}

// noteBeat notes a beat that announces the next one. A beat that comes later than twice
// the timeout ends an outage. It says nothing about how late the next ones will be.
func (p *peer) noteBeat(now, interval int64) {
	if gap := now - p.beatAt; p.beatAt > 0 && p.interval > 0 && !p.gone && gap <= 2*p.timeout(p.interval) {
		// It fades by a 64th with each beat, so that one bad second is forgotten in a
		// minute.
		p.late = max(p.late-(p.late+63)/64, gap-p.interval)
	}
	p.beatAt, p.interval = now, min(max(interval, 1), maxInterval)
}

// Heard notes that a beat of a device has arrived, and that the next one follows in
// intervalMs.
func (g *Group) Heard(now demes.Now, from demes.DeviceID, intervalMs uint32) {
	g.clock(now)
	if p := g.member(from); p != nil {
		p.noteBeat(g.now, int64(intervalMs))
		g.hear(p)
		g.watch()
		g.due = g.nextDeadline() // whoever tells many beats at once was not stopped between them
	}
}

// Confirmed notes that a device says in its beat that it is host of this line in this
// term. The chat leaves out claims that most of the council contradicts, because a
// device that joins the council takes the log from the confirmed host.
func (g *Group) Confirmed(now demes.Now, from demes.DeviceID, term uint64) {
	g.clock(now)
	p := g.member(from)
	if p == nil || p.gone || term < g.view.term || term >= maxTerm || !g.alive() {
		return
	}
	g.hear(p)
	if g.IsHost() {
		g.wake() // the leader of a later term answers this host's next beat with it
		return
	}
	g.watch() // a host that fell silent is forgotten before another one is believed
	if !g.believes(p.id, term) {
		return
	}
	if g.view.lead != 0 && g.view.lead != p.id {
		_ = g.do(func() error { return g.node.ForgetLeader() })
	}
	e := &g.election
	e.hostHeard, e.suspectedAt, e.lastLead, e.lastTerm = g.now, never, p.id, term
	g.watch()
	if (g.view.lead != p.id || g.missedCommit()) && g.expectsLog() && g.now >= e.askedAt+g.cfg.Beat {
		e.askedAt = g.now
		g.sendSuspicion(p.id, true)
	}
}

// missedCommit reports whether the host has fallen quiet while entries are not committed here. It says
// only once what is committed, and that may have been lost. A device that complains does not ask for it,
// because that would withdraw the complaint.
func (g *Group) missedCommit() bool {
	e := &g.election
	return g.view.commit < g.log.last() && g.now >= e.appendedAt+3*g.cfg.Beat && g.now >= e.complainsUntil
}

// believes reports whether a device may be host of a term, as it says.
func (g *Group) believes(id, term uint64) bool {
	switch {
	case id == g.view.lead:
		return true
	case g.view.lead != 0 && g.expectsLog():
		return false // this device hears its own host
	case term == g.guard.leaderTerm && id != g.guard.leader:
		return false
	case g.mayVote(id):
		return term >= g.election.lastTerm || g.election.suspecting
	}
	return g.election.suspecting && !g.knowsCouncil()
}

// expectsLog reports whether the host should send the log to this device by Raft.
func (g *Group) expectsLog() bool {
	if len(g.council) == 0 {
		return g.IsVoter()
	}
	return slices.Contains(g.council, g.self)
}

// Suspicion takes another member's word that it has no host, or that it has one again.
// The host answers with a heartbeat, which ends a false suspicion.
func (g *Group) Suspicion(now demes.Now, from demes.DeviceID, m *wire.Suspicion) {
	g.clock(now)
	p := g.member(from)
	if p == nil || !g.alive() {
		return
	}
	g.hear(p)
	known := g.now < p.suspects
	p.suspects = 0
	if !m.GetWithdrawn() {
		p.suspects = g.now + suspicionLife
		if !known && g.election.suspecting && !g.mayVote(p.id) {
			g.sendSuspicion(p.id, false) // it may be a candidate, and does not know yet that this device has no host either
		}
	}
	g.answerNow()
	g.watch()
}

// doubtsItself reports whether the silence of a suspect may be this device's own fault:
// it was stopped for a while, or more than half of the others fell silent at the same
// time.
func (g *Group) doubtsItself(suspect uint64) bool {
	if g.now < g.election.doubtsUntil {
		return true
	}
	present, silent := 0, 0
	for id, p := range g.peers {
		if id == g.self || id == suspect || p.gone || g.now-p.heard > presence {
			continue
		}
		present++
		if g.silent(p) {
			silent++
		}
	}
	return 2*silent > present
}

// hostSilentAt returns when the host is suspected if it stays silent. It takes twice as
// long while this device doubts itself.
func (g *Group) hostSilentAt() int64 {
	host := g.peer(g.election.lastLead)
	from, most := g.silence(host, g.election.hostHeard)
	if g.now >= from+most && g.doubtsItself(host.id) {
		most *= 2
	}
	return from + most
}

// silent reports whether a device is not connected, or silent for longer than its
// timeout.
func (g *Group) silent(p *peer) bool {
	from, most := g.silence(p, p.heard)
	return p.gone || g.now > from+most
}

// sendSuspicion tells a device that this one suspects its host, or no longer does.
func (g *Group) sendSuspicion(to uint64, withdrawn bool) {
	suspect := g.device(g.election.lastLead)
	g.out.messages = append(g.out.messages, Message{To: g.device(to), Suspicion: &wire.Suspicion{
		Term: g.view.term, Suspect: suspect[:], Withdrawn: withdrawn,
	}})
}

// tellVoters sends the suspicion to everybody who may have a vote: the voters of this
// device's Raft log and of the settled log, the last host, and all who suspect, too,
// because they may ask for votes.
func (g *Group) tellVoters(withdrawn bool) {
	to := append(slices.Concat(g.voterIDs(), g.council), g.election.lastLead)
	for id, p := range g.peers {
		if g.now < p.suspects {
			to = append(to, id)
		}
	}
	slices.Sort(to)
	for _, id := range slices.Compact(to) {
		if id != g.self && id != 0 {
			g.sendSuspicion(id, withdrawn)
		}
	}
}
