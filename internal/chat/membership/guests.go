package membership

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// IsGuest reports whether a device may learn where the members are: its request has an invite that is open, or
// it was let in already. A keeper can tell that too.
func (m *Membership) IsGuest(from demes.DeviceID, request *wire.JoinRequest) bool {
	body, device, err := wire.OpenJoin(request)
	if err != nil || device != from || demes.ChatID(wire.HashOf(body.GetChat())) != m.facts.ChatID() || m.facts.Gone() {
		return false
	}
	key, invited := wire.Bytes32(body.GetInviteKey())
	if !invited || m.isOfRevoked(body) || m.isBeingRemoved(accountOf(body)) {
		return false
	}
	if !m.roster.IsOut(device) || m.facts.State().Keepers[device] != nil {
		return true
	}
	invite := m.facts.State().Invites[key]
	return invite != nil && invite.UsesLeft > 0 && invite.NotAfter >= m.facts.Now().Wall && !m.closed()[key]
}
