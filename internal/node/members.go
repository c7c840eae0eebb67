package node

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/devices"
)

// memberList says whose devices are in a chat. Any goroutine may read it, and none changes it.
type memberList struct {
	devices devices.Members
	vacant  []demes.AccountID // members whose revoked device is or was in the chat
}

// noteMembers tells the other parts of the node who is in the chat now.
func (r *runner) noteMembers() {
	c := r.chat
	next := &memberList{devices: devices.Members{}}
	if !c.Facts().Gone() || c.Roster().IsRevoked(c.Facts().Self()) && c.Facts().State().IsMember(c.Facts().Self()) { // a revoked device tells the members so
		for d, m := range c.Facts().State().Members {
			next.devices[d] = m.Cert
		}
		for d := range c.Facts().State().Keepers {
			next.devices[d] = nil
		}
	}
	if !c.Facts().Gone() && !c.Facts().IsKeeper() {
		next.vacant = c.Roster().PeopleWhoRevoked()
	}
	r.members.Store(next)
	r.news.Wake()
	if r.drive != nil {
		r.inDrive.Store(driveView(c, r.me.Device))
		r.drive.Wake()
	}
}

// tellRevoked tells the chat of revocations that are new to it.
func (r *runner) tellRevoked(now demes.Now) {
	all := r.revocations.Devices()
	if len(all) == r.revoked {
		return
	}
	r.revoked, r.contacts.stale = len(all), true
	if r.chat.Revoked(now, all) {
		r.feed.Build(r.chat) // offers go by the last view
	}
}

// memberLists returns who is in each of the user's chats.
func (cs *chats) memberLists() (all []devices.Members) {
	for _, r := range cs.runners() {
		if one := r.members.Load(); one != nil {
			all = append(all, one.devices)
		}
	}
	return all
}

// wakeAll has each chat take new revocations and this device's power before its next input.
func (cs *chats) wakeAll() {
	for _, r := range cs.running() {
		r.inbox.wake()
	}
}
