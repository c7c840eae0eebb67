package node

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// memberList says whose devices are in a chat. Any goroutine may read it, and none changes it.
type memberList struct {
	devices map[demes.DeviceID]*wire.DeviceCert // members, and keepers with a nil certificate
	vacant  []demes.AccountID                   // members whose revoked device is or was in the chat
}

// noteMembers tells the other parts of the node who is in the chat now.
func (r *runner) noteMembers() {
	c := r.chat
	next := &memberList{devices: map[demes.DeviceID]*wire.DeviceCert{}}
	if !c.Gone() || c.IsRevoked(c.Self) && c.State.IsMember(c.Self) { // a revoked device tells the members so
		for d, m := range c.State.Members {
			next.devices[d] = m.Cert
		}
		for d := range c.State.Keepers {
			next.devices[d] = nil
		}
	}
	if !c.Gone() && !c.IsKeeper() {
		next.vacant = c.PeopleWhoRevoked()
	}
	r.members.Store(next)
	r.news.wake()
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

// directory is the member lists of all chats, by device and by account.
type directory struct {
	chatsOf  map[demes.DeviceID]map[*memberList]bool
	accounts map[demes.DeviceID]demes.AccountID                      // of members
	people   map[demes.AccountID]map[demes.DeviceID]*wire.DeviceCert // their devices
}

// directory reads the member lists of all chats.
func (cs *chats) directory() directory {
	all := directory{
		chatsOf: map[demes.DeviceID]map[*memberList]bool{}, accounts: map[demes.DeviceID]demes.AccountID{},
		people: map[demes.AccountID]map[demes.DeviceID]*wire.DeviceCert{},
	}
	for _, r := range cs.runners() {
		if one := r.members.Load(); one != nil {
			all.add(one)
		}
	}
	return all
}

func (all directory) add(one *memberList) {
	for d, cert := range one.devices {
		if all.chatsOf[d] == nil {
			all.chatsOf[d] = map[*memberList]bool{}
		}
		all.chatsOf[d][one] = true
		if cert == nil {
			continue
		}
		account := wire.Certified(cert).Account
		if all.people[account] == nil {
			all.people[account] = map[demes.DeviceID]*wire.DeviceCert{}
		}
		all.accounts[d], all.people[account][d] = account, cert
	}
}

// meet reports whether two devices are in one chat.
func (all directory) meet(a, b demes.DeviceID) bool {
	for one := range all.chatsOf[a] {
		if all.chatsOf[b][one] {
			return true
		}
	}
	return false
}

// knows reports whether a device is in a chat with an account.
func (all directory) knows(device demes.DeviceID, account demes.AccountID) bool {
	for other := range all.people[account] {
		if all.meet(device, other) {
			return true
		}
	}
	return false
}
