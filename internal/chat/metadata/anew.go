package metadata

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// SetAnew records that the chat replaces another, and who is left out (spec/members.md#starting-anew).
func (md *Metadata) SetAnew(old demes.ChatID, without []demes.AccountID) error {
	says := &wire.Anew{Chat: old[:]}
	for _, account := range without {
		says.Without = append(says.Without, account[:])
	}
	return md.changeBoard(&wire.BoardChange{Kind: &wire.BoardChange_Anew{Anew: says}})
}

// anew returns which chat this one replaces, or nil.
func (mv View) anew() *demes.AnewView {
	says := mv.board[partAnew].change.GetAnew()
	if says == nil {
		return nil
	}
	v := &demes.AnewView{Chat: demes.ChatID(wire.HashOf(says.GetChat())).String()}
	for _, account := range says.GetWithout() {
		v.Without = append(v.Without, demes.AccountID(wire.HashOf(account)).String())
	}
	return v
}
