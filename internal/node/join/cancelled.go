package join

import (
	"context"
	"errors"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A request cannot be taken back once a member has accepted it or a relay has stored it, and only a member's own
// device can leave. So such a join goes on unseen after it is cancelled, and leaves when it is welcomed.

var errCancelled = demes.Problem(demes.CodeUnknownJoin, "The join was cancelled", "Try to join again.")

// mayBeAdmitted reports whether the members may add this device although its stopped join asks no more.
func (j *join) mayBeAdmitted() bool {
	v := j.state()
	isUsersOwn := !j.offered && !j.wasMember && !j.joins.cfg.Keeper
	return isUsersOwn && !j.ended() && (v.State == demes.JoinWaiting || v.Mailed)
}

// goOnCancelled persists a stopped join as cancelled, and resumes it as a start would.
func (s *Joins) goOnCancelled(j *join) error {
	s.starting.Lock()
	defer s.starting.Unlock()
	s.mu.Lock()
	s.drop(j)
	s.mu.Unlock()
	j.fail(errCancelled)
	j.cancelled.Store(true)
	if err := j.save(); err != nil {
		s.erase(j.id)
		return nil
	}
	resumed, err := s.load(j.id)
	if resumed == nil {
		return err
	}
	return s.start(resumed, resumed.run)
}

// revive makes a cancelled duplicate of j the user's join again, because the members may have admitted its keys.
func (s *Joins) revive(j *join) {
	for _, other := range s.list(func(other *join) bool { return other.cancelled.Load() && !other.ended() && j.isSameAs(other) }) {
		other.cancelled.Store(false)
	}
}

// leaveIfCancelled deletes the chat that a cancelled join has just entered. It stays if the user wants it after all: by
// another join, or on another device, whose membership leaving would end too.
func (j *join) leaveIfCancelled(ctx context.Context, base *wire.Base) {
	isForChat := func(other *join) bool { return other.state().Chat == j.chat.String() && !other.cancelled.Load() }
	if !j.cancelled.Load() || j.hasOtherDevice(base) || slices.ContainsFunc(j.joins.pending(), isForChat) {
		return
	}
	if err := j.joins.cfg.Chats.Delete(ctx, j.chat); err != nil && !errors.Is(err, demes.ShuttingDown()) {
		j.joins.cfg.Log.Warn("the chat of a cancelled join is not deleted", "err", err)
	}
}
