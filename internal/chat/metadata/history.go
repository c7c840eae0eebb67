package metadata

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// The history setting is a part of the ledger's state, which judges each join by it. Stored logs have it on the board,
// where the ledger cannot read it (spec/members.md#history).

// lobbyHistoryValue is the storage key of a choice that an earlier release has stored in a lobby.
var lobbyHistoryValue = storekey.NewChat("lobby-history", storekey.OfChat, storekey.KeptOnRejoin)

// SetHistory changes the history setting. Only the founder and admins can do this.
func (md *Metadata) SetHistory(on bool) error {
	if !md.roster.HasAdminRights(md.facts.Self(), 0) {
		return feature.AdminsOnly()
	}
	return md.submitHistory(&wire.HistoryChoice{On: on})
}

func (md *Metadata) submitHistory(choice *wire.HistoryChoice) error {
	_, err := md.outbox.Submit(demes.KindHistory, wire.Marshal(choice), "")
	return err
}

// History returns the history setting in a state, or the stored one that has yet to reach it.
func (md *Metadata) History(state *ledger.State) bool {
	if state.History.Index != 0 {
		return state.History.On
	}
	return md.board[partHistory].change.GetHistory() || md.lobbyHistory.GetHistory()
}

// MigrateHistory submits a stored history setting to the ledger, if it makes a difference there.
func (md *Metadata) MigrateHistory() {
	if md.lobbyHistory != nil {
		_ = md.SetHistory(md.lobbyHistory.GetHistory()) // if the user has lost the right, the history stays off
		md.lobbyHistory = nil
		md.out.Put(lobbyHistoryValue, nil)
	}
	state, posted := md.facts.State(), md.board[partHistory]
	if posted.proof.GetIndex() <= state.History.Index || posted.event == md.migrated {
		return
	}
	choice := &wire.HistoryChoice{On: posted.change.GetHistory(), ChosenAt: posted.proof.GetIndex()}
	closesLinks := !choice.On && state.History.Index == 0 && hasSharingLink(state)
	isAdminsDuty := choice.On != state.History.On && md.roster.HasAdminRights(md.facts.Self(), 0)
	if (closesLinks || isAdminsDuty) && !md.isChoosingHistory() && md.submitHistory(choice) == nil {
		md.migrated = posted.event
	}
}

func hasSharingLink(state *ledger.State) bool {
	for _, invite := range state.Invites {
		if invite.History {
			return true
		}
	}
	return false
}

// isChoosingHistory reports whether this device has a history event that has not settled.
func (md *Metadata) isChoosingHistory() bool {
	isPending := slices.ContainsFunc(md.facts.Pending().Logs[md.facts.Self()], func(e *demes.Event) bool { return e.Kind == demes.KindHistory })
	return isPending || slices.ContainsFunc(md.outbox.Unsigned(), func(item journal.OutboxItem) bool { return item.Kind == demes.KindHistory })
}

// restoreLobbyChoice loads the history setting that an earlier release has stored in a lobby.
func (md *Metadata) restoreLobbyChoice(value []byte) {
	if change := (&wire.BoardChange{}); len(value) > 0 && wire.Unmarshal(value, change) == nil {
		md.lobbyHistory = change
	}
}
