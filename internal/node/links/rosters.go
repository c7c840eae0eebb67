package links

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes/internal/wire"
)

// roster returns the chat's current devices other than this one. A device maps to true if it is a keeper
// (storage-only peer). table.mu must be held.
func (c *Chat) roster() wire.Roster {
	roster := make(wire.Roster, len(c.contacts.Addresses))
	for d := range c.contacts.Addresses {
		if !c.contacts.Former[d] && !c.contacts.Borrowed[d] && d != c.table.self {
			roster[d] = c.contacts.Keepers[d]
		}
	}
	return roster
}

// setRosters passes the chats' member lists to the transport, if they have changed. The transport uses the lists
// to choose a peer that relays this device's connections during low-power sleep.
func (d *Dialer) setRosters(rosters []wire.Roster) {
	if !slices.EqualFunc(rosters, d.rosters, maps.Equal) {
		d.rosters = rosters
		d.network.SetRosters(rosters)
	}
}
