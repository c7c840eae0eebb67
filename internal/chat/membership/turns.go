package membership

import (
	"cmp"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// A request by mail reaches all readers of its box at once, and only one commit of an epoch takes effect. So the members
// who are online take turns (spec/mail.md#joining-by-mail).

// turnDelay is how long a member leaves a request to each one before it, in ms.
const turnDelay = 3_000

// recordMailed records that an admitted request has come by mail. earlier is that device's last admission, or nil.
func (m *Membership) recordMailed(who, earlier *applicant, device demes.DeviceID, body *wire.JoinBody) {
	who.mailedAt = m.facts.Now().Mono
	if earlier != nil {
		who.mailedAt = earlier.mailedAt
	}
	if !m.facts.Config().Planted.Has(planted.Eager) {
		who.sponsors = m.sponsorsBefore(device, body)
	}
}

// sponsorsBefore returns the members who may add a device, and whose turn comes before this device's: the host, the
// invite's maker, the council and the rest, each in the order of their ids.
func (m *Membership) sponsorsBefore(device demes.DeviceID, body *wire.JoinBody) []demes.DeviceID {
	state, self := m.stateForJoins(), m.facts.Self()
	host, _ := m.hosts.CurrentHost()
	invite := state.Invites[wire.HashOf(body.GetInviteKey())]
	class := func(d demes.DeviceID) int {
		return slices.Index([]bool{d == host, invite != nil && d == invite.Author, state.Votes(d), true}, true)
	}
	return slices.DeleteFunc(demes.SortedDevices(state.Members), func(d demes.DeviceID) bool {
		isBefore := cmp.Or(cmp.Compare(class(d), class(self)), d.Compare(self)) < 0
		return !isBefore || !m.hosts.Online(d) || m.roster.IsOut(d) || state.CheckJoin(d, body, device) != ""
	})
}

// firstTurn returns when this device's turn comes for any admitted device, in monotonic ms.
func (m *Membership) firstTurn() int64 {
	first := int64(math.MaxInt64)
	for _, who := range m.admitted {
		at := who.mailedAt
		for _, d := range who.sponsors {
			if m.hosts.Online(d) {
				at += turnDelay
			}
		}
		first = min(first, at)
	}
	return first
}
