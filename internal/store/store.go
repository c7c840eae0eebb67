// Package store persists one profile in one encrypted SQLite file: each chat's events, settled log, Raft log,
// outbox, small values, keys and decrypted contents.
//
// A batch is atomic, and once acknowledged it survives any crash. A single connection writes (writer.go). Each
// Commit becomes durable in the redo log (package redo), and SQLite commits many of them in one transaction
// (write-ahead log, synchronous=FULL). The usual statements of a message are deferred until that commit or the
// next read (deferred.go). While the transaction has uncommitted changes, reads use the writer's connection; otherwise
// they use a small pool of readers, each on a consistent snapshot.
//
// A profile is a folder, created with mode 0700 (an existing folder keeps its mode), with files of mode 0600:
// demes.db and its -wal and -shm (both removed by Close), demes.redo, the key (package keystore), lock, mark, and
// profile.txt, which describes the folder to its user. The kernel holds the lock, and releases it however the
// process ends.
//
// Encryption (the adiantum VFS, 4 KiB blocks) hides the data from anyone who has the files but not the key. It
// does not authenticate, so each row carries a checksum over its key and its data (row.go). The checksum is
// encrypted too, and one changed bit of a block scrambles the whole block. A row that fails the check is reported
// as damaged and never passed to the protocol. Records that hold keys get a second, authenticated encryption
// (secret.go); if one fails to decrypt, the chat is loaded without the keys of that namespace, and an error is
// logged.
//
// The search index (search.go) holds the words of all texts in the same file. A text is removed from it in the
// transaction that deletes the text.
//
// Deleted data must be unrecoverable: SQLite overwrites it, scrub.go zeroes the copies that SQLite misses, and
// Erase truncates the write-ahead log, which also deletes old keys of the redo log.
//
// None of this detects a rollback of a whole file to an earlier state. If only the database was restored or
// copied, the file mark reveals it (mark.go), and Restored reports true until SetValue(RestoredValue, nil). If the
// whole folder was restored, only the peers can detect it, from the events of this device that they hold
// (spec/README.md).
//
// The package is independent of the protocol: Raft entries, records and values are opaque bytes, and events are
// decoded by wire.ReadStoredEvent.
package store

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/datadir"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/store/redo"
	"github.com/demes-chat/demes/internal/storekey"
)

// Store is an open profile. It is safe for concurrent use.
type Store struct {
	lock     *os.File // held until Close
	readers  *pool    // shared with the writer
	log      *slog.Logger
	restored bool
	copyID   string
	maxWait  time.Duration

	replied     *replyFilter   // shared with the writer
	checkpoints *atomic.Uint64 // shared with the writer

	closing    chan struct{}  // closed by Close
	closed     sync.Once      // guards close(closing)
	background sync.WaitGroup // the goroutine that builds the search index
	build      indexBuild

	mu mutex // guards what follows
	// Invariant: writer is the only connection that writes; nil once closed.
	writer     *writer
	lastUsed   time.Time   // time of the last read or write
	flushTimer *time.Timer // calls flush; nil until the first unflushed change
	indexing   bool        // indexWhenIdle is scheduled
}

// Option configures Open.
type Option func(*options)

type options struct {
	key   keystore.KeySource
	vfs   string
	log   *slog.Logger
	redo  func(path string) (redo.File, error)
	wait  time.Duration
	limit int64 // bytes; 0: none
}

// WithKey sets the source of the profile's encryption key. The default is the key file.
func WithKey(source keystore.KeySource) Option { return func(o *options) { o.key = source } }

// WithLog sets the logger for non-fatal errors. The default is slog.Default.
func WithLog(log *slog.Logger) Option { return func(o *options) { o.log = log } }

// WithVFS opens the database through a VFS that was registered with RegisterVFS.
func WithVFS(name string) Option { return func(o *options) { o.vfs = name } }

// WithRedoLog replaces the function that opens the file of the redo log.
func WithRedoLog(open func(path string) (redo.File, error)) Option {
	return func(o *options) { o.redo = open }
}

