package ops

import (
	"cmp"
	"context"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/text/pasted"
)

// Retitle changes a chat's title.
func (o *ChatOps) Retitle(ctx context.Context, id demes.ChatID, title string) error {
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Metadata().Retitle(title) })
}

// SetSettings updates a chat's settings from the non-nil fields of change.
func (o *ChatOps) SetSettings(ctx context.Context, id demes.ChatID, change demes.SettingsChange) error {
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error {
		if change.History != nil {
			err := c.At(now).Metadata().SetHistory(*change.History)
			if err != nil || change == (demes.SettingsChange{History: change.History}) {
				return err
			}
		}
		if change.AdminsPost != nil {
			err := c.At(now).Metadata().SetAdminsPost(*change.AdminsPost)
			if err != nil || change == (demes.SettingsChange{AdminsPost: change.AdminsPost, History: change.History}) {
				return err
			}
		}
		return changeLogSettings(c.At(now), change)
	})
}

// changeLogSettings applies the fields of change that are part of the chat's state.
func changeLogSettings(c *chat.Chat, change demes.SettingsChange) error {
	before := c.Outbox().NextSettings()
	settings := before
	if change.AdminsInvite != nil {
		settings.AdminsInvite = *change.AdminsInvite
	}
	if change.Copies != nil {
		settings.Copies = *change.Copies
	}
	if change.DisappearAfterS == nil {
		return c.Outbox().SetSettings(settings)
	}
	changesMore := settings != before
	settings.DisappearAfterS = *change.DisappearAfterS
	if changesMore {
		return c.Outbox().SetSettings(settings)
	}
	return c.Metadata().SetTimer(settings.DisappearAfterS)
}

// SetRole sets an account's role in a chat, which determines what its devices may do.
func (o *ChatOps) SetRole(ctx context.Context, id demes.ChatID, account demes.AccountID, role demes.Role) error {
	err := o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Outbox().SetRole(account, role) })
	if err != nil {
		return err
	}
	// The change may take days to settle, and answers the question about a second admin already.
	if _, err := o.SetDesk(ctx, id, demes.DeskChange{AdminAsked: new(true)}); err != nil {
		o.cfg.Log.Warn("the question about a second admin stays open", "chat", id.Short(), "err", err)
	}
	return nil
}

// SetChatWebApp changes a chat's address of the browser app to one that the user has entered. An empty one removes it.
func (o *ChatOps) SetChatWebApp(ctx context.Context, id demes.ChatID, text string) (err error) {
	var address string
	if strings.TrimSpace(text) != "" {
		if address, err = pasted.WebApp(text); err != nil {
			return err
		}
	}
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Metadata().SetWebApp(address) })
}

// WebAppForInvite returns the address of the browser app that a new invite link of a chat names, or "": the chat's,
// or else this device's. If the user leads a chat whose address nobody has chosen, the chat gets this device's.
func (o *ChatOps) WebAppForInvite(ctx context.Context, id demes.ChatID) (string, error) {
	v, err := o.ApplyDefaultWebApp(ctx, id)
	return cmp.Or(v.WebApp, o.cfg.WebApp()), err
}

// ApplyDefaultWebApp offers this device's address to a chat, and returns the chat's view after that.
func (o *ChatOps) ApplyDefaultWebApp(ctx context.Context, id demes.ChatID) (demes.ChatView, error) {
	if address := o.cfg.WebApp(); address != "" {
		err := o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error {
			return c.At(now).Metadata().SetDefaultWebApp(c.Views().Provisional().View, address)
		})
		if err != nil { // this device's links name the address all the same
			o.cfg.Log.Warn("the chat did not get the address of the browser app", "err", err)
		}
	}
	return o.Chat(ctx, id)
}
