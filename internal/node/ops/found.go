package ops

import (
	"context"
	"crypto/rand"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// FoundChat creates a chat with this device as founder and Raft leader. The chat stays in its lobby (waiting room)
// phase until StartChat.
func (o *ChatOps) FoundChat(ctx context.Context, title string) (demes.ChatView, error) {
	id, err := o.FoundLobby(ctx, title)
	if err != nil {
		return demes.ChatView{}, err
	}
	return o.Chat(ctx, id)
}

// FoundLobby is FoundChat, and returns the chat's id.
func (o *ChatOps) FoundLobby(ctx context.Context, title string) (demes.ChatID, error) {
	id, err := o.found(ctx, title, RandomNonce())
	if err != nil {
		return id, err
	}
	_, err = o.ApplyDefaultWebApp(ctx, id)
	return id, err
}

// RandomNonce returns what makes a chat's id or an invite unique.
func RandomNonce() (nonce [16]byte) {
	_, _ = rand.Read(nonce[:]) // never fails
	return nonce
}

// found creates and persists a chat in its lobby (waiting room) phase. nonce makes the chat's id unique.
func (o *ChatOps) found(ctx context.Context, title string, nonce [16]byte) (demes.ChatID, error) {
	c, err := o.Create(title, nonce)
	if err != nil {
		return demes.ChatID{}, err
	}
	id := c.Facts().ChatID()
	_, err = o.cfg.Chats.StartNew(ctx, c)
	return id, err
}

// Create returns a new chat, which is not persisted yet.
func (o *ChatOps) Create(title string, nonce [16]byte) (*chat.Chat, error) {
	if err := o.cfg.Chats.CheckCanAdd(); err != nil {
		return nil, err
	}
	if o.cfg.IsKeeper {
		return nil, demes.Problem(demes.CodeNotAllowed, "A server cannot create chats", "Create the chat on your own computer, and invite the server.")
	}
	return chat.Create(o.cfg.ChatConfig(), o.cfg.Now(), title, o.cfg.Me.Name(), nonce, o.cfg.Addresses())
}

// FoundLive creates a chat and starts it at once, skipping the waiting room. The founder can write immediately,
// and others can join at any time.
func (o *ChatOps) FoundLive(ctx context.Context, title string) (demes.ChatView, error) {
	id, err := o.FoundLobby(ctx, title)
	if err != nil {
		return demes.ChatView{}, err
	}
	return o.StartAlone(ctx, id)
}

// StartAlone ends the lobby (waiting room) phase of a newly created chat, and waits until the user can write in
// it.
func (o *ChatOps) StartAlone(ctx context.Context, id demes.ChatID) (v demes.ChatView, _ error) {
	if err := o.StartChat(ctx, id); err != nil {
		return v, err
	}
	for {
		r, err := o.cfg.Chats.Find(id)
		if err != nil {
			return v, err
		}
		changed := r.WatchMembers()
		if v, err = o.Chat(ctx, id); err != nil || v.Phase != demes.PhaseLobby {
			return v, err
		}
		if err := o.cfg.Chats.Mutate(ctx, id, func(*chat.Chat, demes.Now) error { return nil }); err != nil {
			return v, err // the chat has stopped, or cannot persist its start
		}
		select {
		case <-changed:
		case <-r.Done():
		case <-ctx.Done():
			return v, ctx.Err()
		}
	}
}

// StartChat ends a chat's lobby (waiting room) phase, so that members can write.
func (o *ChatOps) StartChat(ctx context.Context, id demes.ChatID) error {
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Hosting().Start() })
}
