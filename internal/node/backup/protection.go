package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/demes-chat/demes"
)

// Lock is the passphrase of a profile; see keystore.Lock.
type Lock interface {
	HasPassphrase() (bool, error)
	// Protect sets a passphrase, unless the profile has one.
	Protect(passphrase string) error
}

// Protection is what guards a profile against theft and loss. It has no secret: a restore sets both up again with the
// passphrase of the backup.
type Protection struct {
	HasPassphrase bool                  `json:"has_passphrase,omitempty"`
	Schedule      *demes.BackupSchedule `json:"schedule,omitempty"`
}

// source returns the inputs of a backup, with the profile's protection.
func (b *Backups) source(ctx context.Context) (Source, error) {
	source, err := b.cfg.Source(ctx)
	source.Protection.Schedule = b.snapshot().Schedule
	if err == nil && b.cfg.Lock != nil {
		source.Protection.HasPassphrase, err = b.cfg.Lock.HasPassphrase()
	}
	return source, err
}

// Protection returns what a restore sets up again.
func (r *Reader) Protection() Protection { return r.protection }

// restoreProtection locks the profile, and adds the schedule to the draft. Its first backup is due at once, so that a
// missing folder is reported at the start.
func (r *Reader) restoreProtection() error {
	if schedule := r.protection.Schedule; schedule != nil {
		key, err := NewKey(r.passphrase)
		if err != nil {
			return err
		}
		r.draft[valueState], _ = json.Marshal(state{Schedule: schedule, Key: key, DueAt: time.Unix(0, 0).UTC()}) // never fails
	}
	if !r.protection.HasPassphrase || r.Lock == nil {
		return nil
	}
	if err := r.Lock.Protect(r.passphrase); err != nil {
		return fmt.Errorf("lock the restored profile: %w", err)
	}
	return nil
}
