package anew

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Claim is what a chat that the user has accepted says of its origin. The zero value says nothing.
type Claim struct {
	Old     string // the chat that it replaces
	Founder string // the account that created the chat
}

// ClaimOf returns the claim of a chat. It is zero until the user has accepted the chat, and after the user has left it.
func ClaimOf(v demes.ChatView, creator func() wire.AccountDevice) Claim {
	isAccepted := v.Phase == demes.PhaseLive && v.Request == nil && !v.Blocked
	if v.Anew == nil || v.Anew.Chat == v.ID || !isAccepted {
		return Claim{}
	}
	return Claim{Old: v.Anew.Chat, Founder: creator().Account.String()}
}

// Claims holds the claims of a user's chats, by the id of the new chat.
type Claims map[string]Claim

// Successor returns the chat that replaces an old one, or "". A claim counts only if its founder belongs to the old
// chat. Of several, the first id wins, so that all who have accepted them go on in the same.
func (claims Claims) Successor(old string, belongs func(demes.AccountID) bool) (successor string) {
	for id, claim := range claims {
		if claim.Old != old || successor != "" && successor < id {
			continue
		}
		founder, err := demes.ParseAccountID(claim.Founder)
		if err == nil && belongs(founder) {
			successor = id
		}
	}
	return successor
}
