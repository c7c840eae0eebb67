package heartbeat

import (
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// WatchLease is how long a chat counts as watched after a request, in ms. Clients renew it every 10 s.
const WatchLease = 25_000

// Watch monitors the host closely while a user looks at the chat (spec/log.md#watching).
type Watch struct {
	facts *session.Facts
	peers *session.Peers

	until     int64 // Mono ms when the lease of this device's user expires; 0: there is none
	since     int64 // Mono ms since when this device monitors the host closely; 0: it does not
	alertedAt int64 // Mono ms when the host was last reported overdue
}

// NewWatch returns the watch of a chat that nobody looks at.
func NewWatch(facts *session.Facts, peers *session.Peers) *Watch {
	return &Watch{facts: facts, peers: peers}
}

// Renew starts or extends the lease of this device's user.
func (w *Watch) Renew() { w.until = w.facts.Now().Mono + WatchLease }

// IsLeased reports whether this device's user looks at the chat.
func (w *Watch) IsLeased() bool { return w.until != 0 }

// IsOn reports whether this device monitors the host closely, for its own user or the host's.
func (w *Watch) IsOn() bool { return w.since != 0 }

// Interval returns the heartbeat interval to request from the host, in ms. Non-voters of a large chat get a longer
// one, since all of them may be watching.
func (w *Watch) Interval() uint32 {
	if w.votes() {
		return wire.WatchedBeat
	}
	return uint32(min(w.facts.ScaledInterval(wire.WatchedBeat), wire.SlowBeat))
}

func (w *Watch) votes() bool { return w.facts.State().Votes(w.facts.Self()) }

// Update expires the lease, and turns the watch on or off. It returns true, once for each silence, if the host is
// overdue. The caller must then have the voters probe it.
func (w *Watch) Update() (overdue bool) {
	now := w.facts.Now().Mono
	if now >= w.until {
		w.until = 0
	}
	if !w.isWanted() {
		w.since = 0
	} else if w.since == 0 {
		w.since = now
	}
	at := w.overdueAt()
	if at == 0 || now < at {
		return false
	}
	w.alertedAt = now
	return true
}

// isWanted reports whether somebody watches, and another device hosts over a link that does not sleep.
func (w *Watch) isWanted() bool {
	host := w.facts.State().Host
	p := w.peers.All()[host]
	if p == nil || host == w.facts.Self() || w.facts.Gone() {
		return false
	}
	watchedAtHost := p.Hosting().GetWatched() && w.votes()
	return (w.IsLeased() || watchedAtHost) && !w.peers.EitherSleeps(host)
}

// overdueAt returns when the host will have missed three and a half heartbeats, in Mono ms, or 0 if that needs no
// report.
func (w *Watch) overdueAt() int64 {
	p := w.peers.All()[w.facts.State().Host]
	if !w.IsOn() || p == nil {
		return 0
	}
	silentSince := max(p.LastBeatAt(), w.since)
	// A voter's own failure detector takes over as soon as the host has adopted the interval.
	detectorSuffices := w.votes() && (p.Interval() <= wire.WatchedBeat || !p.Connected())
	if detectorSuffices || w.alertedAt > silentSince {
		return 0
	}
	return silentSince + int64(w.Interval())*7/2
}

// Due returns when Update must next be called, in Mono ms, or 0 if never.
func (w *Watch) Due() int64 { return session.Earlier(w.until, w.overdueAt()) }
