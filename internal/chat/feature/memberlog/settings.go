package memberlog

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// settings returns the changes of who may invite, and of the number of copies. They must come last among an entry's
// changes: exports omit them, and earlier releases sign the ids of the others, which are numbered in order.
func (s step) settings() (out []demes.ChangeView) {
	if s.before.AdminsInvite != s.after.AdminsInvite {
		out = append(out, demes.ChangeView{Kind: demes.ChangeAdminsInvite, By: s.author(), On: s.after.AdminsInvite})
	}
	if s.before.fileCopies() != s.after.fileCopies() {
		out = append(out, demes.ChangeView{Kind: demes.ChangeCopies, By: s.author(), Copies: s.after.fileCopies()})
	}
	return out
}

// IsSetting reports whether a change is about who may invite, or about the number of copies.
func IsSetting(change demes.ChangeView) bool {
	return change.Kind == demes.ChangeAdminsInvite || change.Kind == demes.ChangeCopies
}

// fileCopies returns the number of copies in force, which is the default if none is set.
func (r Rules) fileCopies() int { return ledger.Settings{Copies: r.Copies}.FileCopies() }

// history returns a new choice of the history setting. Choosing it alone is part of founding a chat, and yields none.
func (s step) history() []demes.ChangeView {
	e := s.entry.Event
	if e.Kind != demes.KindHistory || s.entry.Void != "" {
		return nil
	}
	choice, by := payload(e.Payload, &wire.HistoryChoice{}), s.author()
	if choice.GetChosenAt() != 0 || s.after.isAlone(by.Account) {
		return nil
	}
	return []demes.ChangeView{{Kind: demes.ChangeHistory, By: by, On: choice.GetOn()}}
}
