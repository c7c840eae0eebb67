package membership

import (
	"errors"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// A log can be rolled back, and a commit can be void. So each device stores removals and cancelled invites (its
// exclusions) separately, and reconciles the log with them as far as it has the right (spec/members.md#removals).

// Restore loads the persisted membership state after a restart: this device's proof of membership, the member
// removals and the cancelled invites.
func (m *Membership) Restore(values journal.Values) error {
	m.restoreEnded(values)
	m.joinServer.restoreDeclined(values)
	return errors.Join(m.joinServer.restoreAdmission(values[valueAdmission]), m.joinServer.restoreBases(values[ValueBases]), m.restoreExcluded(values))
}

// restoreExcluded loads the member removals and cancelled invites from the persisted values.
func (m *Membership) restoreExcluded(values journal.Values) error {
	if m.facts.Config().Planted.Has(planted.Fickle) {
		return nil
	}
	return wire.Unmarshal(values[session.ValueExcluded], m.roster.Excluded())
}

// Inherit carries this device's stored member removals and cancelled invites over when it rejoins a chat. stayed
// is true if the device was a member throughout; otherwise the stored data may be outdated and is discarded.
func (m *Membership) Inherit(values journal.Values, stayed bool) {
	// The removals received on rejoining are kept in either case.
	told := m.roster.Excluded().GetRemovals()
	if !stayed || m.restoreExcluded(values) != nil {
		m.roster.Excluded().Reset()
	}
	m.storeRemovals(told)
	m.reviewReturns(nil)
	m.saveExclusions()
}

// Unsettle handles a rollback of the log by clearing the queue of members to remove, which may now be wrong.
// Enforce and the Raft leader refill the queue.
func (m *Membership) Unsettle() {
	m.enforced = false
	// The rollback may have restored a removed member, or made a departing member's last events pending again.
	clear(m.removals)
}

// saveExclusions persists the member removals and cancelled invites, and makes the next Enforce call check the log
// against them.
func (m *Membership) saveExclusions() {
	m.enforced = false
	m.roster.SaveExcluded()
}

// Settled records the member removals and invite cancellations that a newly settled (committed) event causes.
//
// The event may be nil. voidReason says why the event had no effect, and is normally empty. removals must be the
// result of calling RemovalsIn before the event was applied. It returns the people whose removal by the user has failed
// because of the event.
func (m *Membership) Settled(e *demes.Event, voidReason string, removals []*wire.Removal) (spared []demes.AccountID) {
	if e == nil || !e.Kind.Decides() {
		return nil
	}
	m.enforced = false
	switch {
	case e.Kind == demes.KindCommit && voidReason != ledger.VoidFork:
		m.commitSettled(e, voidReason, removals)
	case e.Kind == demes.KindInvite && voidReason == "":
		m.inviteSettled(e)
	case e.Kind == demes.KindApproval && voidReason == "":
		m.joinServer.approvalSettled(e)
	case e.Kind == demes.KindRole && voidReason == "":
		return m.dropOvertakenRemovals()
	case e.Kind == demes.KindRevoke:
		if key, removal, counts := m.parseRevoke(e); voidReason == "" || counts {
			m.cancel(key, removal)
		}
	}
	return nil
}

// dropOvertakenRemovals forgets the unsettled removals of admins whose remover no longer outranks them, after a
// role event. No commit could complete them, and this device would encrypt nothing for those admins.
// It returns those of them whom the user had removed.
func (m *Membership) dropOvertakenRemovals() (spared []demes.AccountID) {
	members := m.facts.State().Members
	isOvertaken := func(r *wire.Removal) bool {
		by, target := members[wire.Device(r.GetBy())], members[wire.Device(r.GetDevice())]
		areMembers := by != nil && target != nil && !target.Leaving
		isOpen := r.GetPerson() && r.GetIndex() == 0 && areMembers
		return isOpen && target.Role != demes.RoleMember && !outranks(by, target)
	}
	all := m.roster.Excluded().GetRemovals()
	for _, r := range all {
		account := m.roster.PersonOf(wire.Device(r.GetDevice()))
		isOwn := m.roster.SamePerson(wire.Device(r.GetBy()), m.facts.Self())
		if isOvertaken(r) && isOwn && !slices.Contains(spared, account) {
			spared = append(spared, account)
		}
	}
	if slices.ContainsFunc(all, isOvertaken) {
		m.roster.SetRemovals(slices.DeleteFunc(all, isOvertaken))
		m.saveExclusions()
	}
	return spared
}

// commitSettled records which members a just applied MLS commit removed, and cancels the invites that they could
// know. If the commit added a previously removed person, it also decides whether that person may stay.
func (m *Membership) commitSettled(e *demes.Event, void string, removals []*wire.Removal) {
	commit := &wire.Commit{}
	if wire.Unmarshal(e.Payload, commit) != nil {
		return
	}
	if void == "" {
		m.reviewReturns(e)
	}
	removals = append(removals, m.removalsOfEarlyReturns(e, commit)...)
	for _, r := range removals {
		r.Line, r.Index = m.facts.State().Head.Line, m.facts.State().Head.Index
	}
	m.attachProofs(removals, commit.GetRemovalProofs())
	m.storeRemovals(removals)
	if slices.ContainsFunc(removals, (*wire.Removal).GetPerson) {
		m.cancelAll(func(i Invite) bool { return !commit.GetRevokedOwn() || i.Author != e.ID.Device })
	}
}

// storeRemovals persists member removals, replacing earlier ones for the same devices. Beyond ledger.MaxGone, the
// oldest are evicted.
func (m *Membership) storeRemovals(removals []*wire.Removal) {
	for _, r := range removals {
		m.dropProofsSignedBy(r)
		all := slices.DeleteFunc(m.roster.Excluded().Removals, func(old *wire.Removal) bool {
			same := slices.Equal(old.GetDevice(), r.GetDevice())
			if same && r.GetProof() == nil && old.GetSinceIndex() == r.GetSinceIndex() {
				r.Proof = old.GetProof()
			}
			return same
		})
		m.roster.SetRemovals(append(all[max(0, len(all)+1-ledger.MaxGone):], r))
	}
	if len(removals) > 0 {
		m.saveExclusions()
	}
}

// reviewReturns checks the people who have rejoined the chat after being removed. Anyone who came back without a
// valid new invite is marked for removal again.
//
// Pass the MLS commit that was just applied. If it is nil, invites are not checked.
func (m *Membership) reviewReturns(commit *demes.Event) {
	if len(m.roster.Excluded().GetRemovals()) == 0 {
		return
	}
	for _, d := range demes.SortedDevices(m.facts.State().Members) {
		member := m.facts.State().Members[d]
		if !m.roster.WasRemoved(member.Account) || m.roster.RemovalOf(member) != nil {
			continue
		}
		// A person stays only if admitted by a new invite after the removal took effect.
		if m.hasRemovedMember(member.Account) || commit != nil && m.joinedUninvited(d, commit) {
			m.storeRemovals([]*wire.Removal{{Device: d[:], Account: member.Account[:], SinceIndex: member.SinceIndex, Person: true}})
			continue
		}
		m.roster.SetRemovals(slices.DeleteFunc(m.roster.Excluded().Removals, func(r *wire.Removal) bool { return session.IsOfPerson(r, member.Account) }))
		m.saveExclusions()
	}
}

// joinedUninvited reports whether MLS commit e adds the device without an invite, or with an invite that had
// already been cancelled.
func (m *Membership) joinedUninvited(device demes.DeviceID, e *demes.Event) bool {
	commit := &wire.Commit{}
	_ = wire.Unmarshal(e.Payload, commit) // it has taken effect
	for _, change := range commit.GetChanges() {
		if body, d, err := m.facts.Checker().OpenJoin(change.GetAdd()); err == nil && d == device {
			key, invited := wire.Bytes32(body.GetInviteKey())
			gone := m.Cancelled(key)
			later := gone.GetLine() == m.facts.State().Head.Line && gone.GetIndex() >= m.facts.State().Head.Index // the log is applied again
			cancelledBefore := gone != nil && !later
			return !invited || cancelledBefore && !m.knewRemoval(e, accountOf(body))
		}
	}
	return false
}

// knewRemoval reports whether an event's author knew, when writing it, that the given account had been removed
// from the chat. An author who knew would not have let that account back in with an old invite.
func (m *Membership) knewRemoval(e *demes.Event, account demes.AccountID) bool {
	author := m.facts.State().Members[e.ID.Device]
	missed := func(r *wire.Removal) bool {
		here := r.GetIndex() != 0 && r.GetIndex() <= m.facts.Lines().SharedUpTo(r.GetLine(), m.facts.State().Head.Line)
		if !session.IsOfPerson(r, account) {
			return false
		}
		// A stored removal of 0.0.2 has no proof, and has revoked no links in the log.
		refusesOldLinks := e.ID.Device == m.facts.Self() || r.GetProof() != nil
		return !refusesOldLinks || !here || author.SinceIndex >= r.GetIndex() || m.roster.SeenBy(e) < r.GetIndex()
	}
	return author != nil && !slices.ContainsFunc(m.roster.Excluded().GetRemovals(), missed)
}

// hasRemovedMember reports whether an account has been marked as removed, but one of its devices is still in the
// member list.
func (m *Membership) hasRemovedMember(account demes.AccountID) bool {
	return slices.ContainsFunc(m.roster.Excluded().GetRemovals(), func(r *wire.Removal) bool {
		return session.IsOfPerson(r, account) && m.roster.RemovalOf(m.facts.State().Members[wire.Device(r.GetDevice())]) != nil
	})
}

// isBeingRemoved reports whether the removal of a person has yet to take effect.
func (m *Membership) isBeingRemoved(account demes.AccountID) bool {
	return m.hasRemovedMember(account) || slices.ContainsFunc(m.roster.PendingRemovals(), func(r *wire.Removal) bool { return session.IsOfPerson(r, account) })
}

// excludes reports whether a join request must be refused, because its invite was cancelled or because it comes
// from a removed person who has no invite.
func (m *Membership) excludes(body *wire.JoinBody) bool {
	if key, invited := wire.Bytes32(body.GetInviteKey()); invited {
		return m.closedInvites()[key]
	}
	return m.roster.WasRemoved(accountOf(body))
}

// Enforce makes the log match the member removals and invite cancellations that this device has stored. It revokes
// cancelled invites that are still open in the log, and queues the removal of devices that should no longer be
// members.
func (m *Membership) Enforce() {
	m.cancelIfReplaced()
	me := m.facts.State().Members[m.facts.Self()]
	if m.enforced || me == nil {
		return
	}
	if m.facts.IsSwitchingLine() || !m.facts.Checked() || m.outbox.CheckWritable() != nil {
		return
	}
	m.enforced = true
	m.revokeCancelled()
	if m.facts.Config().Planted.Has(planted.Fickle) {
		return
	}
	for _, r := range m.roster.Excluded().GetRemovals() {
		member := m.facts.State().Members[wire.Device(r.GetDevice())]
		if m.roster.RemovalOf(member) == nil || member.Leaving { // the host removes silenced members
			continue
		}
		if ledger.MayRemove(me, member) && r.GetPerson() == (member.Account != me.Account) {
			m.removals[member.Device] = true
		}
	}
}
