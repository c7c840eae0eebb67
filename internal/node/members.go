package node

import (
	"iter"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/devices"
)

// memberList is an immutable snapshot of the devices in a chat. Any goroutine may read it.
type memberList struct {
	devices devices.Members
	vacant  []demes.AccountID                  // members whose revoked device is or was in the chat
	active  map[demes.DeviceID]demes.AccountID // the members that are not revoked; nil if this device is out
	people  map[demes.AccountID][]memberDevice // likewise, and also those that are leaving
	ownGone map[demes.DeviceID]bool            // the user's former devices
	isLive  bool
	sinceMs int64 // log time at which its longest-standing device was added
}

// memberDevice is a device in a memberList.
type memberDevice struct {
	id        demes.DeviceID
	isBrowser bool
}

// cacheMembers stores a snapshot of the chat's members for other goroutines to read. It then wakes two of those
// readers: the file replicator, and the syncer that propagates device revocations.
func (r *runner) cacheMembers() {
	c := r.chat
	next := &memberList{devices: devices.Members{}}
	// A revoked device keeps the list, to notify the members of its revocation.
	isRevokedMember := c.Facts().Gone() && c.Roster().IsRevoked(c.Facts().Self()) && c.Facts().State().IsMember(c.Facts().Self())
	if !c.Facts().Gone() || isRevokedMember {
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
	next.isLive = c.Facts().Phase() == demes.PhaseLive
	if next.isLive || c.Facts().Phase() == demes.PhaseLobby {
		next.active, next.people, next.sinceMs = activeMembers(c), devicesByAccount(c), earliestJoin(c)
	}
	next.ownGone = ownFormerDevices(c)
	r.members.Store(next)
	r.hasStrandedGuest.Store(next.isLive && !c.Facts().IsKeeper() && len(strandedGuests(c)) > 0)
	r.deviceUpdates.Wake()
	if r.drive != nil {
		r.inDrive.Store(replicationInfo(c, r.me.Device))
		r.drive.Wake()
	}
}

func activeMembers(c *chat.Chat) map[demes.DeviceID]demes.AccountID {
	active := map[demes.DeviceID]demes.AccountID{}
	for d, m := range c.Facts().State().Members {
		if !m.Leaving && !c.Roster().IsRevoked(d) {
			active[d] = m.Account
		}
	}
	return active
}

func ownFormerDevices(c *chat.Chat) map[demes.DeviceID]bool {
	own := map[demes.DeviceID]bool{}
	for d := range c.Facts().State().Gone {
		if c.Roster().PersonOf(d) == c.Roster().PersonOf(c.Facts().Self()) {
			own[d] = true
		}
	}
	return own
}

func earliestJoin(c *chat.Chat) int64 {
	at := int64(math.MaxInt64)
	for _, m := range c.Facts().State().Members {
		at = min(at, m.SinceMs)
	}
	return at
}

func devicesByAccount(c *chat.Chat) map[demes.AccountID][]memberDevice {
	members, people := c.Facts().State().Members, map[demes.AccountID][]memberDevice{}
	for _, d := range demes.SortedDevices(members) {
		if m := members[d]; !c.Roster().IsRevoked(d) {
			people[m.Account] = append(people[m.Account], memberDevice{id: d, isBrowser: m.IsBrowser()})
		}
	}
	return people
}

// isLive reports whether this device is in the chat, and the chat has started. Any goroutine may call it.
func (r *runner) isLive() bool {
	in := r.members.Load()
	return in != nil && in.isLive
}

// sharedDevices yields an account's devices that share a chat with this device, once for each chat. It skips revoked
// devices and keepers.
func (cs *chats) sharedDevices(account demes.AccountID) iter.Seq[memberDevice] {
	return func(yield func(memberDevice) bool) {
		for _, r := range cs.runners() {
			in := r.members.Load()
			if in == nil {
				continue
			}
			for _, d := range in.people[account] {
				if !yield(d) {
					return
				}
			}
		}
	}
}

// mailReaders returns the devices that can get a dispatch through this chat's mailbox, with their accounts. Any
// goroutine may call it.
func (r *runner) mailReaders() map[demes.DeviceID]demes.AccountID {
	in := r.members.Load()
	if in == nil || !in.isLive || len(r.mail.Relays(r.id)) == 0 {
		return nil
	}
	return in.active
}

// accountOfMember returns the account of a device that shares a chat with this one, and is not revoked.
func (cs *chats) accountOfMember(d demes.DeviceID) (account demes.AccountID, known bool) {
	for _, r := range cs.runners() {
		if in := r.members.Load(); in != nil && !known {
			account, known = in.active[d]
		}
	}
	return account, known
}

// cacheSleepers stores which members and keepers save power, for other goroutines to read.
func (r *runner) cacheSleepers(c *chat.Chat) {
	state, asleep := c.Facts().State(), map[demes.DeviceID]bool{}
	for _, d := range slices.Concat(demes.SortedDevices(state.Members), demes.SortedDevices(state.Keepers)) {
		if c.Hosts().IsAsleep(d) {
			asleep[d] = true
		}
	}
	r.sleepers.Store(&asleep)
}

// applyRevocations tells the chat which devices have been removed from their accounts. It does nothing if that set
// has not grown since the last call.
func (r *runner) applyRevocations(now demes.Now) {
	all := r.revocations.Devices()
	if len(all) == r.revoked {
		return
	}
	r.revoked, r.contacts.stale = len(all), true
	r.chat.Mailbox().Revocations().Set(r.revocations.All())
	if r.chat.SetRevoked(now, all) {
		r.cacheMembers() // before this turn's operations complete: offers rely on it
		r.feed.Build(r.chat)
	}
}

// memberLists returns the member devices of each of the user's chats.
func (cs *chats) memberLists() (all []devices.Members) {
	for _, r := range cs.runners() {
		if one := r.members.Load(); one != nil {
			all = append(all, one.devices)
		}
	}
	return all
}

// wakeAll wakes every chat's goroutine. Each chat then picks up node-wide changes, such as revoked devices or a
// new power state, before it handles further input.
func (cs *chats) wakeAll() {
	for _, r := range cs.listed() {
		r.inbox.wake()
	}
}
