package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Watch records that the user looks at the chat, for the next heartbeat.WatchLease ms. The host can see the quicker
// heartbeats, so a chat that the user has blocked or not accepted is never watched.
func (l *Links) Watch(now demes.Now) {
	l.owner.SetNow(now)
	if !l.roster.IsSilent() {
		l.watch.Renew()
	}
}

// reviewWatch has all voters probe the host if it is overdue in a watched chat.
func (l *Links) reviewWatch() {
	if !l.watch.Update() {
		return
	}
	l.heartbeat.Alarm()
	state := l.facts.State()
	host := state.Host
	// A withdrawn suspicion alarms a voter, and counts towards no majority.
	alert := &wire.Suspicion{Term: state.Term, Suspect: host[:], Withdrawn: true}
	for _, d := range state.Council {
		if l.peers.SameLine(d) {
			l.peers.Send(d, &wire.Frame{Kind: &wire.Frame_Suspicion{Suspicion: alert}})
		}
	}
}
