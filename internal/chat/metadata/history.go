package metadata

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/feature"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// The history setting is the default of new invites: they share all earlier messages, or none. It grants nothing
// itself, so an invite keeps what it had when it was made (spec/members.md#history).

// lobbyHistoryValue is the storage key of a choice that waits for the chat's start: a lobby takes no amends.
var lobbyHistoryValue = storekey.NewChat("lobby-history", storekey.InBackup, storekey.KeptOnRejoin)

// SetHistory changes the history setting. Only the founder and admins can do this.
func (md *Metadata) SetHistory(on bool) error {
	change := &wire.BoardChange{Kind: &wire.BoardChange_History{History: on}}
	if md.facts.State().Live {
		return md.changeBoard(change)
	}
	if !md.roster.HasAdminRights(md.facts.Self(), 0) {
		return feature.AdminsOnly()
	}
	md.lobbyHistory = change
	md.out.Put(lobbyHistoryValue, wire.Marshal(change))
	md.out.Notify(session.Notice{Kind: session.NoticeMembers})
	return nil
}

// SubmitLobbyChoice queues the history setting that the user chose in the lobby, once the chat has started.
func (md *Metadata) SubmitLobbyChoice() {
	if md.lobbyHistory == nil || !md.facts.State().Live {
		return
	}
	_ = md.changeBoard(md.lobbyHistory) // if the user has lost the right, the UI reverts to the valid setting
	md.lobbyHistory = nil
	md.out.Put(lobbyHistoryValue, nil)
}

// restoreLobbyChoice loads the history setting that waits for the chat's start.
func (md *Metadata) restoreLobbyChoice(value []byte) {
	if change := (&wire.BoardChange{}); len(value) > 0 && wire.Unmarshal(value, change) == nil {
		md.lobbyHistory = change
	}
}

// showHistory copies the history setting into a view of the chat's settings.
func (mv View) showHistory(v *demes.SettingsView) {
	posted, isChosen := mv.board[partHistory]
	v.History = posted.change.GetHistory()
	v.WithoutPast = isChosen && !v.History
}
