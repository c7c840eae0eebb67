package servers

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// OperatorsChats returns the chats that this keeper is in by its operator's choice.
func (s *Service) OperatorsChats() (ids []demes.ChatID) {
	for _, r := range s.cfg.Chats.AllWithDeleted() {
		if r.Summary().IsIn() && s.admissions.IsHome(r.ID) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// HomeChats returns the chats whose members may bring further chats to this server.
func (s *Service) HomeChats() ([]demes.ChatID, error) {
	if s.cfg.Web == nil {
		return nil, errNoServer
	}
	return s.OperatorsChats(), nil
}

// MoveHomeChat makes a chat of this server a home chat in place of another. Whoever is only in the old one can then
// bring no more chats.
func (s *Service) MoveHomeChat(ctx context.Context, from, to demes.ChatID) error {
	homes, err := s.HomeChats()
	if err != nil {
		return err
	}
	if !slices.Contains(homes, from) || from == to || !s.kept.Serves(to) {
		return demes.Problem(demes.CodeBadInput, "Name a home chat of this server, and another of its chats", "List them with: demes node home-chat")
	}
	tag, err := s.cfg.Chats.Read(ctx, from, func(_ *runner.Runner, c *chat.Chat) (string, error) {
		return wire.ServerTag(c.Facts().State().Group.ID()), nil
	})
	if err == nil {
		err = s.admissions.MoveHome(from, tag, to)
	}
	s.cfg.Chats.WakeAll() // the two chats send new offers
	return err
}

// HandleServe returns the encoded answer to a device that asks this server to join a chat.
func (s *Service) HandleServe(ctx context.Context, hold time.Duration, from demes.DeviceID, ask *wire.ServeAsk) []byte {
	switch {
	case s.cfg.Web == nil:
		return join.Refusal(demes.CodeRefused)
	case s.cfg.Joins() == nil:
		return join.Refusal(demes.CodeTooMany)
	}
	answer := s.admissions.Handle(ctx, hold/2, from, ask) // a stranger's connection must last for a check and a request
	if answer.GetState() != wire.JoinAnswer_REFUSED {
		own := s.cfg.Web.Offer()
		answer.Server = &wire.ServerOffer{Origin: own.Origin, ServesApp: own.ServesApp}
	}
	return wire.Marshal(answer)
}

// SetupLink returns a link with which one chat can add this server.
func (s *Service) SetupLink(ctx context.Context) (link string, expires time.Time, err error) {
	if s.cfg.Web == nil {
		return "", time.Time{}, errNoServer
	}
	secret, notAfter, err := s.admissions.NewSecret()
	if err != nil {
		return "", time.Time{}, err
	}
	s.cfg.Network.Expect(ctx, nil)
	all := s.cfg.Network.Addresses()
	contact := &wire.Contact{Addresses: links.TrimAddresses(all)}
	if pipe := wire.PipeAddress(all); pipe != "" {
		contact.Addresses = append(contact.Addresses, pipe)
	}
	content := wire.PutSetupLink(&wire.SetupLink{Device: s.cfg.Me.Device[:], Secret: secret, Contact: contact, NotAfterMs: notAfter})
	return s.cfg.Web.Offer().Origin + "/" + content, time.UnixMilli(notAfter).UTC(), nil
}
