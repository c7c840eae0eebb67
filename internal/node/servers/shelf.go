package servers

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/wire"
)

// shelfSweepInterval is how often a server deletes the account files of people who have left all its chats.
const shelfSweepInterval = time.Hour

// HandleAccountFile returns the encoded answer to a device that stores or withdraws its person's account file.
func (s *Service) HandleAccountFile(ctx context.Context, from demes.DeviceID, ask *wire.AccountFileAsk) []byte {
	if s.shelf == nil {
		return join.Refusal(demes.CodeRefused)
	}
	ids, account := s.kept.ChatsOf(ctx, from)
	if len(ids) == 0 {
		return join.Refusal(demes.CodeRefused)
	}
	return wire.Marshal(s.shelf.Handle(account, slices.ContainsFunc(ids, s.admissions.IsHome), ask))
}

// SweepShelf deletes the account files of former members, at most once in shelfSweepInterval. Calls must not overlap.
func (s *Service) SweepShelf(context.Context) {
	if s.shelf == nil || s.cfg.Now().Mono < s.sweepAt {
		return
	}
	people := map[string]bool{}
	for _, r := range s.cfg.Chats.All() {
		in := r.Summary()
		if !in.IsOpen() || r.IsStopped() { // its people are unknown
			return
		}
		for _, m := range in.Members {
			if in.KnowsMembers && !m.IsKeeper {
				people[m.Account.String()] = true
			}
		}
	}
	s.sweepAt = s.cfg.Now().Mono + shelfSweepInterval.Milliseconds()
	if err := s.shelf.Retain(people); err != nil {
		s.cfg.Log.Warn("the account file of a former member is still stored", "err", err)
	}
}
