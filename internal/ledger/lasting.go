package ledger

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A group has at most one lasting invite. It belongs to the group, and may need an admin's approval of each guest
// (spec/members.md#the-lasting-link).

// MaxDecisions bounds the decisions that an invite retains. The request of an evicted one is undecided again.
const MaxDecisions = 128

// Decision is an admin's answer to a join request.
type Decision struct {
	Request demes.Hash // of its key package
	Admits  bool       // false if it was declined, or has been used
}

// RequestID identifies a join request in a Decision.
func RequestID(body *wire.JoinBody) demes.Hash { return wire.HashOf(body.GetKeyPackageHash()) }

// BelongsTo reports whether the invite ends with a device, which may also revoke it.
func (i *Invite) BelongsTo(d demes.DeviceID) bool { return !i.Lasting && i.Author == d }

// EndsWithRemoval reports whether removing a person cancels the invite, because its link would let them back in.
func (i *Invite) EndsWithRemoval() bool { return !i.Approval }

// DecisionOn returns the decision on a request.
func (i *Invite) DecisionOn(request demes.Hash) (admits, isDecided bool) {
	at := slices.IndexFunc(i.Decisions, func(d Decision) bool { return d.Request == request })
	return at >= 0 && i.Decisions[at].Admits, at >= 0
}

// LacksApproval reports whether a request needs an approval that it does not have. A member's further device needs none.
func (s *State) LacksApproval(invite *Invite, body *wire.JoinBody) bool {
	admits, _ := invite.DecisionOn(RequestID(body))
	return invite.Approval && !admits && s.DevicesOf(demes.AccountID(wire.HashOf(body.GetCert().GetAccount()))) == 0
}

// spendApproval marks a request's approval as used, so that a replay cannot bring back a guest who was removed.
func (i *Invite) spendApproval(body *wire.JoinBody) {
	at := slices.Index(i.Decisions, Decision{Request: RequestID(body), Admits: true})
	if at >= 0 {
		i.Decisions = slices.Clone(i.Decisions)
		i.Decisions[at].Admits = false
	}
}

// applyApproval records an admin's decision. It returns the reason if that is refused, or "". The first one counts.
func (s *State) applyApproval(author *Member, payload []byte) (void string) {
	if !s.hasHistoryRules() {
		return VoidKind
	}
	approval := &wire.Approval{}
	if wire.Unmarshal(payload, approval) != nil {
		return VoidMalformed
	}
	request, isHash := wire.Bytes32(approval.GetRequest())
	key, isKey := wire.Bytes32(approval.GetInviteKey())
	if !isHash || !isKey {
		return VoidMalformed
	}
	if author.Role == demes.RoleMember {
		return VoidRight
	}
	invite := s.Invites[key]
	if invite == nil || !invite.Approval {
		return VoidInvite
	}
	if _, isDecided := invite.DecisionOn(request); isDecided {
		return VoidInvite
	}
	retained := invite.Decisions[max(0, len(invite.Decisions)+1-MaxDecisions):]
	invite.Decisions = slices.Concat(retained, []Decision{{Request: request, Admits: approval.GetAdmit()}})
	return ""
}

func encodeDecisions(all []Decision) (out []*wire.Approval) {
	for _, d := range all {
		out = append(out, &wire.Approval{Request: d.Request[:], Admit: d.Admits})
	}
	return out
}

func readDecisions(all []*wire.Approval) (out []Decision) {
	for _, d := range all {
		out = append(out, Decision{Request: wire.HashOf(d.GetRequest()), Admits: d.GetAdmit()})
	}
	return out
}
