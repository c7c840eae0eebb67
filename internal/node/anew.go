package node

import (
	"cmp"
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/feature/anew"
)

// StartAnew founds a chat like a group, and invites its people except some. Any member may. The new chat begins with
// text as the user's message, or without one with an English sentence that names the left-out. Nothing is written in
// the old chat.
func (cs *chats) StartAnew(ctx context.Context, oldID demes.ChatID, without []demes.AccountID, text string) (demes.ChatView, error) {
	old, err := readChat(ctx, cs, oldID, func(r *runner, c *chat.Chat) (demes.ChatView, error) {
		v := r.feed.Build(c)
		if c.Facts().IsKeeper() {
			return v, demes.Problem(demes.CodeNotAllowed, "Only members can start a group anew", "This device is a server, or is not in the chat any more.")
		}
		return v, checkMember(c)
	})
	if err != nil {
		return demes.ChatView{}, err
	}
	plan, err := anew.NewPlan(old, cs.me.Account, without)
	if err == nil {
		err = cs.checkCanInviteAll(plan.Invited)
	}
	if err != nil {
		return demes.ChatView{}, err
	}
	return cs.foundByPlan(ctx, &founding{
		Title: titleAnew(old, len(plan.Invited)), People: plan.Invited,
		Anew: &anewPlan{Old: oldID, LeftOut: plan.LeftOut, Text: cmp.Or(text, plan.Text)},
	})
}

// anewPlan is the part of a founding that replaces a group. It is stored as JSON under its field names.
type anewPlan struct {
	Old     demes.ChatID
	LeftOut []demes.AccountID
	Text    string // of the first message
}

// copyOld gives a new chat what it takes over from the one that it replaces. It skips what is done already.
func (cs *chats) copyOld(ctx context.Context, fresh demes.ChatView, plan *anewPlan) error {
	id, _ := demes.ParseChatID(fresh.ID) // the node wrote it
	var picture []byte
	old, err := readChat(ctx, cs, plan.Old, func(r *runner, c *chat.Chat) (demes.ChatView, error) {
		v := r.feed.Build(c)
		if v.Picture != "" {
			picture = c.Views().Provisional().Picture(v.Picture)
		}
		return v, nil
	})
	if err == nil && fresh.Anew == nil {
		err = cs.copyBoard(ctx, id, old, picture, plan.LeftOut)
	}
	if err != nil {
		return err
	}
	return inOrder(
		func() error { return cs.serverRequests.AddLike(ctx, id, old) },
		func() error { return cs.inheritFrom(ctx, id, plan.Old) },
		func() error { return cs.sendFirst(ctx, id, plan.Text) }, // before a timer is set
		func() error { return cs.copySettings(ctx, id, anew.Settings(old.Settings, fresh.Settings)) },
	)
}

// successor implements session.Config.Successor.
func (s *services) successor(old string, belongs func(demes.AccountID) bool) string {
	return s.feeds.Successor(old, belongs)
}

// titleAnew returns the title of the chat that replaces a group. Without one, two people would have a private chat.
func titleAnew(old demes.ChatView, invited int) string {
	switch {
	case !old.Untitled:
		return old.Title
	case invited < 2:
		return chat.UntitledGroup
	}
	return ""
}

// copyBoard gives a new chat the description, picture and app address of the one that it replaces, and names that.
func (cs *chats) copyBoard(ctx context.Context, id demes.ChatID, old demes.ChatView, picture []byte, leftOut []demes.AccountID) error {
	oldID, _ := demes.ParseChatID(old.ID) // the node wrote it
	return cs.mutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error {
		board := c.At(now).Metadata()
		err := board.SetAnew(oldID, leftOut)
		if err == nil && old.Description != "" {
			err = board.Describe(old.Description)
		}
		if err == nil && len(picture) > 0 {
			err = board.SetPicture(picture)
		}
		if err == nil && old.WebApp != "" {
			err = board.SetWebApp(old.WebApp)
		}
		return err
	})
}

func (cs *chats) sendFirst(ctx context.Context, id demes.ChatID, text string) error {
	_, err := cs.SendMessage(ctx, id, text, nil, "the first message of a group that starts anew")
	return err
}

func (cs *chats) copySettings(ctx context.Context, id demes.ChatID, change demes.SettingsChange) error {
	if change == (demes.SettingsChange{}) {
		return nil
	}
	return cs.SetSettings(ctx, id, change)
}
