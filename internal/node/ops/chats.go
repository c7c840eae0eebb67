package ops

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/wire"
)

// ChatOpsConfig holds the dependencies of a ChatOps.
type ChatOpsConfig struct {
	Me         *profile.Profile
	IsKeeper   bool
	Consent    *profile.Consent
	Chats      *runner.Set
	Mail       *courier.Mailboxes
	Imports    *imports.Imports
	ChatConfig func() session.Config
	Addresses  func() []string                        // that this device advertises
	WebApp     func() string                          // this device's address of the browser app, or ""
	Returning  func(context.Context) []demes.JoinView // the chats that this device waits to rejoin
	Now        func() demes.Now
	Log        *slog.Logger
}

// ChatOps founds chats, and changes their members and settings.
type ChatOps struct {
	cfg     ChatOpsConfig
	notesMu sync.Mutex // serializes finding or creating the notes-to-self chat
}

// NewChatOps returns a ChatOps with the given dependencies.
func NewChatOps(cfg ChatOpsConfig) *ChatOps { return &ChatOps{cfg: cfg} }

// CheckDelivered returns an error if deleting a chat would destroy a message or file that nobody else has.
func (o *ChatOps) CheckDelivered(ctx context.Context, id demes.ChatID) error {
	isOwed, _ := o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (bool, error) { // a chat that does not run delivers nothing
		isMessage := func(item journal.OutboxItem) bool { return item.Kind == demes.KindMessage && len(item.Payload) > 1 }
		hasUnsigned := !c.Outbox().IsClosed() && slices.ContainsFunc(c.Outbox().Unsigned(), isMessage)
		return hasUnsigned || r.HasSoleCopy(replicate.MaxDebtAge), nil
	})
	if isOwed {
		return errUndelivered
	}
	return nil
}

var errUndelivered = demes.Problem(demes.CodeUndelivered, "The others do not have everything that you have sent here", "If you delete the chat now, they never get it.")

// ClearHistory deletes all of a chat's messages from this device, and waits until they are erased. If ctx ends
// first, the deletion continues in the background.
func (o *ChatOps) ClearHistory(ctx context.Context, id demes.ChatID) error {
	if _, err := o.cfg.Chats.Find(id); err != nil {
		return err
	}
	if err := o.cfg.Imports.ClearImports(id); err != nil { // first, because a restart resumes only the rest
		return err
	}
	step := func(c *chat.Chat, now demes.Now) error { return c.At(now).Contents().Clear() }
	for {
		done, err := o.cfg.Chats.Query(ctx, id, step, func(c *chat.Chat) (bool, error) { return c.Contents().ClearAt() == 0, nil })
		if done || err != nil {
			return err
		}
		step = func(c *chat.Chat, _ demes.Now) error { c.Contents().ClearNextBatch(); return nil }
	}
}

// SetDescription changes a chat's description. An empty one removes it.
func (o *ChatOps) SetDescription(ctx context.Context, id demes.ChatID, text string) error {
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Metadata().Describe(text) })
}

// WatchChat records that the user looks at a chat, so that a failure of its host is noticed soon even if nobody
// writes. The effect expires unless it is renewed (spec/log.md#watching).
func (o *ChatOps) WatchChat(ctx context.Context, id demes.ChatID) error {
	return o.cfg.Chats.Change(ctx, id, func(_ *runner.Runner, c *chat.Chat, now demes.Now) error {
		c.Links().Watch(now)
		return nil
	})
}

// ExcerptAuthors returns the devices whose excerpts this browser may show in a chat, each with the last event that it has
// of them.
func (o *ChatOps) ExcerptAuthors(ctx context.Context, id demes.ChatID) (map[string]uint64, error) {
	return o.cfg.Chats.Read(ctx, id, func(_ *runner.Runner, c *chat.Chat) (map[string]uint64, error) { return c.ExcerptAuthors(), nil })
}

// ChatsSharingMailbox returns the titles of the user's other chats whose mailbox is that of a chat at a server. They
// lose it when the server is removed from that chat.
func (o *ChatOps) ChatsSharingMailbox(ctx context.Context, id demes.ChatID) ([]string, error) {
	tag, err := o.cfg.Chats.Read(ctx, id, func(_ *runner.Runner, c *chat.Chat) (string, error) {
		return wire.ServerTag(c.Facts().State().Group.ID()), nil
	})
	if err != nil {
		return nil, err
	}
	var titles []string
	for _, r := range o.cfg.Chats.All() {
		if r.ID != id && slices.ContainsFunc(o.cfg.Mail.Relays(r.ID), func(url string) bool { return wire.HasServerTag(url, tag) }) {
			titles = append(titles, r.Feed.Last().Title)
		}
	}
	return titles, nil
}

// Chats returns the state of every chat as shown in the UI, oldest chat first.
func (o *ChatOps) Chats(ctx context.Context) ([]demes.ChatView, error) {
	out := []demes.ChatView{}
	for _, r := range o.cfg.Chats.All() {
		v, err := o.Chat(ctx, r.ID)
		if err != nil && !runner.IsUnknownChat(err) {
			return nil, err
		}
		if err == nil && !r.Feed.IsPremature(&v) {
			out = append(out, v)
		}
	}
	return out, nil
}

// Chat returns a chat's state as shown in the UI. For a chat that has stopped, it returns the last known state.
func (o *ChatOps) Chat(ctx context.Context, id demes.ChatID) (demes.ChatView, error) {
	return o.cfg.Chats.With(id, func(r *runner.Runner) (demes.ChatView, error) {
		v, err := r.Query(ctx, nil, func(c *chat.Chat) (demes.ChatView, error) { return r.Feed.Build(c), nil })
		var coded *demes.Error
		if last := r.Feed.Last(); errors.As(err, &coded) && coded.Code != demes.CodeShuttingDown && last.ID != "" {
			return last, nil
		}
		return v, err
	})
}

// DecideKnock admits or rejects a device that has asked to join a chat without an invite.
func (o *ChatOps) DecideKnock(ctx context.Context, id demes.ChatID, device demes.DeviceID, admit bool) error {
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.Decide(now, device, admit) })
}

// Handover transfers a chat's Raft leadership to the given member. If none is given, the preferred successor takes
// over.
func (o *ChatOps) Handover(ctx context.Context, id demes.ChatID, to *demes.DeviceID) error {
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Hosting().Handover(to) })
}

// HandoverInMove is Handover to a device that is known to be running, even if it has no link in the chat.
func (o *ChatOps) HandoverInMove(ctx context.Context, id demes.ChatID, to demes.DeviceID) error {
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).HandoverInMove(to) })
}

// SetSteadyHost gives a chat's only vote to an installed device, until an admin calls Handover.
func (o *ChatOps) SetSteadyHost(ctx context.Context, id demes.ChatID, to demes.DeviceID) error {
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Hosting().MakeSteady(to) })
}

// RemoveMember removes a person from the chat: the given device, and all other devices of its account.
func (o *ChatOps) RemoveMember(ctx context.Context, id demes.ChatID, device demes.DeviceID) error {
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.Remove(now, device) })
}

// SetDesk changes the user's preferences for a chat, such as its draft and notifications, and returns the result.
func (o *ChatOps) SetDesk(ctx context.Context, id demes.ChatID, change demes.DeskChange) (demes.DeskView, error) {
	return o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (demes.DeskView, error) { return r.Feed.ChangePrefs(c, change) })
}
