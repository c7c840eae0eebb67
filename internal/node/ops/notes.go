package ops

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/runner"
)

// Notes returns the user's notes-to-self chat, and creates it if there is none. Like any chat, it is synchronized
// to the user's other devices.
func (o *ChatOps) Notes(ctx context.Context) (demes.ChatView, error) {
	o.notesMu.Lock()
	defer o.notesMu.Unlock()
	if r := o.notesChat(); r != nil {
		return o.Chat(ctx, r.ID)
	}
	if r := o.restoredNotes(); r != nil { // its view explains how to proceed
		return o.Chat(ctx, r.ID)
	}
	if slices.ContainsFunc(o.cfg.Returning(ctx), func(j demes.JoinView) bool { return j.Title == demes.NotesTitle && j.Problem == nil }) {
		return demes.ChatView{}, demes.Problem(demes.CodeWrongPhase, "Your notes are not on this device yet", "They are coming from your other device. Try again in a moment.")
	}
	id, err := o.notesLobby(ctx)
	if err != nil {
		return demes.ChatView{}, err
	}
	return o.StartAlone(ctx, id)
}

// notesLobby creates the user's notes-to-self chat, still in its initial waiting-room phase. If an interrupted
// earlier attempt left such a chat behind, it returns that chat instead.
func (o *ChatOps) notesLobby(ctx context.Context) (demes.ChatID, error) {
	for _, r := range o.cfg.Chats.All() {
		if s := r.Summary(); s.IsNotes && s.Phase == demes.PhaseLobby {
			return r.ID, nil
		}
	}
	return o.found(ctx, demes.NotesTitle, chat.NotesNonce(RandomNonce(), o.cfg.Me.Account))
}

// notesChat returns the user's active notes-to-self chat, or nil. If there are several, because devices created
// them while disconnected, it returns the one with the lowest id.
func (o *ChatOps) notesChat() (first *runner.Runner) {
	for _, r := range o.cfg.Chats.All() {
		isLiveNotes := r.Summary().IsNotes && r.Summary().IsLive()
		if isLiveNotes && (first == nil || r.ID.String() < first.ID.String()) {
			first = r
		}
	}
	return first
}

// restoredNotes returns the notes-to-self chat from a restored backup, if this device has yet to rejoin it.
// Otherwise it returns nil.
func (o *ChatOps) restoredNotes() *runner.Runner {
	for _, r := range o.cfg.Chats.All() {
		if s := r.Summary(); s.IsNotes && s.IsRestored {
			return r
		}
	}
	return nil
}
