package runner

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/node/backup"
)

// BeginBackup takes a consistent snapshot of a chat for a backup. It returns nil if the chat was deleted.
func (cs *Set) BeginBackup(ctx context.Context, id demes.ChatID) (*backup.Chat, error) {
	if cs.cfg.Drive != nil {
		cs.cfg.Drive.SaveState() // the backup reads it from the store
	}
	cs.entering.Lock()
	defer cs.entering.Unlock()
	r := cs.Runner(id)
	if r == nil || r.IsDeleted() {
		return nil, nil
	}
	begun, err := r.Query(ctx, nil, func(c *chat.Chat) (*backup.Chat, error) {
		return r.beginBackup(r.Feed.Build(c).Phase, c.Outbox().Delivery())
	})
	if err != nil && r.stopped.Load() { // a stopped chat persists nothing more, so it is safe to read from here
		begun, err = r.beginBackup(r.Feed.Last().Phase, outbox.Delivery{Device: cs.cfg.Me.Device})
	}
	if err != nil && r.stopped.Load() {
		return nil, &demes.Error{Code: demes.CodeStorage, Title: "A chat cannot be read, so the backup would be incomplete",
			Detail: "Look for the chat that shows a problem. Repair or delete it, then try again.", Cause: err}
	}
	return begun, err
}

// beginBackup returns a snapshot of the chat's persisted state and file list, to be written to a backup.
func (r *Runner) beginBackup(phase demes.Phase, delivery outbox.Delivery) (*backup.Chat, error) {
	saved, err := r.cfg.Store.Load(r.ID)
	if err != nil {
		return nil, err
	}
	begun := &backup.Chat{Files: map[demes.EventID]backup.Message{}}
	for event, files := range filesOf(saved) {
		m := backup.Message{Value: filePrefix.With(event.String()), Files: map[demes.Hash]int64{}}
		for _, f := range files {
			m.Files[f.id] = f.size
		}
		begun.Files[event] = m
	}
	begun.Backup, err = chat.BeginBackup(r.cfg.ChatConfig(), r.cfg.Now(), saved, phase)
	if err != nil {
		return nil, err
	}
	delivery.AddTo(begun.Values())
	return begun, nil
}

// ErrRestoring refuses what would add a chat during a restore.
var ErrRestoring = demes.Problem(demes.CodeWrongPhase, "A backup is being restored", "Wait until it is complete.")

// BeginRestore keeps chats from being added, and waits for one that is being added now. It returns ErrRestoring if a
// restore has begun already.
func (cs *Set) BeginRestore() error {
	cs.entering.Lock()
	defer cs.entering.Unlock()
	if !cs.restoring.CompareAndSwap(false, true) {
		return ErrRestoring
	}
	return nil
}

// AbortRestore lets chats be added again. After a restore that has succeeded, none may begin before the next start.
func (cs *Set) AbortRestore() { cs.restoring.Store(false) }

// IsRestoring reports whether a restore has begun, and was not aborted.
func (cs *Set) IsRestoring() bool { return cs.restoring.Load() }
