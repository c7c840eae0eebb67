package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueState names the profile value that holds the schedule and the latest results, as JSON.
var valueState = storekey.NewProfile("backups", storekey.OfDevice, storekey.KeptOnRestore)

// clockCheckInterval is how often the scheduler checks the wall clock, because timers stop while a computer
// sleeps. It is also the retry delay after a failure.
const clockCheckInterval = time.Hour

var periods = map[string]time.Duration{demes.BackupDaily: 24 * time.Hour, demes.BackupWeekly: 7 * 24 * time.Hour}

// Config holds the dependencies of Backups.
type Config struct {
	Values  profile.Values
	Device  demes.DeviceID
	Phone   bool   // the node can write only to folders that are deleted with its app, so schedules are rejected
	Dir     string // the profile's folder; empty: it has none
	Lock    Lock   // nil: the profile cannot have a passphrase
	Source  func(context.Context) (Source, error)
	Changed func() // called when a backup ends or the schedule changes
	Now     func() demes.Now
	Log     *slog.Logger
}

// state is the persisted backup schedule, with its key and the latest results.
type state struct {
	Schedule *demes.BackupSchedule `json:"schedule,omitempty"`
	Key      Key                   `json:"key,omitzero"`
	DueAt    time.Time             `json:"due_at,omitzero"`
	Last     *demes.BackupResult   `json:"last,omitempty"`
	Failure  *demes.BackupFailure  `json:"failure,omitempty"`
	// ScheduleFailure is the failure of the last scheduled run. A successful manual backup does not clear it.
	ScheduleFailure *demes.BackupFailure `json:"schedule_failure,omitempty"`
}

// Backups creates a node's backups, one at a time, on request and on a schedule. Without a schedule it runs no
// goroutine and no timer.
type Backups struct {
	cfg    Config
	ctx    context.Context
	cancel context.CancelFunc
	turn   chan struct{} // holds a token while a backup is made

	schedulerMu sync.Mutex // guards stop, and serializes schedule changes
	stop        func()     // stops the scheduler goroutine and waits for it; nil if none is running

	mu      sync.Mutex
	state   state
	running *demes.Progress
	unsaved *demes.BackupResult // the last manual backup, until its receiver confirms that it is saved
}

// New returns a Backups with the persisted schedule loaded. The schedule does not run until Start is called.
func New(cfg Config) *Backups {
	b := &Backups{cfg: cfg, turn: make(chan struct{}, 1)}
	b.ctx, b.cancel = context.WithCancel(context.Background())
	raw, err := cfg.Values.Value(valueState)
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, &b.state)
	}
	if err != nil {
		cfg.Log.Error("the schedule of backups cannot be read", "err", err)
		b.state = state{Failure: &demes.BackupFailure{At: b.now(), Problem: *demes.Problem(demes.CodeStorage, "The schedule of backups cannot be read", "Set it up again.").View()}}
	}
	if cfg.Phone && b.state.Schedule != nil { // restored, or set up by an earlier release; its backups would be lost with the app
		b.state = state{}
	}
	return b
}

// Start starts the backup scheduler, if a schedule is set. A backup that became due while the node was off starts
// immediately.
func (b *Backups) Start() { _ = b.restartScheduler(nil) } // without a change, nothing can fail

// Close cancels any backup in progress, stops the scheduler and waits for it to exit.
func (b *Backups) Close() {
	b.cancel()
	_ = b.restartScheduler(nil)
}

func (b *Backups) now() time.Time { return time.UnixMilli(b.cfg.Now().Wall).UTC() }

func (b *Backups) snapshot() state {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.state
}

// View returns the schedule, the progress of a running backup, and the result of the last backup.
func (b *Backups) View() demes.BackupView {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := b.state
	v := demes.BackupView{Running: b.running, Last: s.Last, Failure: s.Failure, Schedule: s.Schedule}
	if s.Schedule != nil {
		v.NextAt = &s.DueAt
		if v.Running == nil && !s.DueAt.After(b.now()) {
			v.Running = &demes.Progress{} // it is about to begin
		}
	}
	return v
}

