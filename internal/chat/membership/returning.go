package membership

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// returningTimeout is how long a member's further device counts as waiting after its last request, in ms. A joiner
// repeats its request at least twice a minute.
const returningTimeout = 2 * 60_000

// explainToMember completes a WAITING response to a further device of a member, while the chat has no host. The device
// may have only the account's words, and needs a lost voter's certificate to revoke it (spec/members.md#revocations).
func (js *JoinServer) explainToMember(joiner demes.DeviceID, account demes.AccountID, answer *wire.JoinAnswer) {
	state := js.facts.State()
	_, isHosted := js.hosts.CurrentHost()
	if isHosted || state.IsMember(joiner) || state.DevicesOf(account) == 0 {
		return
	}
	js.recordReturning(account)
	voters, absent := js.hosts.Deciders(), js.hosts.WaitsFor()
	for _, d := range voters {
		if !state.IsMember(d) || state.AccountOf(d) != account || js.peers.Present(d) {
			continue
		}
		answer.OwnVoters = append(answer.OwnVoters, wire.BareCert(state.Members[d].Cert))
		if at := slices.Index(absent.Names, js.roster.Name(d)); at >= 0 {
			absent.Names = slices.Delete(absent.Names, at, at+1)
		}
	}
	if len(answer.OwnVoters) == 0 {
		return
	}
	answer.NeedsOwn = 2*len(answer.OwnVoters) >= len(voters)
	if absent.Needed > 0 && absent.Needed <= len(absent.Names) {
		absent.FillAnswer(answer)
	}
}

func (js *JoinServer) recordReturning(account demes.AccountID) {
	if !js.IsReturning(account) {
		js.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
	if js.returning == nil {
		js.returning = map[demes.AccountID]returnRequest{}
	}
	js.returning[account] = returnRequest{until: js.facts.Now().Mono + returningTimeout, epoch: js.facts.State().Epoch}
}

// returnRequest is the latest request of a member's further device that had to wait.
type returnRequest struct {
	until int64  // Mono ms
	epoch uint64 // any later commit may have added the device
}

// IsReturning reports whether a further device of a member has lately asked this one to join, and waits for a host.
func (js *JoinServer) IsReturning(account demes.AccountID) bool {
	r, hasAsked := js.returning[account]
	return hasAsked && js.facts.Now().Mono < r.until && r.epoch == js.facts.State().Epoch
}
