package metadata

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/text/pasted"
	"github.com/demes-chat/demes/internal/wire"
)

// A chat can have the address of the browser app, with which every member's invite links then begin
// (spec/contents.md#the-address-of-the-browser-app).

// lobbyWebAppValue is the storage key of an address that waits for the chat's start: a lobby takes no amends.
var lobbyWebAppValue = storekey.NewChat("lobby-web-app", storekey.OfChat, storekey.KeptOnRejoin)

// isValidWebApp reports whether an address is empty or in its normalized form.
func isValidWebApp(address string) bool {
	normalized, err := pasted.WebApp(address)
	return address == "" || err == nil && normalized == address
}

// SetWebApp changes the chat's address of the browser app to a normalized one. An empty one removes it. The founder
// and admins can do this.
func (md *Metadata) SetWebApp(address string) error {
	self, isLive := md.facts.Self(), md.facts.State().Live
	if !isValidWebApp(address) {
		return demes.Problem(demes.CodeBadInput, "This is not an address of the browser app", "The address looks like https://chat.example.org/.")
	}
	if !md.roster.HasAdminRights(self, 0) {
		return feature.AdminsOnly()
	}
	change := &wire.BoardChange{Kind: &wire.BoardChange_WebApp{WebApp: address}}
	if isLive {
		_, err := md.outbox.SubmitContent(demes.KindAmend, &wire.MessageContent{Amend: wire.BoardAmend(change)}, "")
		return err
	}
	md.lobbyWebApp = change
	md.out.Put(lobbyWebAppValue, wire.Marshal(change))
	md.out.Notify(session.Notice{Kind: session.NoticeMembers})
	return nil
}

// SetDefaultWebApp gives the chat an address if nobody has set or removed one in the view, and the user is the founder
// or an admin.
func (md *Metadata) SetDefaultWebApp(shown View, address string) error {
	_, isChosen := shown.WebApp()
	needsDefault := address != "" && !isChosen
	if !needsDefault || !md.roster.HasAdminRights(md.facts.Self(), 0) {
		return nil
	}
	return md.SetWebApp(address)
}

// SubmitLobbyWebApp queues the address that the chat got in its lobby, once it has started.
func (md *Metadata) SubmitLobbyWebApp() {
	if md.lobbyWebApp == nil || !md.facts.State().Live {
		return
	}
	_ = md.changeBoard(md.lobbyWebApp) // if the user has lost the right, the chat has no address
	md.lobbyWebApp = nil
	md.out.Put(lobbyWebAppValue, nil)
}

// restoreLobbyWebApp loads the address that waits for the chat's start.
func (md *Metadata) restoreLobbyWebApp(value []byte) {
	if change := (&wire.BoardChange{}); len(value) > 0 && wire.Unmarshal(value, change) == nil {
		md.lobbyWebApp = change
	}
}

// WebApp returns the chat's address of the browser app, or "". isChosen reports whether anybody has set or removed it.
func (mv View) WebApp() (address string, isChosen bool) {
	if posted := mv.board[partWebApp]; posted.part == partWebApp {
		return posted.change.GetWebApp(), true
	}
	return "", false
}
