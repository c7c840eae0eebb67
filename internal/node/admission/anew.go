package admission

import (
	"cmp"
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/feature/anew"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/node/runner"
)

// StartAnew founds a chat like a group, and invites its people except some. Any member may. The new chat begins with
// text as the user's message, or without one with an English sentence that names the left-out. Nothing is written in
// the old chat.
func (f *Founder) StartAnew(ctx context.Context, oldID demes.ChatID, without []demes.AccountID, text string) (demes.ChatView, error) {
	old, err := f.cfg.Chats.Read(ctx, oldID, func(_ *runner.Runner, c *chat.Chat) (*summary.Chat, error) {
		if c.Facts().IsKeeper() {
			return nil, demes.Problem(demes.CodeNotAllowed, "Only members can start a group anew", "This device is a server, or is not in the chat any more.")
		}
		return c.Summary(), runner.CheckMember(c)
	})
	if err != nil {
		return demes.ChatView{}, err
	}
	plan, err := anew.NewPlan(old, f.cfg.Me.Account, without, f.cfg.Consent.IsBlocked)
	if err == nil {
		err = f.checkCanInviteAll(plan.Invited)
	}
	if err != nil {
		return demes.ChatView{}, err
	}
	return f.foundByPlan(ctx, &founding{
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
func (f *Founder) copyOld(ctx context.Context, id demes.ChatID, fresh demes.ChatView, plan *anewPlan) error {
	var picture []byte
	old, err := f.cfg.Chats.Read(ctx, plan.Old, func(r *runner.Runner, c *chat.Chat) (demes.ChatView, error) {
		v := r.Feed.Build(c)
		if v.Picture != "" {
			picture = c.Views().Provisional().Picture(v.Picture)
		}
		return v, nil
	})
	if err == nil && fresh.Anew == nil {
		err = f.copyBoard(ctx, id, old, picture, plan)
	}
	if err != nil {
		return err
	}
	return inOrder(
		func() error { return f.cfg.ServerRequests.AddLike(ctx, id, plan.Old) },
		func() error { return f.cfg.Relays.inheritFrom(ctx, id, plan.Old) },
		func() error { return f.sendFirst(ctx, id, plan.Text) }, // before a timer is set
		func() error { return f.copySettings(ctx, id, anew.Settings(old.Settings, fresh.Settings)) },
	)
}

// titleAnew returns the title of the chat that replaces a group. Without one, two people would have a private chat.
func titleAnew(old *summary.Chat, invited int) string {
	switch {
	case old.Title != "":
		return old.Title
	case invited < 2:
		return chat.UntitledGroup
	}
	return ""
}

// copyBoard gives a new chat the description, picture and app address of the one that it replaces, and names that.
func (f *Founder) copyBoard(ctx context.Context, id demes.ChatID, old demes.ChatView, picture []byte, plan *anewPlan) error {
	return f.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error {
		board := c.At(now).Metadata()
		err := board.SetAnew(plan.Old, plan.LeftOut)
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

func (f *Founder) sendFirst(ctx context.Context, id demes.ChatID, text string) error {
	_, err := f.cfg.MessageOps.SendMessage(ctx, id, text, nil, "the first message of a group that starts anew")
	return err
}

func (f *Founder) copySettings(ctx context.Context, id demes.ChatID, change demes.SettingsChange) error {
	if change == (demes.SettingsChange{}) {
		return nil
	}
	return f.cfg.ChatOps.SetSettings(ctx, id, change)
}

// inOrder runs steps until one fails.
func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