// Open opens the profile in dir, creating it if necessary. Errors that a user can act on are *demes.Error: the
// profile is in use, newer than this program or damaged, or its disk is full or not writable.
func Open(dir string, opts ...Option) (*Store, error) {
	o := options{key: keystore.KeyFile{}, vfs: encryptedVFS, log: slog.Default(), redo: redo.OpenFile, wait: maxWait}
	for _, opt := range opts {
		opt(&o)
	}
	s, err := open(dir, o)
	if err != nil {
		return nil, datadir.Unusable(dir, userError("open store", err))
	}
	return s, nil
}

// open locks the profile in dir, opens and migrates its database, and starts building the search index if it is
// incomplete.
func open(dir string, o options) (_ *Store, err error) {
	p, err := prepareProfile(dir)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			p.lock.Close()
		}
	}()
	key, err := p.key(o.key)
	if err != nil {
		return nil, err
	}
	source, err := newSource(p.database(), key, o.vfs)
	if err != nil {
		return nil, err
	}
	writer, err := source.openWriter(p, o)
	if err != nil {
		p.removeEmptyLog()
		return nil, err
	}
	restored, err := p.detectRestore(writer.conn)
	if err == nil {
		err = p.writeNotice()
	}
	indexed := false
	if err == nil {
		indexed, err = writer.openSearch()
	}
	if err == nil {
		err = writer.openImportIndexes()
	}
	if err == nil {
		err = writer.openReplyFilter()
	}
	if err == nil {
		err = writer.each(sqlFreshCount, func(r row) error { writer.fresh = int(r.ColumnInt64(0)); return nil })
	}
	if err != nil {
		return nil, errors.Join(err, writer.close())
	}
	writer.size.limit = int(o.limit / blockSize)
	writer.stale = true // a crashed run may have left a write-ahead log
	s := &Store{
		mu: newMutex(), lastUsed: time.Now(),
		lock: p.lock, writer: writer, checkpoints: &writer.checkpoints, replied: writer.replied,
		readers: writer.readers, log: o.log, restored: restored, copyID: p.copyID, maxWait: o.wait, closing: make(chan struct{}),
	}
	if err := s.write("migrate search index", true, (*conn).migrateIndex); err != nil {
		s.log.Warn("cannot migrate the search index; the next start retries", "err", err) // a profile opens on a full disk
	}
	if !indexed {
		s.build.isNeeded = true
		s.background.Go(s.buildIndex)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.scheduleIndexing()
	return s, nil
}

// Restored reports whether the database was restored from a backup or copied from elsewhere. If so, another copy
// may have used the same keys in the meantime.
//
// The flag persists across restarts. To clear it, call SetValue(RestoredValue, nil) and reopen the store.
func (s *Store) Restored() bool { return s.restored }

// CopyID returns the random id that was assigned when the database was last found to be restored or copied, or ""
// if it never was. By persisting the ids it has handled, a caller can handle each restore exactly once, even
// across a crash.
func (s *Store) CopyID() string { return s.copyID }

// Key returns the profile's encryption key, so that the caller can change where it is stored.
func (s *Store) Key() *keystore.Key {
	return keystore.NewKey(filepath.Dir(s.readers.source.path), s.readers.source.key)
}

// Close waits for running operations, checkpoints the write-ahead log and unlocks the profile. It is idempotent.
func (s *Store) Close() error {
	s.closed.Do(func() { close(s.closing) })
	s.background.Wait()
	readers := s.readers.close()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writer == nil {
		return nil
	}
	err := errors.Join(readers, s.writer.close(), s.lock.Close())
	s.writer = nil
	return userError("close store", err)
}

// read runs the query function on a consistent snapshot of the database. It uses a pooled read connection, or the
// write connection if that has unflushed changes. opName names the operation in errors.
func (s *Store) read(opName string, query func(*conn) error) error {
	if done, err := s.readOnWriter(query); done {
		return userError(opName, err)
	}
	c, err := s.readers.acquire()
	if err != nil {
		return userError(opName, err)
	}
	defer s.readers.release(c)
	return userError(opName, c.transact("BEGIN", func() error { return query(c) }))
}

