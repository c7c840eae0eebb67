package membership

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// maxCancelled bounds the cancelled invites that a device stores: enough for all open invites at each of several
// removals. The log has revoked older ones long ago.
const maxCancelled = 4 * ledger.MaxInvites

// Invite is an invite with its public key.
type Invite struct {
	Key [32]byte
	ledger.Invite
}

// Invites returns the chat's usable invites, sorted by expiry. It includes this device's invites that are not
// committed yet.
func (m *Membership) Invites() []Invite {
	closed := m.closedInvites()
	now := ledger.NextLogMs(m.facts.State().LogMs, m.facts.Now().Wall)
	return slices.DeleteFunc(m.knownInvites(), func(i Invite) bool { return closed[i.Key] || i.NotAfter < now })
}

// OthersPendingInvites returns the usable invites of other devices that are not committed yet, sorted by expiry. This
// device cannot revoke them before they are.
func (m *Membership) OthersPendingInvites() (out []Invite) {
	closed := m.closedInvites()
	for key, invite := range m.PendingInvites() {
		isKnown := invite.Author == m.facts.Self() || m.facts.State().Invites[key] != nil
		if !isKnown && !closed[key] && invite.NotAfter >= m.facts.Now().Wall {
			out = append(out, Invite{key, *invite})
		}
	}
	slices.SortFunc(out, byExpiry)
	return out
}

func byExpiry(a, b Invite) int {
	return cmp.Or(cmp.Compare(a.NotAfter, b.NotAfter), slices.Compare(a.Key[:], b.Key[:]))
}

// CancelInvite cancels an open invite. Only its author, the founder and admins may do so.
func (m *Membership) CancelInvite(invite Invite) error {
	if err := m.outbox.CheckWritable(); err != nil {
		return err
	}
	if !m.MayRevoke(m.facts.Self(), &invite.Invite) {
		return demes.ProblemOf(demes.CodeNotAllowed, "You may not cancel this link", demes.Wordsf("Cancel it on the device of %s that made it, or ask the founder or an admin.", m.roster.Name(invite.Author)))
	}
	m.cancel(invite.Key, false)
	m.revokeCancelled()
	return nil
}

// MayRevoke reports whether a device may revoke an invite: the one to which it belongs, an admin or the founder. The
// invite is nil if it is unknown.
func (m *Membership) MayRevoke(revoker demes.DeviceID, invite *ledger.Invite) bool {
	member := m.facts.State().Members[revoker]
	isOwner := invite != nil && invite.BelongsTo(revoker)
	return member != nil && (isOwner || member.Role != demes.RoleMember)
}

// Cancelled returns the cancellation record of the invite with the given public key, or nil if it was not
// cancelled.
func (m *Membership) Cancelled(key [32]byte) *wire.CancelledInvite {
	for _, i := range m.roster.Excluded().GetInvites() {
		if slices.Equal(i.GetInviteKey(), key[:]) {
			return i
		}
	}
	return nil
}

// knownInvites returns the committed invites and this device's own uncommitted ones, sorted by expiry.
func (m *Membership) knownInvites() (out []Invite) {
	for key, invite := range m.facts.State().Invites {
		out = append(out, Invite{key, *invite})
	}
	for _, payload := range m.unsettledPayloads(demes.KindInvite) {
		i := &wire.Invite{}
		_ = wire.Unmarshal(payload, i) // this device encoded it
		if key, ok := wire.Bytes32(i.GetInviteKey()); ok && m.facts.State().Invites[key] == nil {
			out = append(out, Invite{key, *m.facts.State().InviteOf(m.facts.Self(), i)})
		}
	}
	slices.SortFunc(out, byExpiry)
	return out
}

// unsettledPayloads returns the payloads of this device's uncommitted events of the given kind, including those
// not signed yet.
func (m *Membership) unsettledPayloads(kind demes.Kind) (payloads [][]byte) {
	for _, e := range m.facts.Pending().Logs[m.facts.Self()] {
		if e.Kind == kind && e.ID.Seq > m.lastSettled() {
			payloads = append(payloads, e.Payload)
		}
	}
	for _, item := range m.outbox.Unsigned() {
		if item.Kind == kind {
			payloads = append(payloads, item.Payload)
		}
	}
	return payloads
}

// lastSettled returns the sequence number of this device's last committed event.
func (m *Membership) lastSettled() uint64 {
	if me := m.facts.State().Members[m.facts.Self()]; me != nil {
		return me.LastSeq
	}
	return m.facts.State().Gone[m.facts.Self()].LastSeq
}

// closedInvites returns the keys of all cancelled invites. The set includes invites that pending events will
// cancel, and invites created by devices that are out.
func (m *Membership) closedInvites() map[[32]byte]bool {
	out := map[[32]byte]bool{}
	for _, i := range m.roster.Excluded().GetInvites() {
		key, _ := wire.Bytes32(i.GetInviteKey())
		out[key] = true
	}
	for key, invite := range m.facts.State().Invites {
		isAuthorOut := m.facts.State().IsMember(invite.Author) && m.roster.IsOut(invite.Author)
		out[key] = out[key] || isAuthorOut && !invite.Lasting
	}
	for _, log := range m.facts.Pending().Logs {
		for _, e := range log {
			if key, _, counts := m.parseRevoke(e); counts {
				out[key] = true
			}
			m.addClosedByRemoval(e, out)
		}
	}
	return out
}

