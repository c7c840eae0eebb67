package membership

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// An admin's decision on a guest of the lasting link is an event. So all admins see it, and whoever is online when it
// has settled adds or refuses the guest (spec/members.md#the-lasting-link).

// maxCandidates bounds the requests that wait for an admin. Later guests repeat theirs.
const maxCandidates = 128

// candidate is a valid request that lacks an approval. It is not persisted: its guest or a relay repeats it.
type candidate struct {
	body        *wire.JoinBody
	receivedAt  int64 // Mono ms when it first arrived
	expiresAt   int64 // Mono ms; 0: it waits at a relay
	forwardedAt int64 // Mono ms; 0: not yet
}

// inviteOf returns the settled or pending invite of a request, or nil.
func (m *Membership) inviteOf(body *wire.JoinBody) *ledger.Invite {
	key, hasInvite := wire.Bytes32(body.GetInviteKey())
	if invite := m.facts.State().Invites[key]; invite != nil || !hasInvite {
		return invite
	}
	return m.UnsettledInvites()[key]
}

// UsesApproval reports whether a request admits its guest only by an approval, which works once.
func (m *Membership) UsesApproval(body *wire.JoinBody) bool {
	invite := m.inviteOf(body)
	return invite != nil && invite.Approval && m.facts.State().DevicesOf(accountOf(body)) == 0
}

// IsUnapproved reports whether the invite of a request needs an approval that has not settled.
func (m *Membership) IsUnapproved(body *wire.JoinBody) bool {
	invite := m.inviteOf(body)
	return invite != nil && m.facts.State().LacksApproval(invite, body)
}

// isDeclined reports whether the settled log has declined a request, or has used its approval.
func (m *Membership) isDeclined(body *wire.JoinBody) bool {
	invite := m.facts.State().Invites[wire.HashOf(body.GetInviteKey())]
	if invite == nil {
		return false
	}
	_, isDecided := invite.DecisionOn(ledger.RequestID(body))
	return isDecided && m.IsUnapproved(body)
}

// needsApproval reports whether an approval is all that a request lacks.
func (js *JoinServer) needsApproval(device demes.DeviceID, body *wire.JoinBody) bool {
	m := js.membership
	return m.IsUnapproved(body) && !m.excludes(body) && m.stateForJoins().CheckJoin(js.facts.Self(), body, device) == ledger.VoidUnapproved
}

// handleUnapproved responds to a request that lacks an approval. It passes one that has come over a link on to the
// connected admins.
func (js *JoinServer) handleUnapproved(device demes.DeviceID, address string, body *wire.JoinBody, ask *wire.JoinAsk) *wire.JoinAnswer {
	if js.membership.isDeclined(body) {
		return refuse(demes.CodeRefused)
	}
	one, refusal := js.recordCandidate(device, body, ask, address == MailAddress)
	if one == nil {
		return refuse(refusal)
	}
	if js.PendingDecisions()[ledger.RequestID(body)].GetAdmit() {
		return js.addWaitReason(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING})
	}
	now := js.facts.Now().Mono
	forwardDue := one.forwardedAt == 0 || now-one.forwardedAt >= KnockForwardInterval
	if address != MailAddress && forwardDue {
		one.forwardedAt = now
		js.forwardToAdmins(ask)
	}
	return &wire.JoinAnswer{State: wire.JoinAnswer_KNOCKING}
}

func (js *JoinServer) forwardToAdmins(ask *wire.JoinAsk) {
	for _, d := range js.peers.ConnectedMembers() {
		if js.roster.HasAdminRights(d, 0) {
			js.peers.Send(d, &wire.Frame{Kind: &wire.Frame_Knock{Knock: &wire.Knock{Ask: ask}}})
		}
	}
}

// stepCandidate records a request with an invite that another member has forwarded. That member's log may differ, so
// one that needs no approval here is no error.
func (js *JoinServer) stepCandidate(device demes.DeviceID, body *wire.JoinBody, ask *wire.JoinAsk) {
	if js.needsApproval(device, body) && !js.membership.isFromRevokedDevice(body) {
		js.recordCandidate(device, body, ask, false)
	}
}

