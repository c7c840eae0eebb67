package membership

import (
	"cmp"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// MayLearnAddresses reports whether the sender of a join request may learn the members' network addresses, which
// requires an invite. The check works on keepers (storage-only peers) as well as on members.
func (m *Membership) MayLearnAddresses(from demes.DeviceID, request *wire.JoinRequest) bool {
	body, device, err := m.facts.Checker().OpenJoin(request)
	valid := err == nil && device == from && demes.ChatID(wire.HashOf(body.GetChat())) == m.facts.ChatID()
	if !valid || m.facts.Gone() {
		return false
	}
	key, invited := wire.Bytes32(body.GetInviteKey())
	if !invited || m.isFromRevokedDevice(body) || m.isBeingRemoved(accountOf(body)) {
		return false
	}
	// The invite must still be usable, unless the sender has already been admitted.
	if !m.roster.IsOut(device) || m.facts.State().Keepers[device] != nil {
		return true
	}
	invite := m.facts.State().Invites[key]
	usable := invite != nil && invite.UsesLeft > 0 && invite.NotAfter >= m.facts.Now().Wall
	return usable && !m.closedInvites()[key] && !m.IsUnapproved(body)
}

// SponsorOf returns the person by whose right a device asks to join: the maker of its invite, or its own person if that
// is a member. mayJoin is false if the request cannot succeed. The caller has verified the body.
func (m *Membership) SponsorOf(d demes.DeviceID, body *wire.JoinBody) (sponsor demes.AccountID, mayJoin bool) {
	state, account := m.facts.State(), accountOf(body)
	isForThisChat := demes.ChatID(wire.HashOf(body.GetChat())) == m.facts.ChatID()
	if !isForThisChat || m.isFromRevokedDevice(body) || m.isBeingRemoved(account) {
		return sponsor, false
	}
	key, _ := wire.Bytes32(body.GetInviteKey())
	invite := cmp.Or(state.Invites[key], m.UnsettledInvites()[key])
	isUsable := invite != nil && invite.UsesLeft > 0 && invite.NotAfter >= m.facts.Now().Wall
	if isUsable && !m.closedInvites()[key] && !m.isDeclined(body) {
		if invite.Lasting { // it belongs to the group
			return sponsor, true
		}
		return state.AccountOf(invite.Author), true
	}
	_, wasMember := state.Gone[d]
	for _, member := range state.Members {
		if member.Account == account && !member.Leaving {
			return account, state.IsMember(d) || !wasMember
		}
	}
	return sponsor, false
}
