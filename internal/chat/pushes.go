package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/server"
)

// Pushes returns the pushes that this device sends as the chat's server.
func (c *Chat) Pushes() *server.Pushes { return c.pushes }

// recordForPushes passes an event, which may be nil, to both sides of a server's pushes if it is a message.
func recordForPushes(c *Chat, e *demes.Event) {
	if e != nil && e.Kind == demes.KindMessage {
		c.pushes.AddMessage(e.ID)
		c.pushNotes.AddMessage(e.ID)
	}
}

// awaitedVoters returns the unlinked browsers for whose votes a join or removal waits.
func awaitedVoters(c *Chat) (awaited []demes.DeviceID) {
	if c.facts.Mode() != demes.ModeProvisional || c.hosts.WaitsFor().Needed == 0 {
		return nil
	}
	if len(removedPeople(c))+len(joiningPeople(c)) == 0 && !membersChanging(c) {
		return nil
	}
	for _, d := range c.hosts.ActingVoters() {
		isAway := d != c.facts.Self() && !c.peers.Present(d)
		if isAway && c.facts.State().Members[d].IsBrowser() {
			awaited = append(awaited, d)
		}
	}
	return awaited
}
