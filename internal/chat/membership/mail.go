package membership

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// By mail, each round of the log costs a visit of the voters. So a commit may add a guest whose invite is still
// pending: it depends on that invite, and both settle in one round (spec/mail.md#joining-by-mail).

// stateForJoins returns the chat state against which join requests are validated. While the mailbox is open, it
// includes the pending invites.
func (m *Membership) stateForJoins() *ledger.State {
	state := m.clockCorrectedState()
	if !m.facts.Mail().Open {
		return state
	}
	invites := m.PendingInvites()
	maps.Copy(invites, state.Invites)
	state.Invites = invites
	return state
}

// PendingInvites returns, by public key, the pending invites of all members that a new commit of this device would
// follow. It omits those that a removal or their author is about to cancel.
func (m *Membership) PendingInvites() map[[32]byte]*ledger.Invite {
	if len(m.roster.PendingRemovals()) > 0 {
		return map[[32]byte]*ledger.Invite{}
	}
	return m.unsettledInvites(false)
}

// UnsettledInvites is PendingInvites with those that work only once they have settled, or that a removal will cancel.
func (m *Membership) UnsettledInvites() map[[32]byte]*ledger.Invite { return m.unsettledInvites(true) }

func (m *Membership) unsettledInvites(evenAfterCommit bool) map[[32]byte]*ledger.Invite {
	out := map[[32]byte]*ledger.Invite{}
	for author, log := range m.facts.Pending().Logs {
		if m.facts.State().MayInvite(author) && !m.roster.IsOut(author) {
			maps.Copy(out, m.invitesIn(log, evenAfterCommit))
		}
	}
	return out
}

// invitesIn returns the invites that the pending events of one author create and do not revoke. It skips those whose
// author had missed a removal. Without evenAfterCommit, it also skips those after a commit, on which no event may depend.
func (m *Membership) invitesIn(log []*demes.Event, evenAfterCommit bool) map[[32]byte]*ledger.Invite {
	out, afterCommit := map[[32]byte]*ledger.Invite{}, false
	for _, e := range log {
		switch e.Kind {
		case demes.KindCommit:
			afterCommit = !evenAfterCommit
		case demes.KindRevoke:
			key, _, _ := m.parseRevoke(e)
			delete(out, key)
		case demes.KindInvite:
			i := &wire.Invite{}
			missedRemoval := slices.ContainsFunc(m.roster.Excluded().GetRemovals(), func(r *wire.Removal) bool { return m.wasUnawareOf(e, r) })
			if afterCommit || wire.Unmarshal(e.Payload, i) != nil {
				continue
			}
			invite := m.facts.State().InviteOf(e.ID.Device, i)
			isCancelled := missedRemoval && invite.EndsWithRemoval()
			lacksRight := invite.Lasting && !m.roster.HasAdminRights(e.ID.Device, 0)
			if key, ok := wire.Bytes32(i.GetInviteKey()); ok && !isCancelled && !lacksRight {
				out[key] = invite
			}
		}
	}
	return out
}

// MailAddress stands for the address of a device whose request has come by mail.
const MailAddress = "relay"

// hasGuestsToAdd reports whether an admitted device needs a commit of this one. It does not if a commit that adds it
// already waits in the mailbox for a host. Only one commit of an epoch takes effect, so a further one has them all.
func (m *Membership) hasGuestsToAdd() bool {
	_, hosted := m.hosts.CurrentHost()
	if hosted || !m.facts.Mail().Open || len(m.admitted) == 0 {
		return len(m.admitted) > 0
	}
	added := m.joinServer.beingAddedFrom(m.facts.State().Epoch)
	for d := range m.admitted {
		if !added[d] {
			return true
		}
	}
	return false
}

// IsJoining reports whether this device has admitted a device, or a pending commit adds it.
func (js *JoinServer) IsJoining(device demes.DeviceID) bool {
	return js.membership.IsAdmitted(device) || js.isBeingAdded(device)
}

// isHeldOpen reports whether the invite of a request has expired, and is good only because log time stands still.
func (js *JoinServer) isHeldOpen(body *wire.JoinBody) bool {
	if js.facts.Mail().HoldMs == 0 {
		return false
	}
	invite := js.membership.stateForJoins().Invites[wire.HashOf(body.GetInviteKey())]
	return invite != nil && invite.NotAfter < js.facts.Now().Wall
}

// IsSpent reports whether an invite that has once settled can no longer let the device in: it is used up, revoked or
// expired by the log's clock. No later entry changes that, so the answer needs no host.
func (js *JoinServer) IsSpent(key []byte, device demes.DeviceID) bool {
	state := js.membership.clockCorrectedState()
	invite := state.Invites[wire.HashOf(key)]
	isOpen := invite != nil && invite.NotAfter >= state.LogMs
	mayGetIn := state.Members[device] != nil || js.isBeingAdded(device)
	return !isOpen && !mayGetIn && !js.isInvitePending(key)
}
