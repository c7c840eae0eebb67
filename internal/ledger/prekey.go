package ledger

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// mayUsePrekey reports whether author may add a device that has not asked for this chat. That takes the founder's own
// invite for that person. A prekey can be replayed, so it brings no device back, and replaces none.
func (s *State) mayUsePrekey(author demes.DeviceID, body *wire.JoinBody, device demes.DeviceID) bool {
	invite, sponsor := s.Invites[wire.HashOf(body.GetInviteKey())], s.Members[author]
	isFoundersOffer := invite != nil && invite.IsByName() && invite.Author == author && sponsor != nil && sponsor.Role == demes.RoleFounder
	_, wasMember := s.Gone[device]
	return s.Rules() >= wire.HistoryRules && isFoundersOffer && !wasMember && len(body.GetReplaces()) == 0
}
