package directory

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/wire"
)

// MaxLinkContacts limits the members in an invite link: with five, the newcomer can join while the inviter and three
// others are offline.
const MaxLinkContacts = 5

// Contacts returns up to limit members to which a device can send a join request. This device comes first, with the
// given addresses. Then come the steady host, the Raft leader, in a chat with a mailbox the other voters, the online members by election
// priority, and the rest.
func Contacts(c *chat.Chat, addresses []string, limit int) []*wire.Contact {
	state, self := c.Facts().State(), c.Facts().Self()
	var order, voters []demes.DeviceID
	if steady := c.Hosting().SteadyHost(); !steady.IsZero() {
		order = append(order, steady)
	}
	if host, known := c.Hosts().CurrentHost(); known && !c.Facts().Gone() {
		order = append(order, host)
	}
	// By mail, a joiner believes only the devices that are listed, and waits for the voters.
	if len(courier.Chosen(c)) > 0 {
		voters = state.Council
	}
	ranked := c.Peers().Succession()
	online := slices.DeleteFunc(slices.Clone(ranked), func(d demes.DeviceID) bool { return !c.IsOnline(d) })
	order = slices.Concat(order, voters, online, ranked, demes.SortedDevices(state.Members))

	contacts := []*wire.Contact{{Device: self[:], Addresses: links.TrimAddresses(addresses), Votes: slices.Contains(voters, self)}}
	isListed := map[demes.DeviceID]bool{self: true}
	for _, d := range order {
		m := state.Members[d]
		isContact := m.IsEligible() && !c.Roster().IsRevoked(d)
		if !isContact || isListed[d] || len(contacts) >= limit {
			continue
		}
		isListed[d] = true
		contacts = append(contacts, &wire.Contact{Device: d[:], Addresses: links.TrimAddresses(m.Addresses), Votes: slices.Contains(voters, d)})
	}
	return contacts
}
