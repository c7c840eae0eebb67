package outbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// SetRole gives all devices of an account a role. An admin can make a member an admin. The founder can give any role,
// and becomes an admin by giving their own.
func (o *Outbox) SetRole(account demes.AccountID, role demes.Role) error {
	state := o.facts.State()
	me, target := state.Members[o.facts.Self()], state.FirstDeviceOf(account)
	isHandover := role == demes.RoleFounder
	switch {
	case role != demes.RoleAdmin && role != demes.RoleMember && !isHandover:
		return demes.Problem(demes.CodeBadInput, "There is no such role", "Choose admin, member or founder.")
	case me != nil && me.Role == demes.RoleFounder && account == me.Account:
		return demes.Problem(demes.CodeBadInput, "The founder's own role cannot change", "Choose another member.")
	case me == nil || !state.MayGiveRole(me, account, role):
		return feature.NeedsRole(demes.RoleFounder, demes.ProblemOf(demes.CodeNotAllowed, "Only the founder can change roles", demes.Wordsf("Ask %s.", o.roster.Name(state.Founder))))
	case target == nil || o.roster.WasRemoved(account) || o.roster.PendingRemovalOf(target.Device) != nil:
		return demes.Problem(demes.CodeUnknownMember, "There is no such member", "See who is a member with: demes member list.")
	case isHandover && (state.Rules() < wire.HistoryRules || target.IsRequested() || o.hasOpenRemoval()):
		return demes.Problem(demes.CodeWrongPhase, "The group cannot be handed over yet", "Try again when all changes of its members are complete.")
	}
	if isHandover && target.Role == demes.RoleMember { // only an admin can become the founder
		if err := o.submitRole(account, demes.RoleAdmin); err != nil {
			return err
		}
	}
	return o.submitRole(account, role)
}

func (o *Outbox) submitRole(account demes.AccountID, role demes.Role) error {
	_, err := o.Submit(demes.KindRole, wire.Marshal(&wire.Role{Account: account[:], Role: ledger.RoleNumber(role)}), "")
	return err
}

// hasOpenRemoval reports whether a removed device is still a member. Its removal may need the founder's rank.
func (o *Outbox) hasOpenRemoval() bool {
	for _, m := range o.facts.State().Members {
		if !m.Leaving && o.roster.RemovalOf(m) != nil {
			return true
		}
	}
	return len(o.roster.PendingRemovals()) > 0
}
