package ops

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/runner"
)

// AcceptChat records that the user agrees to be in a chat to which somebody else added them. Until then, that chat
// suppresses notifications, read receipts and typing indicators, and connects to no stranger.
func (o *ChatOps) AcceptChat(ctx context.Context, id demes.ChatID) error {
	if _, err := o.cfg.Chats.Find(id); err != nil {
		return err
	}
	if err := o.cfg.Consent.Accept(id); err != nil {
		return err
	}
	if err := o.cfg.Chats.Mutate(ctx, id, func(c *chat.Chat, _ demes.Now) error { c.Roster().Accept(); return nil }); err != nil {
		return err
	}
	o.cfg.Chats.PublishMembers(ctx, id)
	return nil
}

// AcceptByManaging accepts a chat if it is a request, because the user invites to it or continues it. That needs
// connections to its members.
func (o *ChatOps) AcceptByManaging(ctx context.Context, id demes.ChatID) error {
	if !o.cfg.Consent.IsRequest(id) {
		return nil
	}
	return o.AcceptChat(ctx, id)
}

// Part returns the part that accepts a chat in which the user writes.
func (o *ChatOps) Part(r *runner.Runner) runner.Part { return &acceptPart{cfg: &o.cfg, r: r} }

type acceptPart struct {
	runner.NoPart
	cfg *ChatOpsConfig
	r   *runner.Runner
}

func (p *acceptPart) Applied(c *chat.Chat, _ demes.Now, hasChanges bool) {
	isContent := func(item journal.OutboxItem) bool { return item.Kind.HasContent() }
	if hasChanges && slices.ContainsFunc(c.Outbox().Unsigned(), isContent) {
		p.accept(c)
	}
}

// accept accepts the chat if it is a request, because the user takes part in it.
func (p *acceptPart) accept(c *chat.Chat) {
	_, reopened := c.Roster().NeedsConsent()
	if !p.cfg.Consent.IsRequest(p.r.ID) && !reopened {
		return
	}
	c.Roster().Accept()
	if err := p.cfg.Consent.Accept(p.r.ID); err != nil {
		p.cfg.Log.Warn("a chat stays a request", "chat", p.r.ID.Short(), "err", err)
	}
	p.r.Feed.ShowMembers(c)
}
