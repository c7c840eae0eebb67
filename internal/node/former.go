package node

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
)

// Limits of connections to former members. Whoever was removed has to learn it over a
// connection to somebody who is not their contact any more.
const (
	// formerFor is how long such a connection may stay, in milliseconds: enough for some
	// round trips and a slow disk.
	formerFor = 10_000
	// formerAgain is when a former member may connect again, in milliseconds. One that has
	// learned it does not; a hostile one must not watch when this device is online.
	formerAgain = 600_000
	// maxFormer bounds the former members of a chat that may connect: the latest ones.
	maxFormer = 16
)

// former limits the time that former members of a chat may be connected.
type former struct {
	until map[demes.DeviceID]int64 // Mono ms when the time of a former member ends
	next  int64                    // Mono ms when allow has to be called again; 0: never
}

// formerMembers returns devices that may still have to learn that they do not share the chat
// with this one any more: revoked members and the latest former ones, or, if this device itself is out,
// everybody to whom it is connected. up are the connected contacts.
func formerMembers(c *chat.Chat, up map[demes.DeviceID]bool) []demes.DeviceID {
	if phase := c.Facts().Phase(); (phase == demes.PhaseLeft || phase == demes.PhaseRemoved) && len(c.Links().Contacts()) == 0 {
		return slices.Collect(maps.Keys(up))
	}
	gone := c.Facts().State().Gone
	out := slices.Collect(maps.Keys(gone))
	slices.SortFunc(out, func(a, b demes.DeviceID) int {
		return cmp.Or(cmp.Compare(gone[b].Index, gone[a].Index), a.Compare(b))
	})
	return append(c.Roster().RevokedMembers(), out[:min(len(out), maxFormer)]...)
}

// allow returns the former members that may be connected now. The time of each starts when it
// connects.
func (p *former) allow(devices []demes.DeviceID, up map[demes.DeviceID]bool, now int64) map[demes.DeviceID]bool {
	before := p.until
	p.until, p.next = map[demes.DeviceID]int64{}, 0
	allowed := map[demes.DeviceID]bool{}
	for _, d := range devices {
		until, known := before[d]
		if up[d] && (!known || now >= until+formerAgain) {
			until, known = now+formerFor, true
		}
		switch {
		case !known || now >= until+formerAgain:
			allowed[d] = true
			continue
		case now < until:
			allowed[d] = true
			p.next = session.Earlier(p.next, until)
		default:
			p.next = session.Earlier(p.next, until+formerAgain)
		}
		p.until[d] = until
	}
	return allowed
}
