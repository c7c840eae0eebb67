package changes

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
)

// RecordFailedRemovals tells the user that the role event that has just settled has ended their removal of some members.
func (c *Changes) RecordFailedRemovals(spared []demes.AccountID) {
	if len(spared) == 0 {
		return
	}
	state := c.facts.State()
	r := record{index: state.Head.Index}
	if at := c.find(r.index); at < len(c.records) {
		r = c.records[at]
	}
	for i, account := range spared {
		d := state.FirstDeviceOf(account).Device
		r.Own = append(r.Own, demes.ChangeView{
			ID: fmt.Sprintf("%d-%d", r.index, len(r.Changes)+i), Kind: demes.ChangeRemovalFailed, AfterPosition: state.Position, At: demes.ChangeTime(state.LogMs),
			Member: &demes.ChangePerson{Account: account.String(), Name: c.roster.Name(d), Device: d.String()},
		})
	}
	c.set(r)
	c.out.Notify(session.Notice{Kind: session.NoticeChanges, Changes: r.shown()[len(r.Changes):]})
}

// HandedOverAfter reports whether a founder has passed on that role after a log index.
func (c *Changes) HandedOverAfter(index uint64) bool {
	isHandover := func(change demes.ChangeView) bool {
		return change.Kind == demes.ChangeRole && change.Role == demes.RoleFounder && change.By != nil
	}
	return slices.ContainsFunc(c.records[c.find(index+1):], func(r record) bool { return slices.ContainsFunc(r.Changes, isHandover) })
}
