package node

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
	// lowDiskSpace is the free space, in bytes, below which a chat is cleared before it is deleted. Clearing works in
	// small steps and frees the files; deleting needs space for all of the chat's text at once.
	lowDiskSpace = 64 << 20
)

// DeleteChat leaves a chat and deletes it from this device. The messages and files are erased by the time
// DeleteChat returns. The rest of the chat's state is purged once the other members have learned that this device
// left (spec/members.md#deleting-a-chat).
func (n *Node) DeleteChat(ctx context.Context, id demes.ChatID) error {
	if space, err := n.Storage(ctx); err == nil && space.Free < lowDiskSpace {
		_ = n.ClearHistory(ctx, id) // if this fails, so does what follows, or it was not needed
	}
	returning := n.joins.CancelReturn(id)
	if n.runner(id) != nil { // before the lock, for which a join may wait
		n.joins.Forget(id)
	}
	n.entering.Lock()
	defer n.entering.Unlock()
	r, err := n.find(id)
	switch {
	case err != nil && returning:
		err = n.storeTombstone(id)
	case err != nil:
	default:
		err = n.delete(ctx, r)
	}
	if err != nil {
		return err
	}
	err = errors.Join(n.offers.Forget(id), n.ForgetImports(id))
	n.writer.eraseNow()
	return err
}

// delete leaves r's chat and deletes its messages and files. cs.entering must be held.
func (cs *chats) delete(ctx context.Context, r *runner) error {
	err := r.mutate(ctx, (*chat.Chat).Delete)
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
func (r *runner) finishDelete() {
	r.feed.ForgetPrefs()
	if r.feed.Hide() {
		r.cleanUpDeleted(r.id)
	}
}

// cleanUpDeleted drops a deleted chat's files, buffered UI updates and entries in the profile, and notifies the
// UI.
func (s *services) cleanUpDeleted(id demes.ChatID) {
	if s.drive != nil {
		s.drive.DropChat(id)
	}
	s.deleteProfileData(id)
	s.hub.Forget(id.String())
	s.hub.Publish(demes.LiveEvent{Type: eventDeleted, Chat: id.String()})
}

// deleteProfileData deletes the data about a deleted chat that is stored in the profile: who added the user, and
// any history imported from other messengers. It runs again at every start, because this deletion is not atomic
// with the chat's.
func (s *services) deleteProfileData(id demes.ChatID) {
	s.forgetRequest(id)
	if err := s.serverRequests.Forget(id); err != nil {
		s.log.Warn("a deleted chat's request to a server is still stored", "chat", id.Short(), "err", err)
	}
	if err := s.mail.Forget(id); err != nil {
		s.log.Warn("which files of a deleted chat were mailed is still stored", "chat", id.Short(), "err", err)
	}
	if err := s.imports.ForgetImports(id); err != nil {
		s.log.Warn("the imports of a deleted chat are still stored", "chat", id.Short(), "err", err)
	}
}

// updatePurgeTime recomputes when a deleted chat may be stopped and removed from the store. The chat keeps running
// until its members know that this device has left, and then briefly longer to serve connected peers.
func (r *runner) updatePurgeTime() {
	if r.chat.DeletedAt() == 0 {
		return
	}
	until := r.purgeAt.Load()
	switch now := r.now().Wall; {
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
func (r *runner) isPurgeable() bool {
	// A deleted chat runs until purgeAt, to tell its members that this device has left. An error may stop it earlier.
	until := r.purgeAt.Load()
	return r.stopped.Load() || until != 0 && until <= r.now().Wall
}

// purgeDeleted removes the remaining state of deleted chats from the store. It skips chats that still run to tell
// their members that this device has left.
func (cs *chats) purgeDeleted() {
	for _, r := range cs.allRunners() {
		if !r.feed.Hidden() || !r.isPurgeable() {
			continue
		}
		cs.entering.Lock()
		if cs.runner(r.id) == r { // otherwise this device has just rejoined it
			if err := cs.purge(r); err != nil {
				cs.log.Warn("a part of a deleted chat is still stored", "chat", r.id.Short(), "err", err)
			}
		}
		cs.entering.Unlock()
	}
}

// purge stops a chat and replaces its stored state by a tombstone. If that cannot be persisted, the chat stays
// listed as stopped. cs.entering must be held.
func (cs *chats) purge(r *runner) error {
	defer cs.hold(r.id)()
	r.halt()
	if err := cs.storeTombstone(r.id); err != nil {
		stopped := brokenRunner(cs.services, r.id, err)
		if r.feed.Hidden() {
			stopped.feed.Hide()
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
func (cs *chats) storeTombstone(id demes.ChatID) error {
	saved, err := cs.store.Load(id)
	if err != nil {
		if !errors.Is(err, &demes.Error{Code: demes.CodeUnknownChat}) && !isCorruption(err) {
			return err
		}
		saved = &journal.Saved{Chat: id}
	}
	remnant, err := chat.Remnant(saved, cs.store, cs.me.Device)
	if err == nil {
		err = cs.writer.commit(remnant)
	}
	if err != nil {
		return storageError(err)
	}
	cs.setRemnant(id)
	if r := cs.runner(id); r == nil || r.feed.Hide() {
		cs.cleanUpDeleted(id)
	}
	return nil
}

// isDeleted reports whether the user has deleted a chat and has not rejoined it.
func (cs *chats) isDeleted(id demes.ChatID) bool {
	cs.mu.RLock()
	defer cs.mu.RUnlock()
	if r := cs.all[id]; r != nil {
		return r.feed.Hidden()
	}
	return cs.remnants[id]
}

func (cs *chats) setRemnant(id demes.ChatID) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.remnants[id] = true
}
