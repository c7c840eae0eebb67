package runner

import (
	"context"
	"errors"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
)

const (
	// eventDeleted is the live event that reports a chat as deleted from this device.
	eventDeleted = "deleted"
	// maxLinger is how long a deleted chat keeps running so that a member can learn that this device has left. Members
	// who come online later continue without it.
	maxLinger = 90 * 24 * time.Hour
)

// Delete leaves a chat and deletes its messages and files. With isReturning, the chat may have no runner yet.
func (cs *Set) Delete(ctx context.Context, id demes.ChatID, isReturning bool) error {
	cs.entering.Lock()
	defer cs.entering.Unlock()
	r, err := cs.Find(id)
	switch {
	case err == nil:
		return cs.delete(ctx, r)
	case isReturning:
		return cs.storeTombstone(id)
	}
	return err
}

// Purge stops a keeper's chat and deletes it, without a word to its members. It does nothing if there is none.
func (cs *Set) Purge(id demes.ChatID) error {
	cs.entering.Lock()
	defer cs.entering.Unlock()
	if r := cs.Runner(id); r != nil {
		return cs.purge(r)
	}
	return nil
}

// EraseNow physically erases the deleted data from the store.
func (cs *Set) EraseNow() { cs.writer.eraseNow() }

// delete leaves r's chat and deletes its messages and files. cs.entering must be held.
func (cs *Set) delete(ctx context.Context, r *Runner) error {
	err := r.Mutate(ctx, (*chat.Chat).Delete)
	if err != nil && !r.stopped.Load() {
		return err
	}
	// A chat that must still tell its members of the departure keeps running. Any other is stopped and purged now.
	if !r.isPurgeable() {
		return nil
	}
	return cs.purge(r)
}

// finishDelete hides a deleted chat from the UI, and drops its preferences, files and buffered UI updates. It runs
// after the chat's contents were deleted from the store.
func (r *Runner) finishDelete() {
	r.Feed.ForgetPrefs()
	if r.Feed.Hide() {
		r.cleanUpDeleted(r.ID)
	}
}

// cleanUpDeleted drops a deleted chat's files, buffered UI updates and entries in the profile, and notifies the
// UI.
func (s *shared) cleanUpDeleted(id demes.ChatID) {
	if s.cfg.Drive != nil {
		s.cfg.Drive.DropChat(id)
	}
	s.cfg.OnDeleted(id)
	s.cfg.Hub.Forget(id.String())
	s.cfg.Hub.Publish(demes.LiveEvent{Type: eventDeleted, Chat: id.String()})
}

// updatePurgeTime recomputes when a deleted chat may be stopped and removed from the store. The chat keeps running
// until its members know that this device has left, and then briefly longer to serve connected peers.
func (r *Runner) updatePurgeTime() {
	if r.chat.DeletedAt() == 0 {
		return
	}
	until := r.purgeAt.Load()
	switch now := r.cfg.Now().Wall; {
	case r.chat.IsNeeded():
		until = r.chat.DeletedAt() + maxLinger.Milliseconds()
	case until != 0:
		until = min(until, now+formerGracePeriod)
	case len(r.chat.Peers().ConnectedPeers()) > 0 && !r.chat.Facts().Gone():
		until = now + formerGracePeriod
	default:
		until = now
	}
	r.purgeAt.Store(until)
}

// isPurgeable reports whether a deleted chat has finished running, so that its remaining state can be removed from
// the store.
func (r *Runner) isPurgeable() bool {
	// A deleted chat runs until purgeAt, to tell its members that this device has left. An error may stop it earlier.
	until := r.purgeAt.Load()
	return r.stopped.Load() || until != 0 && until <= r.cfg.Now().Wall
}

// PurgeDeleted removes the remaining state of deleted chats from the store. It skips chats that still run to tell
// their members that this device has left.
func (cs *Set) PurgeDeleted() {
	for _, r := range cs.AllWithDeleted() {
		if !r.IsDeleted() || !r.isPurgeable() {
			continue
		}
		cs.entering.Lock()
		if cs.Runner(r.ID) == r { // otherwise this device has just rejoined it
			if err := cs.purge(r); err != nil {
				cs.cfg.Log.Warn("a part of a deleted chat is still stored", "chat", r.ID.Short(), "err", err)
			}
		}
		cs.entering.Unlock()
	}
}

// purge stops a chat and replaces its stored state by a tombstone. If that cannot be persisted, the chat stays
// listed as stopped. cs.entering must be held.
func (cs *Set) purge(r *Runner) error {
	defer cs.hold(r.ID)()
	r.halt()
	if err := cs.storeTombstone(r.ID); err != nil {
		stopped := brokenRunner(cs.shared, r.ID, err)
		if r.IsDeleted() {
			stopped.Feed.Hide()
		}
		cs.add(stopped)
		stopped.start()
		return err
	}
	cs.remove(r)
	return nil
}

// storeTombstone replaces a stopped chat's stored state by a tombstone, which holds only the data needed to rejoin
// the chat later.
func (cs *Set) storeTombstone(id demes.ChatID) error {
	saved, err := cs.cfg.Store.Load(id)
	if err != nil {
		if !errors.Is(err, &demes.Error{Code: demes.CodeUnknownChat}) && !IsCorruption(err) {
			return err
		}
		saved = &journal.Saved{Chat: id}
	}
	remnant, err := chat.Remnant(saved, cs.cfg.Store, cs.cfg.Me.Device)
	if err == nil {
		err = cs.writer.commit(remnant)
	}
	if err != nil {
		return StorageError(err)
	}
	cs.setRemnant(id)
	if r := cs.Runner(id); r == nil || r.Feed.Hide() {
		cs.cleanUpDeleted(id)
	}
	return nil
}

// IsDeleted reports whether the user has deleted a chat and has not rejoined it.
func (cs *Set) IsDeleted(id demes.ChatID) bool {
	cs.mu.RLock()
	defer cs.mu.RUnlock()
	if r := cs.all[id]; r != nil {
		return r.IsDeleted()
	}
	return cs.remnants[id]
}

func (cs *Set) setRemnant(id demes.ChatID) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.remnants[id] = true
}
