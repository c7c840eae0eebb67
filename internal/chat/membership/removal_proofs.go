package membership

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// A removal can be lost together with its remover, when the chat continues from an older copy. So the remover also
// signs a removal proof, which any member can present to devices whose log lacks the commit
// (spec/members.md#removals).

// signRemovalProofs attaches a signed notice to each member removal, so that other devices can verify the removal
// without the log. The notice also lists this device's invites, which the recipients must cancel.
func (m *Membership) signRemovalProofs(removals []*wire.Removal) {
	var own [][]byte
	for _, i := range m.knownInvites() {
		if i.Author == m.facts.Self() && i.EndsWithRemoval() {
			own = append(own, i.Key[:])
		}
	}
	for _, r := range removals {
		last, isRemoved := m.roster.LastBeforeRemoval(wire.Device(r.GetDevice()))
		if !isRemoved {
			last, _ = m.facts.Pending().End(m.facts.State(), wire.Device(r.GetDevice()))
		}
		body := &wire.RemovalBody{Chat: m.facts.RawChatID(), Device: r.GetDevice(), SinceIndex: r.GetSinceIndex(), Invites: own, LastSeq: last}
		r.Proof = wire.SealRemoval(m.facts.Config().Key, body)
	}
}

// attachProofs attaches each signed removal notice to the member removal that it describes. It skips removals that
// already have a notice, and notices with invalid signatures.
func (m *Membership) attachProofs(removals []*wire.Removal, proofs []*wire.RemovalProof) {
	for _, proof := range proofs {
		body, err := wire.ReadRemoval(proof, m.facts.ChatID())
		for _, r := range removals {
			matches := err == nil && r.GetProof() == nil && isProofOfRemoval(body, r)
			if matches && wire.IsSignedRemoval(proof) {
				r.Proof = proof
			}
		}
	}
}

// removalsOfEarlyReturns returns new removals for people who rejoined the chat too early, with an invite that the
// given MLS commit cancels. This race occurs when a removed person rejoins before the commit that removes them is
// applied.
func (m *Membership) removalsOfEarlyReturns(e *demes.Event, commit *wire.Commit) (out []*wire.Removal) {
	for _, proof := range commit.GetRemovalProofs() {
		body, err := wire.ReadRemoval(proof, m.facts.ChatID())
		by, back := m.facts.State().Members[e.ID.Device], m.facts.State().Members[wire.Device(body.GetDevice())]
		known := err == nil && by != nil && back != nil
		if !known || back.SinceIndex == body.GetSinceIndex() || !outranks(by, back) {
			continue
		}
		for _, change := range m.joinServer.commitAt(back.SinceIndex).GetChanges() {
			join, d, err := m.facts.Checker().OpenJoin(change.GetAdd())
			if err == nil && d == back.Device && slices.ContainsFunc(body.GetInvites(), func(key []byte) bool { return slices.Equal(key, join.GetInviteKey()) }) {
				out = append(out, m.roster.Removals(back, true, by.Device)...)
			}
		}
	}
	return out
}

// isProofOfRemoval reports whether a signed removal notice describes the given member removal. Both must name the
// same device, added at the same log index.
func isProofOfRemoval(body *wire.RemovalBody, r *wire.Removal) bool {
	return slices.Equal(body.GetDevice(), r.GetDevice()) && body.GetSinceIndex() == r.GetSinceIndex()
}

// HandleRemovalProofs applies the signed notices of member removals that another device sent, and gossips the new
// ones to the connected members. A notice is accepted only if its signer has the right to remove that member.
func (m *Membership) HandleRemovalProofs(proofs []*wire.RemovalProof) {
	if m.facts.IsKeeper() || m.facts.Config().Planted.Has(planted.Deaf) {
		return
	}
	news := false
	for _, proof := range proofs[:min(len(proofs), wire.MaxRemovalProofs)] {
		news = m.applyRemovalProof(proof) || news
	}
	if !news {
		return
	}
	m.out.Notify(session.Notice{Kind: session.NoticeMembers})
	for _, d := range m.peers.ConnectedMembers() {
		m.peers.SendHaveNow(d)
	}
}

