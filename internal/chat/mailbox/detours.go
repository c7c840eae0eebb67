package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A change of the relays has to travel by mail too, although those in use may be dead (spec/members.md#the-way-back).
// So the relays that are to come serve as spares.

// linkRelaysTTL is how long the relays of an invite link serve as spares, in ms.
const linkRelaysTTL = 2 * letterTTL

// choice caches the relays that the chat will have once its pending changes have settled.
type choice struct {
	relays []string
	log    progress
	own    uint64
}

// reviewChoice updates the cached choice of relays. With a host, a change settles without the help of mail.
func (m *Mailbox) reviewChoice() {
	c := &m.choice
	var relays []string
	_, hosted := m.hosts.CurrentHost()
	switch {
	case hosted:
		c.log = progress{}
	case c.log == m.progress() && c.own == m.outbox.LastOwn():
		return
	default:
		c.log, c.own = m.progress(), m.outbox.LastOwn()
		relays = m.pendingRelays()
	}
	if !slices.Equal(relays, c.relays) {
		c.relays = relays
		m.planChanged()
	}
}

// pendingRelays returns the relays that a pending change names, or nil if there is none.
func (m *Mailbox) pendingRelays() []string {
	relays := m.ProvisionalRelays(m.contents.Views().Provisional().Unsettled)
	if slices.Equal(relays, m.Relays()) {
		return nil
	}
	return relays
}

// RelaysInUse returns the relays and spares at which the members read.
func (m *Mailbox) RelaysInUse() []string {
	if len(m.Relays()) == 0 {
		return nil
	}
	return slices.Concat(m.Relays(), m.Spares())
}

// hasMissedOff reports whether a member does not know that the mailbox is off. Nothing is repeated while it is, so
// each letter of such a member counts as a request for that news.
func (m *Mailbox) hasMissedOff(d demes.DeviceID, r *recipient) bool {
	return !m.IsOn() && !m.roster.IsOut(d) && !r.reads(m.stored.newest())
}

// lastOpen returns the newest box that has relays, or nil.
func (k *storedState) lastOpen() *box {
	for _, b := range slices.Backward(k.Boxes) {
		if len(b.Relays) > 0 {
			return b
		}
	}
	return nil
}

// detours returns the relays to which the chat may be moving.
func (m *Mailbox) detours() []string {
	all := union(m.choice.relays, m.stored.LinkRelays)
	for _, l := range m.stored.Leads {
		all = union(all, l.Relays)
	}
	return all
}

// FollowLink makes this device look for the others at the relays of an invite link that the user has opened.
func (m *Mailbox) FollowLink(relays []string) {
	k := &m.stored
	if k.lastOpen() != nil && wire.ValidRelays(relays) {
		k.LinkRelays, k.LinkAt, k.changed = relays, m.wall(), true
		m.planChanged()
	}
}

// FollowWelcome takes the newest box from the answer to such a link, if this device has no mailbox or an earlier one that
// is off. It cannot verify where that box began, so any box in its later log supersedes it.
func (m *Mailbox) FollowWelcome(from demes.DeviceID, boxes []*wire.Mailbox) {
	if len(m.Relays()) > 0 || len(boxes) == 0 {
		return
	}
	info, head, off := boxes[len(boxes)-1], m.facts.State().Head.Index, m.stored.newest()
	if off != nil && info.GetIndex() <= off.Index {
		return
	}
	info.Index, info.Seen = min(info.GetIndex(), head), min(info.GetSeen(), head)
	if off != nil && off.Index == head && len(info.GetRelays()) > 0 { // of two boxes at one index, the first would count
		off.Index--
	}
	m.acceptBox(from, info, true)
}
