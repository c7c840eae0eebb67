package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
)

// UsesServer reports whether the chat's mailbox is at its own server, was there before it was turned off, or is moving
// there by a link that the user has opened. That needs no consent to public relays (spec/server.md#consent).
func (m *Mailbox) UsesServer() bool {
	k := &m.stored
	last := k.lastOpen()
	if last == nil { // a device that is out still posts its farewell
		farewell := m.slips[Short].Next()
		return farewell != nil && demes.HasServerRelay(farewell.Relays)
	}
	return demes.HasServerRelay(last.Relays) || demes.HasServerRelay(k.LinkRelays)
}

// UsesOnlyServers reports whether no letter can go to a public relay, so that the budgets for those do not apply.
func (m *Mailbox) UsesOnlyServers() bool {
	all := slices.Concat(m.Relays(), m.Spares())
	return len(all) > 0 && !slices.ContainsFunc(all, func(url string) bool { return !demes.IsServerRelay(url) })
}
