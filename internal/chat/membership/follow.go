package membership

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// followInviteFor is how long the invite for a device that follows its person lasts, in ms.
const followInviteFor = 600_000

// follows reports whether a request is that of a device which follows its person back into the chat,
// or was let in again in another line. The log lets a former device in only by an invite, so it has signed with a key of its own, and
// asks for that to become one (docs/protocol.md#leaving).
func (m *Membership) follows(device demes.DeviceID, body *wire.JoinBody, ask *wire.JoinAsk) bool {
	_, hasKey := wire.Bytes32(body.GetInviteKey())
	withPerson := m.s.MayFollow(device) && m.s.PersonOf(device) == accountOf(body)
	elsewhere := m.Vouches(device, ask.GetCard().GetAdmission()) && !m.s.WasRemoved(accountOf(body))
	return hasKey && ask.GetReturns() && (withPerson || elsewhere) && m.s.State().MayInvite(m.s.Self())
}

// inviteFollower makes the key of such a request an invite for one device, unless that is under way.
func (m *Membership) inviteFollower(body *wire.JoinBody) *wire.JoinAnswer {
	if !m.mayBecomeValid(body) && len(m.outbox.Unsigned()) == 0 && len(m.s.State().Invites) < ledger.MaxInvites/2 {
		invite := &wire.Invite{InviteKey: body.GetInviteKey(), Uses: 1, NotAfterMs: max(m.s.Now().Wall, m.s.State().LogMs) + followInviteFor}
		if _, err := m.outbox.Submit(demes.KindInvite, wire.Marshal(invite), ""); err != nil {
			return refuse(demes.CodeRefused)
		}
	}
	return m.waitForInvite()
}
