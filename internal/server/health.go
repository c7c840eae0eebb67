package server

import (
	"context"
	"maps"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// healthInterval is how often the space and the certificate are measured.
const healthInterval = time.Minute

// Keeper is the node whose space a server watches.
type Keeper interface {
	Storage(context.Context) (demes.StorageView, error)
	AnnounceWarnings()
}

// health is one measurement. It is never modified.
type health struct {
	rooms           map[string]demes.Room // of the chats that are short of space
	certificateEnds int64                 // in ms; 0 unless the renewal is overdue
}

// Watch keeps the warnings current until Close, and notifies the keeper of changes.
func (s *Server) Watch(keeper Keeper) {
	s.work.Go(func() {
		s.updateHealth(keeper)
		for timing.Sleep(s.ctx, healthInterval) {
			s.updateHealth(keeper)
		}
	})
}

// Warnings returns what runs out for a chat. It never blocks.
func (s *Server) Warnings(chat demes.ChatID) session.ServerWarnings {
	last := s.health.Load()
	return session.ServerWarnings{Room: last.rooms[chat.String()], CertificateEnds: last.certificateEnds}
}

// MailBytes returns the size of the mailboxes, by chat.
func (s *Server) MailBytes() map[string]int64 { return s.relay.Sizes() }

func (s *Server) updateHealth(keeper Keeper) {
	next := &health{rooms: s.measureRooms(keeper), certificateEnds: s.overdueCertificateEnd()}
	last := s.health.Swap(next)
	if maps.Equal(last.rooms, next.rooms) && last.certificateEnds == next.certificateEnds {
		return
	}
	if len(next.rooms) > 0 {
		s.log.Warn("the server runs out of space; run demes node doctor", "chats", len(next.rooms))
	}
	keeper.AnnounceWarnings()
}

func (s *Server) measureRooms(keeper Keeper) map[string]demes.Room {
	rooms := map[string]demes.Room{}
	storage, _ := keeper.Storage(s.ctx) // what cannot be measured causes no warning
	for _, one := range storage.Chats() {
		if one.Room != "" {
			rooms[one.Chat] = one.Room
		}
	}
	for _, pool := range s.currentPools() {
		switch {
		case s.relay.IsOverQuota(pool):
			rooms[pool.Chat] = demes.RoomFull
		case rooms[pool.Chat] == "" && s.relay.IsNearQuota(pool):
			rooms[pool.Chat] = demes.RoomLow
		}
	}
	return rooms
}

// overdueCertificateEnd returns when the certificate ends, in ms, or 0 unless its renewal is overdue.
func (s *Server) overdueCertificateEnd() int64 {
	if s.certificates == nil {
		return 0
	}
	current := s.certificates.current.Load()
	if current == nil || !s.certificates.isOverdue(current.Leaf) {
		return 0
	}
	return current.Leaf.NotAfter.UnixMilli()
}