// updateState changes and persists the backup state: the schedule and the last backup's result. If backupEnded is
// true, it also clears the progress shown in the UI.
func (b *Backups) updateState(change func(*state), backupEnded bool) error {
	defer b.cfg.Changed()
	b.mu.Lock()
	defer b.mu.Unlock()
	next := b.state
	change(&next)
	raw, err := json.Marshal(next)
	if err == nil {
		err = b.cfg.Values.SetValue(valueState, raw)
	}
	if backupEnded {
		b.running = nil
	}
	// A change that failed to persist is discarded, unless it records the end of a backup.
	if err == nil || backupEnded {
		b.state = next
	}
	return err
}

// Make writes a backup, encrypted with the passphrase, to the given writer. It fails if another backup is in
// progress. The backup counts as the last one only after ConfirmSaved.
func (b *Backups) Make(ctx context.Context, to io.Writer, passphrase string) error {
	key, err := NewKey(passphrase)
	if err != nil {
		return err
	}
	select {
	case b.turn <- struct{}{}:
		defer func() { <-b.turn }()
	default:
		return demes.Problem(demes.CodeTooMany, "A backup is being made already", "Wait until it is complete.")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(b.ctx, cancel)()
	result, err := b.write(ctx, to, key)
	if err != nil {
		b.recordResult(ctx, result, err, func(*state) {})
		return err
	}
	defer b.cfg.Changed()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.running, b.unsaved = nil, &result
	return nil
}

// ConfirmSaved records the backup that Make wrote last as saved. It does nothing if none awaits that.
func (b *Backups) ConfirmSaved() {
	b.mu.Lock()
	result := b.unsaved
	b.unsaved = nil
	b.mu.Unlock()
	if result == nil {
		return
	}
	b.recordResult(b.ctx, *result, nil, func(s *state) {
		if s.Schedule != nil {
			s.Failure = s.ScheduleFailure
		}
	})
}

// write writes one backup, encrypted to key, and records its progress for the UI.
func (b *Backups) write(ctx context.Context, to io.Writer, key Key) (demes.BackupResult, error) {
	report := func(p demes.Progress) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.running = &p
	}
	report(demes.Progress{})
	at := b.now()
	source, err := b.source(ctx)
	if err != nil {
		return demes.BackupResult{}, err
	}
	result, err := Write(ctx, to, key, source, report)
	result.At = at
	return result, err
}

// recordResult persists the result or failure of a backup, together with any state changes that extraChange makes.
// If the backup was cancelled, it only clears the progress shown in the UI.
func (b *Backups) recordResult(ctx context.Context, result demes.BackupResult, failure error, extraChange func(*state)) {
	err := b.updateState(func(s *state) {
		switch {
		case failure == nil:
			s.Last, s.Failure = &result, nil
		case ctx.Err() != nil:
			return
		default:
			b.cfg.Log.Warn("a backup has failed", "err", failure)
			known := demes.Problem(demes.CodeInternal, "The backup was not completed", "Try again. The log says more.")
			errors.As(failure, &known)
			s.Failure = &demes.BackupFailure{At: b.now(), Problem: *known.View()}
		}
		extraChange(s)
	}, true)
	if err != nil {
		b.cfg.Log.Warn("the result of a backup cannot be stored", "err", err)
	}
}

// SetSchedule validates and replaces the schedule, and starts its first backup immediately.
func (b *Backups) SetSchedule(wanted demes.BackupSchedule, passphrase string) error {
	if b.cfg.Phone {
		return demes.Problem(demes.CodeNotAllowed, "Automatic backups would be lost with this app", "Save a backup, and keep the file somewhere else.")
	}
	wanted.Keep = cmp.Or(wanted.Keep, demes.BackupsKept)
	if err := checkSchedule(wanted); err != nil {
		return err
	}
	key, err := NewKey(passphrase)
	if err != nil {
		return err
	}
	if wanted.Folder, err = prepareFolder(wanted.Folder, b.cfg.Dir); err != nil {
		return err
	}
	return b.restartScheduler(func(s *state) { s.Schedule, s.Key, s.DueAt, s.Failure = &wanted, key, b.now(), nil })
}

