package server

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// DrainCallers returns the password of each device that may use this server's relay for calls, if they have changed
// since the last call. A device loses its password as soon as the server knows of its removal.
func (a *Announcer) DrainCallers() (passwords map[demes.DeviceID]string, hasChanged bool) {
	if a.facts.Config().Server.Calls.Port == 0 || a.areCallersCurrent() {
		return nil, false
	}
	a.callers, passwords = map[demes.DeviceID]uint64{}, map[demes.DeviceID]string{}
	for d, m := range a.facts.State().Members {
		if a.mayCall(d) {
			a.callers[d], passwords[d] = m.SinceIndex, a.callPassword(d)
		}
	}
	return passwords, true
}

func (a *Announcer) mayCall(d demes.DeviceID) bool { return !a.facts.Gone() && !a.roster.IsOut(d) }

func (a *Announcer) areCallersCurrent() bool {
	count := 0
	for d, m := range a.facts.State().Members {
		if !a.mayCall(d) {
			continue
		}
		count++
		if a.callers[d] != m.SinceIndex {
			return false
		}
	}
	return count == len(a.callers)
}

func (a *Announcer) callPassword(d demes.DeviceID) string {
	return wire.CallPassword(a.facts.Config().Key, a.facts.ChatID(), d, a.facts.State().Members[d].SinceIndex)
}

// callRelayFor returns the relay as it is offered to a member's device, or nil if the server has none.
func (a *Announcer) callRelayFor(d demes.DeviceID) *wire.CallRelay {
	own := a.facts.Config().Server.Calls
	if own.Port == 0 {
		return nil
	}
	return &wire.CallRelay{
		Port: uint32(own.Port), Closed: own.IsClosed, OverTls: own.OverTLS, Username: wire.CallUser(a.facts.ChatID(), d), Password: a.callPassword(d),
	}
}