// applyRemovalProof verifies a signed notice of a member's removal and records the removal. It cancels the invites
// that the removed person could know, and reports whether the notice was valid and new.
func (m *Membership) applyRemovalProof(proof *wire.RemovalProof) bool {
	body, err := wire.ReadRemoval(proof, m.facts.ChatID())
	by, target := m.facts.State().Members[wire.Device(proof.GetDevice())], m.facts.State().Members[wire.Device(body.GetDevice())]
	namesMember := err == nil && target != nil && target.SinceIndex == body.GetSinceIndex()
	known := m.roster.RemovalOf(target)
	isNew := known == nil || known.GetPerson() && known.GetProof() == nil
	if !namesMember || !isNew {
		return false
	}
	authorized := by != nil && outranks(by, target) && !m.roster.IsOut(by.Device)
	if !authorized || !wire.IsSignedRemoval(proof) {
		return false
	}
	if known != nil { // by the proof for another device of the person
		known.Proof = proof
		m.saveExclusions()
		return true
	}
	removals := m.roster.Removals(target, true, by.Device)
	for _, r := range removals {
		r.Heard = true
		if isProofOfRemoval(body, r) {
			r.Proof = proof
		}
	}
	m.storeRemovals(removals)
	m.cancelAll(func(i Invite) bool { return i.Author != by.Device })
	for _, raw := range body.GetInvites() {
		if key, ok := wire.Bytes32(raw); ok {
			m.cancel(key, true)
		}
	}
	return true
}

// dropProofsSignedBy discards the removal notices signed by a device whose owner has been removed from the chat.
// The device may have signed them after losing its right to remove members.
func (m *Membership) dropProofsSignedBy(removed *wire.Removal) {
	// Drop only the removals known from a notice alone; keep those that the log has confirmed.
	m.roster.SetRemovals(slices.DeleteFunc(m.roster.Excluded().Removals, func(r *wire.Removal) bool {
		return removed.GetPerson() && r.GetHeard() && slices.Equal(r.GetBy(), removed.GetDevice())
	}))
}

// newestSignedRemovals returns the newest member removals that have a signed notice. They are sent to each joiner,
// so that they survive even if all other devices are lost.
func (m *Membership) newestSignedRemovals() []*wire.Removal {
	noted := slices.DeleteFunc(slices.Clone(m.roster.Excluded().GetRemovals()), func(r *wire.Removal) bool { return r.GetProof() == nil })
	return noted[max(0, len(noted)-wire.MaxRemovalProofs):]
}

// ImportRemovals stores the member removals from the snapshot that this device received when it joined. It skips a
// removal if no signed notice matches it, or if the removed person is a member again.
func (m *Membership) ImportRemovals(removals []*wire.Removal) {
	for _, r := range removals[:min(len(removals), wire.MaxRemovalProofs)] {
		_, was := m.facts.State().Gone[wire.Device(r.GetDevice())]
		body, err := wire.ReadRemoval(r.GetProof(), m.facts.ChatID())
		valid := was && err == nil && isProofOfRemoval(body, r)
		if valid && m.facts.State().DevicesOf(demes.AccountID(wire.HashOf(r.GetAccount()))) == 0 && !m.facts.IsKeeper() {
			m.storeRemovals([]*wire.Removal{r})
		}
	}
}

// IsRemovalOutstanding reports whether a device still has to be removed from the chat: its owner was removed, but
// no pending MLS commit removes the device. It returns false while the chat has no Raft leader.
func (m *Membership) IsRemovalOutstanding(d demes.DeviceID) bool {
	member := m.facts.State().Members[d]
	removed := m.roster.RemovalOf(member).GetPerson() && !member.Leaving
	if !removed || m.facts.IsSwitchingLine() || m.facts.Config().Planted.Has(planted.Fickle) {
		return false
	}
	_, hosted := m.hosts.CurrentHost()
	return hosted && !slices.ContainsFunc(m.roster.PendingRemovals(), func(r *wire.Removal) bool { return wire.Device(r.GetDevice()) == d })
}
