package mailbox

import (
	"slices"

	"github.com/demes-chat/demes/internal/wire"
)

// A change of the relays has to travel by mail too, although those in use may be dead (spec/mail.md#the-way-back).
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
func (bs *Boxes) reviewChoice() {
	c := &bs.choice
	var relays []string
	_, hosted := bs.hosts.CurrentHost()
	switch {
	case hosted:
		c.log = progress{}
	case c.log == bs.progress() && c.own == bs.outbox.LastOwn():
		return
	default:
		c.log, c.own = bs.progress(), bs.outbox.LastOwn()
		relays = bs.pendingRelays()
	}
	if !slices.Equal(relays, c.relays) {
		c.relays = relays
		bs.planChanged()
	}
}

// pendingRelays returns the relays that a pending change names, or nil if there is none.
func (bs *Boxes) pendingRelays() []string {
	relays := bs.ProvisionalRelays(bs.contents.Views().Provisional().Unsettled)
	if slices.Equal(relays, bs.Relays()) {
		return nil
	}
	return relays
}

// RelaysInUse returns the relays and spares at which the members read.
func (bs *Boxes) RelaysInUse() []string {
	if len(bs.Relays()) == 0 {
		return nil
	}
	return slices.Concat(bs.Relays(), bs.Spares())
}

// detours returns the relays to which the chat may be moving.
func (bs *Boxes) detours() []string {
	all := union(bs.choice.relays, bs.stored.LinkRelays)
	for _, l := range bs.stored.Leads {
		all = union(all, l.Relays)
	}
	return all
}

// FollowLink makes this device look for the others at the relays of an invite link that the user has opened.
func (bs *Boxes) FollowLink(relays []string) {
	if bs.lastOpen() != nil && wire.ValidRelays(relays) {
		bs.stored.LinkRelays, bs.stored.LinkAt = relays, bs.wall()
		bs.signals.markChanged()
		bs.planChanged()
	}
}