// readOnWriter runs query on the writer's connection if there are unflushed changes, which other connections
// cannot see. Otherwise done is false and query has not run.
func (s *Store) readOnWriter(query func(*conn) error) (done bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastUsed = time.Now()
	if s.writer == nil || !s.writer.hasUnflushed() {
		return false, nil
	}
	if err := s.writer.begin(); err != nil {
		return true, err
	}
	return true, query(s.writer.conn)
}

// write runs the given function as one atomic database update. It syncs the update to disk unless relaxed is true.
// opName names the operation in errors.
func (s *Store) write(opName string, relaxed bool, change func(*conn) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writer == nil {
		return errClosed()
	}
	waited := s.writer.hasUnflushed()
	err := s.writer.write(relaxed, change)
	if !waited && s.writer.hasUnflushed() {
		if s.flushTimer != nil {
			s.flushTimer.Stop() // the redo log filled up before the timer fired
		}
		s.flushTimer = s.afterFunc(s.maxWait, s.flush)
	}
	if err == nil {
		s.scheduleIndexing()
	}
	return userError(opName, err)
}

// afterFunc calls f in its own goroutine after wait, and logs a panic in f instead of crashing.
func (s *Store) afterFunc(wait time.Duration, f func()) *time.Timer {
	return time.AfterFunc(wait, func() {
		defer func() {
			if fault := recover(); fault != nil {
				s.log.Error("panic in the store", slog.Any("fault", fault), slog.String("stack", string(debug.Stack())))
			}
		}()
		f()
	})
}

// flush commits the changes in the redo log to the database. It ignores errors: a failing disk surfaces at the
// next commit.
func (s *Store) flush() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writer != nil {
		_ = s.writer.flush()
	}
}

// errClosed returns the error for an operation on a closed store.
func errClosed() error {
	return demes.Problem(demes.CodeShuttingDown, "DeMes is stopping", "Start it again to continue.")
}

// Value returns the data stored under name in the profile's key-value table, or nil if there is none.
func (s *Store) Value(name storekey.Profile) (data []byte, err error) {
	err = s.read("read profile value", func(c *conn) (err error) {
		data, err = c.profileValue(name)
		return err
	})
	return data, err
}

// profileValue reads name from the profile's key-value table and verifies the row's checksum. It returns nil if
// there is no such row.
func (c *conn) profileValue(name storekey.Profile) (data []byte, err error) {
	err = c.each(sqlProfileValue, func(r row) (err error) {
		data, err = r.verifiedColumn(0, rowKey{table: tableProfile, name: []byte(name.String())})
		return err
	}, name.String())
	return data, err
}

// SetValue persists data under name in the profile's key-value table. Empty data deletes the entry.
func (s *Store) SetValue(name storekey.Profile, data []byte) error {
	return s.write("keep profile value", false, func(c *conn) error { return c.setProfileValue(name, data) })
}

// setProfileValue writes data under name in the profile's key-value table. Empty data deletes the entry.
func (c *conn) setProfileValue(name storekey.Profile, data []byte) error {
	if len(data) == 0 {
		return c.execSensitive(sqlProfileDelete, name.String())
	}
	return c.exec(sqlProfilePut, name.String(), appendChecksum(rowKey{table: tableProfile, name: []byte(name.String())}, slices.Clip(data)))
}

const (
	sqlProfileValue  = `SELECT data FROM profile WHERE name = ?`
	sqlProfilePut    = `INSERT OR REPLACE INTO profile (name, data) VALUES (?, ?)`
	sqlProfileDelete = `DELETE FROM profile WHERE name = ?`
)

// wrap prefixes err with doing, the name of the failed operation. It returns nil if err is nil.
func wrap(doing string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", doing, err)
}
