package membership

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of knocks. A knock is a request to join without an invite.
const (
	MaxKnocks            = 32     // knocks that are stored
	KnockTimeout         = 90_000 // ms that a knock is shown after it was last repeated
	KnockForwardInterval = 20_000 // ms between two forwardings of the same knock to the other members
)

// knock is a request without an invite that waits for a member's decision.
type knock struct {
	request     *applicant
	name        string
	address     string
	via         demes.DeviceID // the member device that received it from the joiner
	receivedAt  int64          // Mono ms
	forwardedAt int64          // Mono ms when it was last forwarded to the other members; 0: not yet
	refused     bool           // a member refused it; it is retained, so that a repeated request is not shown again
}

// isKnock reports whether a join request needs a member's approval: it has no invite, and its account is not in
// the chat.
func isKnock(f *ledger.State, body *wire.JoinBody) bool {
	return len(body.GetInviteKey()) == 0 && f.DevicesOf(accountOf(body)) == 0
}

// handleKnock responds to a join request that has no invite. If it was already approved or refused, that decision
// applies. Otherwise the request waits, and is forwarded to the other members.
func (js *JoinServer) handleKnock(device demes.DeviceID, address string, who *applicant, ask *wire.JoinAsk) *wire.JoinAnswer {
	k := js.recordKnock(device, address, who, js.facts.Self())
	switch {
	case k == nil:
		return refuse(demes.CodeTooMany)
	case k.refused:
		return refuse(demes.CodeRefused)
	case js.open && wire.IsLocal(address), js.membership.admitted[device] != nil:
		return js.admit(device, k.request)
	}
	others := js.peers.ConnectedMembers()
	forwardDue := k.forwardedAt == 0 || js.facts.Now().Mono-k.forwardedAt >= KnockForwardInterval
	if js.facts.State().Live && len(others) > 0 && forwardDue {
		k.forwardedAt = js.facts.Now().Mono
		for _, d := range others {
			js.peers.Send(d, &wire.Frame{Kind: &wire.Frame_Knock{Knock: &wire.Knock{Ask: ask, Address: address}}})
		}
	}
	return &wire.JoinAnswer{State: wire.JoinAnswer_KNOCKING}
}

// recordKnock stores a join request without an invite until a member decides on it, and returns the stored record.
// Repeating a request extends its lifetime. via is the member that received the request. The result is nil if too
// many requests are stored.
func (js *JoinServer) recordKnock(device demes.DeviceID, address string, who *applicant, via demes.DeviceID) *knock {
	k := js.knocks[device]
	if k == nil {
		if len(js.knocks) >= MaxKnocks && !js.evictKnock(js.facts.Now().Mono) {
			return nil
		}
		body, _, _ := js.facts.Checker().OpenJoin(who.request) // the caller has opened it before, so it is valid
		k = &knock{request: who, name: body.GetName(), address: address, via: via}
		js.knocks[device] = k
		js.out.Notify(session.Notice{Kind: session.NoticeKnock, Peer: device})
		js.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
	k.receivedAt = js.facts.Now().Mono
	if via == js.facts.Self() && k.via != via { // it knocks here too, and may show this device's code
		k.via = via
		js.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
	return k
}

// StepKnock stores a knock (join request without an invite) that another member forwarded. The request is
// validated as if it had been made to this device.
func (js *JoinServer) StepKnock(from demes.DeviceID, msg *wire.Knock) error {
	body, device, err := js.facts.Checker().OpenJoin(msg.GetAsk().GetRequest())
	forThisChat := err == nil && demes.ChatID(wire.HashOf(body.GetChat())) == js.facts.ChatID()
	if forThisChat && len(body.GetInviteKey()) > 0 {
		js.stepCandidate(device, body, msg.GetAsk())
		return nil
	}
	if !forThisChat || !isKnock(js.facts.State(), body) || len(msg.GetAddress()) > maxKnockAddress {
		return fmt.Errorf("knock told by %s: %w", from.Short(), wire.ErrInvalid)
	}
	who, err := js.parseApplicant(body, msg.GetAsk())
	if err != nil {
		return err
	}
	if js.facts.State().Live && js.membership.clockCorrectedState().CheckJoin(js.facts.Self(), body, device) == "" && !js.membership.excludes(body) {
		js.recordKnock(device, msg.GetAddress(), who, from)
	}
	return nil
}

// maxKnockAddress bounds the text of an address, in bytes: an IP address, or the word
// for a relay.
const maxKnockAddress = 64

// evictKnock makes room for a new knock (join request without an invite) by deleting one that was refused or has
// expired. It reports whether it deleted one.
func (js *JoinServer) evictKnock(now int64) bool {
	for _, device := range demes.SortedDevices(js.knocks) {
		if k := js.knocks[device]; k.refused || now-k.receivedAt > KnockTimeout {
			delete(js.knocks, device)
			return true
		}
	}
	return false
}

// Knocks lists the join requests that wait for a decision: those without an invite, then those by the lasting link.
func (js *JoinServer) Knocks() (out []demes.KnockView) {
	for _, d := range demes.SortedDevices(js.knocks) {
		if k := js.knocks[d]; !k.refused && js.membership.admitted[d] == nil && js.facts.Now().Mono-k.receivedAt <= KnockTimeout {
			out = append(out, demes.KnockView{Device: d.String(), Name: k.name, Code: KnockCode(k.via, d), Address: k.address})
		}
	}
	return append(out, js.candidateViews()...)
}

// Decide accepts or refuses a device's waiting join request. It does not check the user's right to decide; see
// MayDecideKnocks.
func (js *JoinServer) Decide(device demes.DeviceID, accept bool) error {
	if one := js.candidates[device]; one != nil && js.isUndecided(one) {
		return js.submitApproval(one, accept)
	}
	k := js.knocks[device]
	if k == nil {
		return demes.Problem(demes.CodeUnknownMember, "This request to join is no longer there", "The device may have given up, or it is a member already. See who is a member with: demes member list.")
	}
	if !accept {
		k.refused = true
		js.out.Notify(session.Notice{Kind: session.NoticeMembers})
		return nil
	}
	js.admit(device, k.request)
	return nil
}

// OpenLobby sets whether devices on this machine and on private networks may join without an invite or the user's
// approval.
func (js *JoinServer) OpenLobby(open bool) {
	js.open = open
}

// MayDecideKnocks reports whether the user may admit or refuse join requests that have no invite. Before the chat
// has started only the founder may, afterwards any member who may invite.
func (js *JoinServer) MayDecideKnocks() bool {
	founderInLobby := js.facts.Phase() == demes.PhaseLobby && js.facts.Self() == js.facts.State().Founder
	return founderInLobby || js.facts.Phase() == demes.PhaseLive && js.facts.State().MayInvite(js.facts.Self())
}

// KnockCode returns a six-digit verification code for two devices, which the joiner and the member compare. Their
// codes differ if there is a man in the middle.
func KnockCode(a, b demes.DeviceID) string {
	if a.Compare(b) > 0 {
		a, b = b, a
	}
	sum := demes.Sum([]byte("DeMes 1 knock\x00"), a[:], b[:])
	return fmt.Sprintf("%06d", journal.ReadNumber(sum[:8])%1_000_000)
}