// addClosedByRemoval marks invites as closed (cancelled) in the given set, if the pending event removes a person
// from the chat and will thereby cancel them.
func (m *Membership) addClosedByRemoval(e *demes.Event, closed map[[32]byte]bool) {
	commit := &wire.Commit{}
	if !slices.ContainsFunc(m.roster.RemovalsIn(e), (*wire.Removal).GetPerson) || wire.Unmarshal(e.Payload, commit) != nil {
		return
	}
	for key, invite := range m.facts.State().Invites {
		isAfterRemoval := commit.GetRevokedOwn() && invite.Author == e.ID.Device
		closed[key] = closed[key] || invite.EndsWithRemoval() && !isAfterRemoval
	}
}

// parseRevoke decodes an event that revokes an invite. It returns the invite's key, whether a member's removal
// caused the revocation, and whether the event is well formed and authorized.
func (m *Membership) parseRevoke(e *demes.Event) (key [32]byte, removal, valid bool) {
	revoke := &wire.Revoke{}
	if e.Kind != demes.KindRevoke || wire.Unmarshal(e.Payload, revoke) != nil {
		return key, false, false
	}
	key, valid = wire.Bytes32(revoke.GetInviteKey())
	// The invite need not be committed yet, because recovery from a partition can reorder events.
	return key, revoke.GetRemoval(), valid && m.MayRevoke(e.ID.Device, m.facts.State().Invites[key])
}

// inviteSettled cancels a newly settled (committed) invite if its author was unaware that someone had been removed
// from the chat. The author might have sent the invite link to the removed person.
func (m *Membership) inviteSettled(e *demes.Event) {
	missed := func(r *wire.Removal) bool {
		unseen := m.wasUnawareOf(e, r)
		head := m.facts.State().Head
		return unseen && r.GetIndex() < head.Index && r.GetIndex() <= m.facts.Lines().SharedUpTo(r.GetLine(), head.Line)
	}
	made := &wire.Invite{}
	if !slices.ContainsFunc(m.roster.Excluded().GetRemovals(), missed) || wire.Unmarshal(e.Payload, made) != nil {
		return
	}
	if m.facts.State().InviteOf(e.ID.Device, made).EndsWithRemoval() {
		m.cancel(wire.HashOf(made.GetInviteKey()), true)
	}
}

// wasUnawareOf reports whether r removes a person, and the author of e had not seen that when it wrote e.
func (m *Membership) wasUnawareOf(e *demes.Event, r *wire.Removal) bool {
	return r.GetPerson() && wire.Device(r.GetBy()) != e.ID.Device && m.roster.SeenBy(e) < r.GetIndex()
}

// cancelAll cancels every invite for which couldKnow returns true. It is called when a person is removed, for the
// invites whose links that person may have.
func (m *Membership) cancelAll(couldKnow func(Invite) bool) {
	for _, i := range m.knownInvites() {
		if i.EndsWithRemoval() && couldKnow(i) && !m.facts.Config().Planted.Has(planted.Ajar) {
			m.cancel(i.Key, true)
		}
	}
}

// cancelIfReplaced cancels this device's invites for people, once the user has accepted a chat that replaces this one.
func (m *Membership) cancelIfReplaced() {
	if m.roster.Successor() == "" {
		return
	}
	for _, i := range m.knownInvites() {
		isInCharge := i.BelongsTo(m.facts.Self()) || i.Lasting && m.MayRevoke(m.facts.Self(), &i.Invite)
		if isInCharge && !i.Keeper {
			m.cancel(i.Key, false)
		}
	}
}

// cancel marks the invite with the given key as cancelled, persists that, and notifies the UI. removal is true if
// the removal of a person caused it.
func (m *Membership) cancel(key [32]byte, removal bool) {
	if m.Cancelled(key) != nil {
		return
	}
	all := m.roster.Excluded().Invites
	m.roster.SetCancelled(append(all[max(0, len(all)+1-maxCancelled):],
		&wire.CancelledInvite{InviteKey: key[:], Removal: removal, Line: m.facts.State().Head.Line, Index: m.facts.State().Head.Index}))
	m.saveExclusions()
	m.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// revokeCancelled submits a revoke event for each locally cancelled invite, so that all devices refuse the invite.
// It skips invites that this device may not revoke, and those whose revoke event is in flight.
func (m *Membership) revokeCancelled() {
	if len(m.roster.Excluded().GetInvites()) == 0 {
		return
	}
	underWay := map[string]bool{}
	for _, payload := range m.unsettledPayloads(demes.KindRevoke) {
		underWay[string(payload)] = true
	}
	for _, i := range m.knownInvites() {
		why := m.Cancelled(i.Key)
		payload := wire.Marshal(&wire.Revoke{InviteKey: i.Key[:], Removal: why.GetRemoval()})
		if why == nil || underWay[string(payload)] || !m.MayRevoke(m.facts.Self(), &i.Invite) {
			continue
		}
		if _, err := m.outbox.Submit(demes.KindRevoke, payload, ""); err != nil {
			m.enforced = false // Enforce submits the rest when the outbox has room
			return
		}
	}
}
