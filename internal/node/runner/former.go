package runner

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
)

// Limits on connections to former members. A removed device has to learn of its removal over a connection to a
// peer that no longer shares the chat with it.
const (
	// formerGracePeriod is how long such a connection may last, in milliseconds: enough for some round trips and a
	// slow disk.
	formerGracePeriod = 10_000
	// formerCooldown is the time until a former member may reconnect, in milliseconds. One that has learned of its
	// removal does not reconnect; a hostile one must not be able to watch when this device is online.
	formerCooldown = 600_000
	// maxFormer limits how many of a chat's most recent former members may connect.
	maxFormer = 16
)

// former limits the time that former members of a chat may be connected.
type former struct {
	until map[demes.DeviceID]int64 // Mono ms when each former member's grace period ends
	next  int64                    // Mono ms when allow has to be called again; 0: never
}

// formerMembers returns the chat's revoked and most recently departed devices, which may connect briefly to learn
// that they were removed.
func formerMembers(c *chat.Chat, connected map[demes.DeviceID]bool) []demes.DeviceID {
	// If this device is itself no longer a member, its connected peers are treated as the former members.
	if phase := c.Facts().Phase(); (phase == demes.PhaseLeft || phase == demes.PhaseRemoved) && len(c.Links().Contacts()) == 0 {
		return slices.Collect(maps.Keys(connected))
	}
	gone := c.Facts().State().Gone
	out := slices.Collect(maps.Keys(gone))
	slices.SortFunc(out, func(a, b demes.DeviceID) int {
		return cmp.Or(cmp.Compare(gone[b].Index, gone[a].Index), a.Compare(b))
	})
	return append(c.Roster().RevokedMembers(), out[:min(len(out), maxFormer)]...)
}

// allow returns the subset of the given ex-members from which the chat accepts a connection now. It limits each
// ex-member to a short connection, followed by a cooldown. up is the set of connected peers, and now is in
// monotonic ms.
func (p *former) allow(devices []demes.DeviceID, up map[demes.DeviceID]bool, now int64) map[demes.DeviceID]bool {
	before := p.until
	p.until, p.next = map[demes.DeviceID]int64{}, 0
	allowed := map[demes.DeviceID]bool{}
	for _, d := range devices {
		until, known := before[d]
		if up[d] && (!known || now >= until+formerCooldown) {
			until, known = now+formerGracePeriod, true
		}
		switch {
		case !known || now >= until+formerCooldown:
			allowed[d] = true
			continue
		case now < until:
			allowed[d] = true
			p.next = session.Earlier(p.next, until)
		default:
			p.next = session.Earlier(p.next, until+formerCooldown)
		}
		p.until[d] = until
	}
	return allowed
}
