package membership

import (
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// WantsCommit reports whether this device needs to make an MLS commit for a membership change or key update. It
// returns false while an earlier one is in flight.
func (m *Membership) WantsCommit() bool {
	me := m.facts.State().Members[m.facts.Self()]
	underWay, isOut := m.outbox.Commit() != 0, m.facts.Gone() || me == nil || me.Leaving
	if hasLeft := m.outbox.Left() || m.facts.Phase() == demes.PhaseLeft; underWay || isOut || hasLeft {
		return false
	}
	canAdd := m.AddAt() == 0 && m.hasGuestsToAdd()
	hasChanges := canAdd || len(m.removals) > 0 || len(m.rejoins) > 0
	return hasChanges || m.refreshWanted || m.keys.HasUnwrittenRestart()
}

// NextCommit builds one MLS commit from all queued changes, adds it to the pending events, and returns it. It
// returns nil if there is nothing to commit now.
//
// An MLS commit is valid only in the epoch in which it was made. NextCommit therefore builds one only when it can
// be signed and sent at once, and keeps only one in flight. If a competing commit wins the epoch, the commit is
// rebuilt (spec/members.md#membership).
func (m *Membership) NextCommit() *demes.Event {
	if !m.WantsCommit() {
		return nil
	}
	maySign, leavesAtOnce := m.facts.Checked() && m.facts.FatalError() == nil, m.outbox.CanDeliver() && len(m.outbox.Unsigned()) == 0
	if hasKeys := m.keys.Current() || m.keys.HasUnwrittenRestart(); !maySign || !leavesAtOnce || !hasKeys {
		return nil
	}
	item := journal.OutboxItem{Seq: m.outbox.NextSeq(), Kind: demes.KindCommit, SentAt: m.facts.Now().Wall}
	draft := m.outbox.Draft(item)
	draft.After = m.addLeaverDependencies(draft.After)
	if !m.facts.Pending().HasRoom(m.facts.State(), m.facts.Self(), draft.Lamport, m.facts.State().MaxCommitSize()) {
		return nil
	}
	var staged *mls.Staged
	nothing := false
	e, err := wire.SealWith(m.facts.Config().Key, draft, func(context demes.Hash) ([]byte, error) {
		commit, next, err := m.makeCommit(context)
		staged = next
		if commit == nil {
			nothing = true
			return nil, err
		}
		return wire.Marshal(commit), err
	})
	if nothing {
		m.refreshWanted = false // too soon: RefreshKeys schedules it again
	}
	if nothing || err != nil || m.facts.Pending().Accept(m.facts.State(), e) != ledger.Accepted {
		if staged != nil {
			staged.Discard()
		}
		return nil
	}
	m.outbox.RecordCommit(item.Seq)
	if len(m.admitted) > 0 {
		m.addedAt = m.facts.Now().Mono
	}
	if staged != nil {
		m.keys.SaveOwn(e.Hash, staged)
	}
	return e
}

// addLeaverDependencies ensures that an MLS commit which removes departed members is ordered after their last
// events. It adds those events to the commit's dependencies, deps, and returns the extended list.
func (m *Membership) addLeaverDependencies(deps []demes.Mark) []demes.Mark {
	for d := range m.removals {
		named := slices.ContainsFunc(deps, func(mark demes.Mark) bool { return mark.Device == d })
		left := m.facts.State().Members[d]
		hasLastEvent := left != nil && left.Leaving && left.LastSeq > 0
		canAdd := !named && len(deps) < wire.MaxAfter
		if hasLastEvent && m.roster.RemovalOf(left) == nil && canAdd {
			deps = append(deps, demes.Mark{Device: d, Seq: left.LastSeq, Hash: left.LastHash})
		}
	}
	slices.SortFunc(deps, func(a, b demes.Mark) int { return a.Device.Compare(b.Device) })
	return deps
}

// makeCommit builds the next MLS commit, or returns nil if there is nothing to commit. In order of priority, the
// commit recreates the group's lost keys, lets a member rejoin, adds and removes members, or updates this device's
// keys.
func (m *Membership) makeCommit(context demes.Hash) (*wire.Commit, *mls.Staged, error) {
	if m.keys.HasUnwrittenRestart() {
		return m.keys.PopRestartCommit(), nil, nil
	}
	if commit := m.rejoinCommit(); commit != nil {
		return commit, nil, nil
	}
	commit := &wire.Commit{Epoch: m.facts.State().Epoch}
	order := mls.Commit{OmitTree: true, Envelope: mls.Envelope{AuthenticatedData: context[:]}}
	leaves, trial := m.leaves(), m.stateForJoins().Trial()
	m.addAdmitted(commit, &order, leaves, trial)
	m.addRemovals(commit, &order, leaves, trial)
	if len(commit.Changes) == 0 && !m.refreshDue() {
		return nil, nil, nil
	}
	// A path has a ciphertext for each member that has not renewed its keys yet, as in a group that is filling.
	order.SkipPath = len(order.Add) > 0 && len(order.Remove) == 0 && !m.refreshWanted && m.facts.State().AddsWithoutPath()
	m.refreshWanted = false
	if !order.SkipPath {
		profile, err := keys.NewProfile(m.facts.Config(), m.facts.State().Suite, m.facts.RawChatID())
		if err != nil {
			return nil, nil, err
		}
		order.Profile = &profile
	}
	staged, err := m.keys.Group().Commit(order, time.UnixMilli(m.facts.State().LogMs))
	if err != nil {
		m.DropChanges(commit)
		return nil, nil, err
	}
	commit.Mls, commit.Welcome = staged.Message, staged.Welcome
	return commit, staged, nil
}

// clockCorrectedState returns a shallow copy of the committed chat state, for validating join requests. The Raft
// leader's clock may be wrong, so the copy's timestamp is corrected if it is over a day ahead of local time.
func (m *Membership) clockCorrectedState() *ledger.State {
	f := *m.facts.State()
	f.LogMs = min(f.LogMs, ledger.NextLogMs(f.LogMs, m.facts.Now().Wall))
	return &f
}

// DropChanges dequeues the membership changes that probably made an MLS commit fail, so that the commit is not
// retried forever.
func (m *Membership) DropChanges(commit *wire.Commit) {
	// If the commit adds devices, dequeue only the adds: a bad key package is the likely cause, and joiners repeat
	// their requests.
	adds := false
	for _, change := range commit.GetChanges() {
		if change.GetAdd() == nil {
			continue
		}
		adds = true
		if _, device, err := m.facts.Checker().OpenJoin(change.GetAdd()); err == nil {
			delete(m.admitted, device)
		}
	}
	for _, change := range commit.GetChanges() {
		if !adds { // the removals alone were at fault
			delete(m.removals, wire.Device(change.GetRemove()))
		}
	}
}

// leaves returns the leaf index of each device in the MLS tree.
func (m *Membership) leaves() map[demes.DeviceID]mls.LeafIndex {
	out := make(map[demes.DeviceID]mls.LeafIndex, len(m.facts.State().Members))
	m.facts.State().Group.Members(func(i mls.LeafIndex, leaf *mls.LeafNode) bool {
		out[ledger.LeafDevice(leaf)] = i
		return true
	})
	return out
}

// addAdmitted adds the admitted devices, whose join requests were accepted, to an MLS commit. It discards requests
// that are no longer valid. trial is a scratch copy of the chat state, used to detect conflicting adds.
func (m *Membership) addAdmitted(commit *wire.Commit, order *mls.Commit, leaves map[demes.DeviceID]mls.LeafIndex, trial *ledger.State) {
	devices := demes.SortedDevices(m.admitted)
	slices.SortStableFunc(devices, func(a, b demes.DeviceID) int { return m.admitted[a].rank - m.admitted[b].rank })
	for _, d := range devices {
		who := m.admitted[d]
		body, device, err := m.facts.Checker().OpenJoin(who.request)
		if err != nil || !m.isStillAdmissible(d, device, body, who.beganMs) {
			delete(m.admitted, d)
			continue
		}
		if len(order.Add) == ledger.MaxCommitAdds {
			continue
		}
		old := wire.Device(body.GetReplaces())
		at, is := leaves[old]
		irreplaceable := !is || old == m.facts.Self() || m.removals[old]
		if !old.IsZero() && irreplaceable {
			continue // not in this commit: the old device is this one, or it is being removed already
		}
		// Two devices may compete for the last use of an invite.
		if trial.TryAdd(m.facts.Self(), who.request, who.keys, old) != "" {
			continue // it does not fit into this commit: the next one retries it
		}
		if is {
			order.Remove = append(order.Remove, at)
			delete(leaves, old)
		}
		commit.Changes = append(commit.Changes, &wire.Change{Kind: &wire.Change_Add{Add: who.request}})
		order.Add = append(order.Add, who.keys)
	}
}

// isStillAdmissible reports whether the accepted join request of device d is still valid. signer is the device
// that signed the request, and beganMs is when the user started the join.
func (m *Membership) isStillAdmissible(d, signer demes.DeviceID, body *wire.JoinBody, beganMs int64) bool {
	if m.stateForJoins().CheckJoin(m.facts.Self(), body, signer) != "" || m.excludes(body) || m.isFromRevokedDevice(body) {
		return false
	}
	account := accountOf(body)
	return !m.isBeingRemoved(account) && !m.roster.IsDeparting(account) && !m.hasLeftSince(d, body, beganMs)
}

// addRemovals adds the queued member removals to an MLS commit. It discards removals that are complete, or that
// this device has no right to make.
func (m *Membership) addRemovals(commit *wire.Commit, order *mls.Commit, leaves map[demes.DeviceID]mls.LeafIndex, trial *ledger.State) {
	for _, d := range demes.SortedDevices(m.removals) {
		at, is := leaves[d]
		if m.facts.State().Members[d] != nil && !is {
			continue // this commit has replaced it already
		}
		if trial.RemoveMember(trial.Members[m.facts.Self()], d) != "" {
			delete(m.removals, d)
			continue
		}
		order.Remove = append(order.Remove, at)
		removal := m.roster.RemovalOf(m.facts.State().Members[d])
		commit.RevokedOwn = commit.RevokedOwn || removal.GetPerson()
		if proof := removal.GetProof(); proof != nil {
			commit.RemovalProofs = append(commit.RemovalProofs, proof)
		}
		commit.Changes = append(commit.Changes, &wire.Change{Kind: &wire.Change_Remove{Remove: d[:]}})
	}
}

// rejoinCommit dequeues and returns the next valid MLS external commit by which a member rejoins, or nil if there
// is none.
func (m *Membership) rejoinCommit() *wire.Commit {
	for _, d := range demes.SortedDevices(m.rejoins) {
		commit := &wire.Commit{Epoch: m.facts.State().Epoch, Mls: m.rejoins[d]}
		delete(m.rejoins, d)
		seen, err := m.facts.State().Group.Commit(commit.GetMls(), time.UnixMilli(m.facts.State().LogMs))
		trial := m.facts.State().Trial()
		trial.LogMs = ledger.NextLogMs(trial.LogMs, m.facts.Now().Wall) // in a quiet chat the log time is old: estimate the host's next stamp
		if err != nil || !seen.External || trial.Rejoin(commit, seen) != "" {
			continue
		}
		// Only devices with the keys of this epoch can check its tags and secrets. A
		// commit that cannot be processed is never put into the log: the host would not
		// propose it, and it would block all later events of this device.
		m.keys.DiscardStaged()
		staged, err := m.keys.Receive(commit.GetMls(), m.facts.State().LogMs)
		if err == nil && seen.Next.MatchesStaged(staged) {
			staged.Discard()
			return commit
		}
	}
	return nil
}

// refreshDue reports whether an update of this device's MLS keys is requested and the rate limit allows it now. It
// uses the local clock to estimate the next log timestamp.
func (m *Membership) refreshDue() bool {
	trial := *m.facts.State()
	trial.LogMs = ledger.NextLogMs(m.facts.State().LogMs, m.facts.Now().Wall)
	return m.refreshWanted && !trial.TooSoon(m.facts.State().Refreshed, ledger.RefreshGap)
}

// RefreshKeys requests an update of this device's MLS keys if one is due, and schedules the next.
func (m *Membership) RefreshKeys() {
	if !m.keys.ClaimRefresh() {
		return
	}
	mustWait := m.shouldDeferRefresh() || m.isCommitPendingByMail() || m.yieldsToRejoin()
	if !mustWait {
		m.refreshWanted = m.facts.State().Live && len(m.facts.State().Members) > 1
	}
}

// yieldsToRejoin reports whether a key update waits for a member who rejoins by mail. That takes days, and each commit
// makes it start over. Keys that are a week overdue wait no longer.
func (m *Membership) yieldsToRejoin() bool {
	return m.facts.Mail().Rejoining && m.keys.LeafAge() < 2*keys.RefreshInterval
}

// isCommitPendingByMail reports whether a commit may be waiting for voters who take turns. A key update would
// compete with it, and the loser costs them another round.
func (m *Membership) isCommitPendingByMail() bool {
	_, hasHost := m.hosts.CurrentHost()
	return !hasHost && m.facts.Mail().Open && len(m.facts.Pending().Commits) > 0
}

// shouldDeferRefresh reports whether this newly joined device should postpone its first MLS key update. It does so
// while another member is in low-power sleep, because the update would wake that member, and while the update would
// have to be mailed to one.
func (m *Membership) shouldDeferRefresh() bool {
	self := m.facts.State().Members[m.facts.Self()]
	// The delay is at most the regular update interval, a week.
	isNew := self != nil && m.facts.Now().Wall < self.SinceMs+keys.RefreshInterval
	return isNew && (m.hosts.AnybodySleeps() || m.needsMail())
}

// needsMail reports whether an event of this device would be posted to the mailbox, because a member is offline.
func (m *Membership) needsMail() bool {
	if !m.facts.Mail().Open {
		return false
	}
	for d := range m.facts.State().Members {
		if d != m.facts.Self() && !m.hosts.Online(d) {
			return true
		}
	}
	return false
}

// RequestRefresh requests an update of this device's MLS keys with the next commit.
func (m *Membership) RequestRefresh() { m.refreshWanted = true }
