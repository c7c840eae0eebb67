package membership

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// returnInviteLifetime is how long the invite for a returning device is valid, in ms.
const returnInviteLifetime = 600_000

// mayReturn reports whether a device that was once in the chat may automatically get a new invite to come back
// (spec/members.md#leaving).
func (js *JoinServer) mayReturn(device demes.DeviceID, body *wire.JoinBody, ask *wire.JoinAsk) bool {
	_, hasKey := wire.Bytes32(body.GetInviteKey())
	// It may if its owner is a member again, or if another partition of the chat has already readmitted it.
	withPerson := js.roster.MayFollow(device) && js.roster.PersonOf(device) == accountOf(body)
	elsewhere := js.AcceptsAdmission(device, ask.GetAdvert().GetAdmission()) && !js.roster.WasRemoved(accountOf(body))
	asksToReturn := hasKey && ask.GetReturns()
	entitled := withPerson || elsewhere
	return asksToReturn && entitled && js.facts.State().MayInvite(js.facts.Self())
}

// inviteReturning issues a single-use invite to a former member that asks to rejoin. It returns a WAITING
// response, or a refusal if the invite cannot be submitted.
func (js *JoinServer) inviteReturning(body *wire.JoinBody) *wire.JoinAnswer {
	// Issue none if an invite may already be in flight. The new invite takes its key from the join request.
	if !js.mayBecomeValid(body) && len(js.outbox.Unsigned()) == 0 && len(js.facts.State().Invites) < ledger.MaxInvites/2 {
		invite := &wire.Invite{InviteKey: body.GetInviteKey(), Uses: 1, NotAfterMs: max(js.facts.Now().Wall, js.facts.State().LogMs) + returnInviteLifetime}
		if _, err := js.outbox.Submit(demes.KindInvite, wire.Marshal(invite), ""); err != nil {
			return refuse(demes.CodeRefused)
		}
	}
	return js.inviteNotReadyResponse()
}
