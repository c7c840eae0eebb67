package servers

import (
	"context"
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// DropChat deletes all that this server has of a chat, and refuses the chat until the operator adds it again
// (spec/server.md#dropping-a-chat).
func (s *Service) DropChat(_ context.Context, id demes.ChatID) error {
	if s.cfg.Web == nil {
		return errNoServer
	}
	if _, err := s.cfg.Chats.Find(id); err != nil {
		return err
	}
	if err := s.admissions.Drop(id); err != nil {
		return err
	}
	return s.deleteDropped(id)
}

// FinishDrops deletes what is left of dropped chats: after a crash, or in a backup from before the drop.
func (s *Service) FinishDrops(context.Context) {
	for chat, decided := range s.admissions.state.Load().Decided {
		id := parseChat(chat)
		if !decided.IsDropped || s.cfg.Web == nil {
			continue
		}
		if !s.kept.Has(id) && s.cfg.Web.MailBytes()[chat] == 0 {
			continue
		}
		if err := s.deleteDropped(id); err != nil {
			s.cfg.Log.Warn("a part of a dropped chat is still stored", "chat", id.Short(), "err", err)
		}
	}
}

// deleteDropped deletes a dropped chat, and has its linked members check the server.
func (s *Service) deleteDropped(id demes.ChatID) error {
	s.askForRecheck(id)
	if joins := s.cfg.Joins(); joins != nil {
		joins.Forget(id)
	}
	err := s.cfg.Chats.Purge(id) // first, because it closes the mailbox
	s.cfg.Chats.EraseNow()
	return errors.Join(err, s.cfg.Web.DeleteMail(id))
}

// askForRecheck sends the frame that makes a chat's members check this server. The others check it on their next link.
func (s *Service) askForRecheck(id demes.ChatID) {
	r := s.cfg.Chats.Runner(id)
	if r == nil {
		return
	}
	frame := wire.Marshal(&wire.Frame{Recheck: true})
	for m := range r.Summary().People {
		s.cfg.Send(m.Device, frame)
	}
}
