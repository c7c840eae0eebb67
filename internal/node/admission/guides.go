package admission

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/wire"
)

// Contacts are the devices to which a guest can send its join request. An invite link lists some, and each of them
// can refer the guest to more (spec/members.md#finding-members).

const (
	// maxLinkKeepers and maxLinkName limit the keepers in an invite link and the characters of each name, so that the
	// link fits into a QR code.
	maxLinkKeepers = 2
	maxLinkName    = 20
	// maxReferred limits the members that a join response lists.
	maxReferred = 10
)

// guestContacts returns the devices to which an invitee can send a join request: up to maxMembers members,
// starting with this device, and then a few storage-only peers. Each member's name is included for display to the
// invitee.
func (iv *Inviter) guestContacts(c *chat.Chat, maxMembers int) []*wire.Contact {
	contacts := directory.Contacts(c, iv.cfg.Addresses(), maxMembers)
	for _, one := range contacts {
		one.Name = nameInLink(c, wire.Device(one.GetDevice()))
	}
	contacts[0].Keeper = c.Facts().IsKeeper()
	return iv.appendKeepers(c, contacts)
}

// nameInLink returns a member's name, shortened to maxLinkName.
func nameInLink(c *chat.Chat, d demes.DeviceID) string {
	name := []rune(c.Roster().Name(d))
	if len(name) > maxLinkName {
		name = append(name[:maxLinkName-1], '…')
	}
	return string(name)
}

// appendKeepers appends up to maxLinkKeepers of the chat's keepers to a list of members.
func (iv *Inviter) appendKeepers(c *chat.Chat, contacts []*wire.Contact) []*wire.Contact {
	members := len(contacts)
	for _, d := range c.Servers().ActiveKeepers() {
		if d != iv.cfg.Me.Device && len(contacts) < members+maxLinkKeepers {
			addresses := links.TrimAddresses(c.Facts().State().Keepers[d].Addresses)
			contacts = append(contacts, &wire.Contact{Device: d[:], Keeper: true, Addresses: addresses, WakesGuests: d == c.PushMemos().Pusher()})
		}
	}
	return contacts
}

// addReferrals adds other devices' addresses to the response to a join request, so that the invitee can try them
// when this device cannot admit it right away.
func (iv *Inviter) addReferrals(c *chat.Chat, from demes.DeviceID, request *wire.JoinAsk, response *wire.JoinAnswer) {
	// A storage-only peer can never admit anybody, so it counts as making the invitee wait.
	waits := response.GetState() == wire.JoinAnswer_WAITING || c.Facts().IsKeeper()
	if !waits || request.GetAdvert() != nil || !c.Membership().MayLearnAddresses(from, request.GetRequest()) {
		return
	}
	response.Contacts = iv.guestContacts(c, maxReferred)
	if c.Facts().IsKeeper() {
		response.State, response.Code = wire.JoinAnswer_REFERRED, ""
	}
}

// NeedsThisDevice reports whether an invite link works only while this device is online. That is the case if the
// link lists no other device and no relay, and the DHT is disabled.
func (iv *Inviter) NeedsThisDevice(link string) bool {
	read, err := wire.GetLink(link)
	if err != nil || len(read.GetContacts()) != 1 {
		return false
	}
	return len(read.GetContacts()[0].GetRelays()) == 0 && !iv.cfg.Network.Settings().DHT
}
