package server

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// A monitor's requests shorten the time between two measurements.
	minMeasureInterval, maxMeasureInterval = 5 * time.Second, time.Minute
	// writeFailureLife is how long a failed write counts. Whoever made it has tried again by then.
	writeFailureLife = 5 * time.Minute
)

// Keeper is the node that a server watches.
type Keeper interface {
	Storage(context.Context) (demes.StorageView, error)
	Describe() demes.NodeView
	// FailedWrites returns how many transactions of its database have failed.
	FailedWrites() uint64
	AnnounceWarnings()
}

// measurement is the state of the server at one time. It is never modified.
type measurement struct {
	at              time.Time
	rooms           map[string]demes.Room // of the chats that are short of space
	certificateEnds int64                 // in ms; 0 unless the renewal is overdue
	failedWrites    uint64                // of both databases, total
	writeFailedAt   time.Time             // when that last grew
	faults          []string
}

func (m *measurement) hasFailedWrite() bool { return time.Since(m.writeFailedAt) < writeFailureLife }

// Watch keeps the warnings and the health current until Close, and notifies the keeper of changes.
func (s *Server) Watch(keeper Keeper) {
	s.update(keeper)
	s.work.Go(func() {
		for timing.Sleep(s.ctx, minMeasureInterval) {
			select {
			case <-time.After(maxMeasureInterval - minMeasureInterval):
			case <-s.measureSoon:
			case <-s.ctx.Done():
				return
			}
			s.update(keeper)
		}
	})
}

// Warnings returns what runs out for a chat. It never blocks.
func (s *Server) Warnings(chat demes.ChatID) session.ServerWarnings {
	last := s.measured.Load()
	return session.ServerWarnings{Room: last.rooms[chat.String()], CertificateEnds: last.certificateEnds}
}

// MailBytes returns the size of the mailboxes, by chat.
func (s *Server) MailBytes() map[string]int64 { return s.relay.Sizes() }

func (s *Server) update(keeper Keeper) {
	last := s.measured.Load()
	next := s.measure(keeper, last)
	s.measured.Store(next)
	if len(next.faults) > 0 && !slices.Equal(last.faults, next.faults) {
		s.log.Warn("the server is unhealthy; run demes node doctor", "checks", next.faults)
	}
	if maps.Equal(last.rooms, next.rooms) && last.certificateEnds == next.certificateEnds {
		return
	}
	if len(next.rooms) > 0 {
		s.log.Warn("the server runs out of space; run demes node doctor", "chats", len(next.rooms))
	}
	keeper.AnnounceWarnings()
}

func (s *Server) measure(keeper Keeper, last *measurement) *measurement {
	storage, _ := keeper.Storage(s.ctx) // what cannot be measured causes no warning
	next := &measurement{
		at: time.Now(), rooms: s.rooms(storage), certificateEnds: s.overdueCertificateEnd(),
		failedWrites: keeper.FailedWrites() + s.relay.FailedWrites(), writeFailedAt: last.writeFailedAt,
	}
	if next.failedWrites > last.failedWrites {
		next.writeFailedAt = next.at
	}
	next.faults = s.faults(next, storage, keeper.Describe().PushServices)
	return next
}

func (s *Server) rooms(storage demes.StorageView) map[string]demes.Room {
	rooms := map[string]demes.Room{}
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