// recordCandidate stores a request, or extends its lifetime. If it cannot, it returns nil and the code of the refusal.
func (js *JoinServer) recordCandidate(device demes.DeviceID, body *wire.JoinBody, ask *wire.JoinAsk, isMailed bool) (*candidate, demes.Code) {
	one, now := js.candidates[device], js.facts.Now().Mono
	isNew := one == nil || !js.isOpen(one) || ledger.RequestID(one.body) != ledger.RequestID(body)
	if isNew {
		maps.DeleteFunc(js.candidates, func(d demes.DeviceID, other *candidate) bool { return d == device || !js.isOpen(other) })
		if len(js.candidates) >= maxCandidates {
			return nil, demes.CodeTooMany
		}
		if _, err := js.parseApplicant(body, ask); err != nil {
			return nil, demes.CodeRefused
		}
		one = &candidate{body: body, receivedAt: now}
		js.candidates[device] = one
		js.out.Notify(session.Notice{Kind: session.NoticeKnock, Peer: device})
		js.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
	if isMailed {
		one.expiresAt = 0
	} else if isNew || one.expiresAt != 0 {
		one.expiresAt = now + KnockTimeout
	}
	return one, ""
}

// Withdraw forgets the request of a guest who has cancelled it before it was approved.
func (js *JoinServer) Withdraw(device demes.DeviceID) {
	if js.candidates[device] != nil {
		delete(js.candidates, device)
		js.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}

// isOpen reports whether a guest still asks, and the settled log has no decision on it.
func (js *JoinServer) isOpen(one *candidate) bool {
	hasExpired := one.expiresAt != 0 && one.expiresAt < js.facts.Now().Mono
	return !hasExpired && js.membership.IsUnapproved(one.body) && !js.membership.isDeclined(one.body)
}

// isUndecided reports whether a request still waits for an admin.
func (js *JoinServer) isUndecided(one *candidate) bool {
	return js.isOpen(one) && js.PendingDecisions()[ledger.RequestID(one.body)] == nil && !js.membership.excludes(one.body)
}

// PendingDecisions returns the admins' decisions that have not settled, by request.
func (js *JoinServer) PendingDecisions() map[demes.Hash]*wire.Approval {
	payloads := js.membership.unsettledPayloads(demes.KindApproval)
	for _, author := range demes.SortedDevices(js.facts.Pending().Logs) {
		if author == js.facts.Self() || !js.roster.HasAdminRights(author, 0) || js.roster.IsOut(author) {
			continue
		}
		for _, e := range js.facts.Pending().Logs[author] {
			if e.Kind == demes.KindApproval {
				payloads = append(payloads, e.Payload)
			}
		}
	}
	decisions := map[demes.Hash]*wire.Approval{}
	for _, payload := range payloads {
		approval := &wire.Approval{}
		if wire.Unmarshal(payload, approval) == nil {
			decisions[wire.HashOf(approval.GetRequest())] = approval
		}
	}
	return decisions
}

// candidateViews lists the undecided requests for an admin, oldest first.
func (js *JoinServer) candidateViews() (out []demes.KnockView) {
	if len(js.candidates) == 0 || !js.roster.HasAdminRights(js.facts.Self(), 0) || js.facts.Gone() {
		return nil
	}
	devices := demes.SortedDevices(js.candidates)
	slices.SortStableFunc(devices, func(a, b demes.DeviceID) int {
		return cmp.Compare(js.candidates[a].receivedAt, js.candidates[b].receivedAt)
	})
	for _, d := range devices {
		if one := js.candidates[d]; js.isUndecided(one) {
			account := accountOf(one.body)
			wasRemoved := js.roster.WasRemoved(account) || js.roster.IsRemovedInLog(account)
			wasDeclined := slices.Contains(js.declined, account)
			out = append(out, demes.KnockView{Device: d.String(), Name: one.body.GetName(), ByLink: true, WasRemoved: wasRemoved, WasDeclined: wasDeclined})
		}
	}
	return out
}

// ApprovedGuests returns the requests whose approval waits for its place in the log.
func (js *JoinServer) ApprovedGuests() (bodies []*wire.JoinBody) {
	if len(js.candidates) == 0 {
		return nil
	}
	decisions := js.PendingDecisions()
	for _, d := range demes.SortedDevices(js.candidates) {
		if body := js.candidates[d].body; decisions[ledger.RequestID(body)].GetAdmit() {
			bodies = append(bodies, body)
		}
	}
	return bodies
}

// submitApproval queues the user's decision on a request.
func (js *JoinServer) submitApproval(one *candidate, admit bool) error {
	if !js.roster.HasAdminRights(js.facts.Self(), 0) {
		return feature.AdminsOnly()
	}
	approval := &wire.Approval{InviteKey: one.body.GetInviteKey(), Request: one.body.GetKeyPackageHash(), Admit: admit}
	if _, err := js.outbox.Submit(demes.KindApproval, wire.Marshal(approval), ""); err != nil {
		return err
	}
	js.recordDecision(approval)
	js.out.Notify(session.Notice{Kind: session.NoticeMembers})
	return nil
}
