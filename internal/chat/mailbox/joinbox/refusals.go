package joinbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// refusal returns the response to a guest whose invite has ended.
func (b *Boxes) refusal(join MailedJoin) *wire.JoinAnswer {
	reason := b.membership.JoinServer().WhyRefused(join.body)
	return &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(demes.CodeRefused), Detail: string(reason)}
}

// namesNoMember reports whether all the people whom a guest's lasting link names have left. The guest would believe no
// welcome, so it is not added.
func (b *Boxes) namesNoMember(one *Guest, believes []demes.DeviceID) bool {
	hasLastingLink := len(one.Letter.GetBelievesAccounts()) > 0 && !one.Letter.GetJoin().GetReturns()
	return hasLastingLink && len(believes) == 0 && !b.facts.State().IsMember(one.Device)
}
