package account

import (
	"context"
	"errors"
	"log/slog"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/view/live"
)

// SelfConfig holds the dependencies of a Self.
type SelfConfig struct {
	Me        *profile.Profile
	Portrait  *profile.Portrait
	Chats     *runner.Set
	Hub       *live.Hub
	Addresses func() []string // that this device advertises
	Now       func() demes.Now
	Log       *slog.Logger
}

// Self keeps the user's name and picture equal in the profile and in all chats.
type Self struct {
	cfg SelfConfig
}

// NewSelf returns a Self with the given dependencies.
func NewSelf(cfg SelfConfig) *Self { return &Self{cfg: cfg} }

// A person has one name. Like their picture, it reaches their other devices through the chats, so the devices need
// not be online together. The last write wins.

// Rename changes the user's display name, in every chat and on all of the user's devices.
func (s *Self) Rename(ctx context.Context, name string) error {
	if err := s.cfg.Me.ChooseName(name, max(s.cfg.Now().Wall, s.cfg.Me.ChosenName().GetChosenMs()+1)); err != nil {
		return err
	}
	s.cfg.Hub.Publish(demes.LiveEvent{Type: live.EventAccount})
	var problems []error
	for _, r := range s.cfg.Chats.All() {
		if err := s.announceNameIn(ctx, r.ID); !runner.IsUnknownChat(err) {
			problems = append(problems, err)
		}
	}
	return errors.Join(problems...)
}

// announceNameIn announces the user's name in a chat that has another.
func (s *Self) announceNameIn(ctx context.Context, id demes.ChatID) error {
	return s.cfg.Chats.Change(ctx, id, func(r *runner.Runner, c *chat.Chat, now demes.Now) error {
		for _, m := range c.Facts().State().Members {
			if m.Account == s.cfg.Me.Account && m.Name != s.cfg.Me.Name() {
				return r.Part[*selfPart]().announceName(c, now, s.cfg.Addresses())
			}
		}
		return nil
	})
}
