package join

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A request cannot be taken back once a member has accepted it, and only a member's own device can leave. So a
// cancelled join withdraws its mailed request, goes on unseen, and leaves if it is welcomed all the same.

var errCancelled = demes.Problem(demes.CodeUnknownJoin, "The join was cancelled", "Try to join again.")

// mayBeAdmitted reports whether the members may add this device even if it asks no more. That stays true.
func (j *join) mayBeAdmitted() bool {
	if v := j.state(); v.State == demes.JoinWaiting || v.Mailed {
		j.wasAccepted.Store(true)
	}
	return j.wasAccepted.Load()
}

// isAbandoned reports whether the join is cancelled, and must send no further request. A member may still be holding
// its answer to an earlier one.
func (j *join) isAbandoned() bool { return j.cancelled.Load() && !j.mayBeAdmitted() }

// isWithdrawn reports whether the join is cancelled, and only a relay has had its request. Only the join's goroutine calls it.
func (j *join) isWithdrawn() bool {
	return j.cancelled.Load() && j.mailedInTime.Load() && len(j.responses.positive) == 0
}

// hide cancels a running join that the user has started. It reports false if the join has ended.
func (j *join) hide() (bool, error) {
	j.entering.Lock()
	defer j.entering.Unlock()
	if j.ended() {
		return false, nil
	}
	j.saving.Lock()
	defer j.saving.Unlock()
	var raw []byte // nil deletes the record
	if r := (record{}); j.mayBeAdmitted() && json.Unmarshal(j.stored, &r) == nil {
		r.Cancelled = true
		raw, _ = json.Marshal(r) // it was decoded
	}
	if err := j.joins.cfg.Store.SetValue(valuePrefix.With(j.id), raw); err != nil {
		return false, err
	}
	j.stored = raw
	j.cancelled.Store(true)
	last := j.state()
	j.failure(errCancelled)(&last)
	j.joins.cfg.Publish(demes.LiveEvent{Type: "join", Chat: last.Chat, Detail: last})
	j.signalChange()
	j.retryNow()
	return true, nil
}

// revive makes a cancelled duplicate of j the user's join again, because the members may have admitted its keys.
func (s *Joins) revive(j *join) {
	for _, other := range s.pending() {
		if j.isSameAs(other) && other.mayBeAdmitted() {
			other.cancelled.Store(false)
			other.signalChange()
		}
	}
}

// exitFor returns how to get out of the chat that a welcome is about to enter, or nil to stay. A cancelled join stays if
// the user wants the chat after all: by another join, or on another device, whose membership leaving would end too.
func (j *join) exitFor(ctx context.Context, base *wire.Base) func(context.Context, demes.ChatID) error {
	chats := j.joins.cfg.Chats
	isWanted := func(other *join) bool { return other.state().Chat == j.chat.String() && !other.cancelled.Load() }
	switch {
	case !j.cancelled.Load(), chats.IsMember(ctx, j.chat):
		return nil
	case j.hasOtherDevice(base), slices.ContainsFunc(j.joins.pending(), isWanted):
		return nil
	case chats.IsListed(j.chat): // it has the messages of an earlier membership
		return chats.Leave
	}
	return chats.Delete
}