// checkSchedule validates a schedule, apart from its folder.
func checkSchedule(s demes.BackupSchedule) error {
	if periods[s.Every] == 0 {
		return demes.Problem(demes.CodeBadInput, "Backups can be made daily or weekly", "Choose one of these.")
	}
	if s.Keep < 1 || s.Keep > demes.MaxBackupsKept {
		return demes.ProblemOf(demes.CodeBadInput, "So many backups cannot be kept", demes.Wordsf("Choose a number from 1 to %d.", demes.MaxBackupsKept))
	}
	return nil
}

// EndSchedule disables scheduled backups. Existing backup files are not deleted.
func (b *Backups) EndSchedule() error {
	return b.restartScheduler(func(s *state) { *s = state{Last: s.Last} })
}

// RunSchedule starts the next scheduled backup immediately, unless a backup is in progress.
func (b *Backups) RunSchedule() error {
	switch v := b.View(); {
	case v.Schedule == nil:
		return demes.Problem(demes.CodeWrongPhase, "There is no schedule of backups", "Set one up: demes account backup schedule daily FOLDER")
	case v.Running != nil:
		return nil
	}
	return b.restartScheduler(func(s *state) { s.DueAt = b.now() })
}

// restartScheduler stops the backup scheduler, applies the optional callback to the persisted state, and starts
// the scheduler again. The scheduler stays stopped if there is no schedule or b is closed.
func (b *Backups) restartScheduler(do func(*state)) (err error) {
	b.schedulerMu.Lock()
	defer b.schedulerMu.Unlock()
	if b.stop != nil {
		b.stop()
		b.stop = nil
	}
	if do != nil {
		err = b.updateState(do, false)
	}
	if b.snapshot().Schedule != nil && b.ctx.Err() == nil {
		ctx, cancel := context.WithCancel(b.ctx)
		var work sync.WaitGroup
		work.Go(func() { b.runScheduler(ctx) })
		b.stop = func() { cancel(); work.Wait() }
	}
	return err
}

// runScheduler makes each scheduled backup when it is due, until ctx is cancelled.
func (b *Backups) runScheduler(ctx context.Context) {
	for ctx.Err() == nil {
		s := b.snapshot()
		wait := s.DueAt.Sub(b.now())
		if wait <= 0 || wait > periods[s.Schedule.Every] { // due, or the clock was set back
			b.makeScheduledBackup(ctx, s)
			continue
		}
		select {
		case <-time.After(min(wait, clockCheckInterval)):
		case <-ctx.Done():
		}
	}
}

// makeScheduledBackup writes a backup to the schedule's folder and sets the next due time. Old backups are pruned
// only after it succeeds.
func (b *Backups) makeScheduledBackup(ctx context.Context, s state) {
	select {
	case b.turn <- struct{}{}:
		defer func() { <-b.turn }()
	case <-ctx.Done():
		return
	}
	began, target := b.now(), folder{s.Schedule.Folder, b.cfg.Device}
	target.removePartial()
	var result demes.BackupResult
	err := CheckFolder(target.dir, b.cfg.Dir) // a restored schedule was checked on another computer
	if err == nil {
		err = WriteFile(target.name(began), func(file io.Writer) (err error) {
			result, err = b.write(ctx, file, s.Key)
			return err
		})
	}
	result.File = target.name(began)
	next := b.now().Add(clockCheckInterval)
	if err == nil {
		next = began.Add(periods[s.Schedule.Every])
		if err := target.prune(result.File, s.Schedule.Keep); err != nil {
			b.cfg.Log.Warn("an old backup cannot be deleted", "err", err)
		}
	}
	b.recordResult(ctx, result, err, func(s *state) { s.DueAt, s.ScheduleFailure = next, s.Failure })
}
