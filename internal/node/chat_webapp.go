package node

import (
	"cmp"
	"context"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/text/pasted"
)

// SetChatWebApp changes a chat's address of the browser app to one that the user has entered. An empty one removes it.
func (cs *chats) SetChatWebApp(ctx context.Context, id demes.ChatID, text string) (err error) {
	var address string
	if strings.TrimSpace(text) != "" {
		if address, err = pasted.WebApp(text); err != nil {
			return err
		}
	}
	return cs.mutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Metadata().SetWebApp(address) })
}

// WebAppForInvite returns the address of the browser app that a new invite link of a chat names, or "": the chat's,
// or else this device's. If the user leads a chat whose address nobody has chosen, the chat gets this device's.
func (cs *chats) WebAppForInvite(ctx context.Context, id demes.ChatID) (string, error) {
	v, err := cs.applyDefaultWebApp(ctx, id)
	return cmp.Or(v.WebApp, cs.WebApp()), err
}

// applyDefaultWebApp offers this device's address to a chat, and returns the chat's view after that.
func (cs *chats) applyDefaultWebApp(ctx context.Context, id demes.ChatID) (demes.ChatView, error) {
	if address := cs.WebApp(); address != "" {
		err := cs.mutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error {
			return c.At(now).Metadata().SetDefaultWebApp(c.Views().Provisional().View, address)
		})
		if err != nil { // this device's links name the address all the same
			cs.log.Warn("the chat did not get the address of the browser app", "err", err)
		}
	}
	return cs.Chat(ctx, id)
}
