package store

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/atomicfile"
	"github.com/demes-chat/demes/internal/platform/datadir"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/store/redo"
)

// The files of a profile.
const (
	databaseFile = "demes.db"
	lockFile     = "lock"
	markFile     = "mark"
	noticeFile   = "profile.txt"
	redoFile     = "demes.redo"
)

// notice is the text of profile.txt. The file is written last when a profile is created, so its presence proves
// that a database existed.
const notice = `This folder is a DeMes profile: the chats of one person on one device.

  demes.db       all data, encrypted (while DeMes runs, also demes.db-wal and -shm)
  demes.redo     the latest changes, encrypted, until demes.db has them
  key            the key of demes.db, or
  key.keychain   where the system's keychain has the key, or
  key.locked     the key, protected by your passphrase
  lock           prevents a second DeMes from using the folder
  mark           shows whether demes.db was restored from a backup
  reserve        empty space, so that DeMes can start and delete on a full disk

Do not use copies of this folder at the same time. Anyone who has both demes.db and
the file key can read your chats. To prevent that: demes node passphrase set
`

// profile is a profile folder whose file lock is held.
type profile struct {
	dir         string
	lock        *os.File
	hasDatabase bool // a non-empty database file exists
	initialized bool // an earlier run finished creating the profile

	crashed bool   // the last run left the index of the write-ahead log behind
	copyID  string // see Store.CopyID
}

// prepareProfile creates the profile folder if necessary, locks it and inspects its files.
func prepareProfile(dir string) (*profile, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("find profile folder: %w", err)
	}
	if err := datadir.Make(dir); err != nil {
		return nil, fmt.Errorf("make profile folder: %w", err)
	}
	lock, err := os.OpenFile(filepath.Join(dir, lockFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open profile lock: %w", err)
	}
	if err := lockExclusive(lock); err != nil {
		lock.Close()
		if errors.Is(err, errLocked) {
			return nil, inUseError(dir)
		}
		return nil, fmt.Errorf("lock profile: %w", err)
	}
	p := &profile{dir: dir, lock: lock}
	if err := p.inspect(); err != nil {
		lock.Close()
		return nil, err
	}
	return p, nil
}

// inUseError returns the error for a profile that another process has locked.
func inUseError(dir string) error {
	return demes.ProblemOf(demes.CodeProfileInUse, demes.Wordsf("DeMes is already running in the data folder %s", dir),
		"Use it, or choose another folder with --data FOLDER.")
}

// inspect records in p which of the profile's files exist on disk. It returns an error if the database or its
// write-ahead log has been lost.
func (p *profile) inspect() error {
	info, err := os.Stat(p.database())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("look for database: %w", err)
	}
	p.hasDatabase = err == nil && info.Size() > 0
	_, err = os.Stat(p.file(noticeFile))
	p.initialized = err == nil
	// The file profile.txt proves that an earlier start created the database.
	if p.initialized && !p.hasDatabase {
		return datadir.Damaged(demes.Wordsf("the database %s is missing or empty", p.database()), nil)
	}
	// A missing write-ahead log is an error only after a crash.
	return p.checkWALPresent()
}

// checkWALPresent returns an error if the last run crashed and SQLite's write-ahead log is missing. It also sets
// p.crashed.
func (p *profile) checkWALPresent() error {
	// A leftover -shm file indicates a crash. SQLite creates it after the -wal file and removes it first, so it never
	// exists alone. An interrupted first start is exempt, since it has no data to lose.
	_, err := os.Stat(p.database() + "-shm")
	p.crashed = p.initialized && err == nil
	if _, err := os.Stat(p.database() + "-wal"); p.crashed && errors.Is(err, fs.ErrNotExist) {
		return missingLogError(p.database() + "-wal")
	}
	return nil
}

// missingLogError returns the user-facing error for a missing write-ahead or redo log at path.
func missingLogError(path string) error {
	return lostLogError(demes.Wordsf("the file %s with the latest messages is missing", path), "delete demes.db-shm too", nil)
}

// removeEmptyLog deletes SQLite's -wal and -shm files if the -wal file is empty and the last run did not crash. A
// failed Open thus leaves the profile folder unchanged.
func (p *profile) removeEmptyLog() {
	if info, err := os.Stat(p.database() + "-wal"); !p.crashed && err == nil && info.Size() == 0 {
		_ = os.Remove(p.database() + "-shm") // harmless if they remain
		_ = os.Remove(p.database() + "-wal")
	}
}

// lostLogError returns the user-facing error for a missing or unreadable write-ahead or redo log. The workaround
// text tells the user how to start without that log.
func lostLogError(description demes.Words, workaround string, cause error) error {
	problem := datadir.Damaged(description, cause)
	problem.Detail = "Restore that file. Or " + workaround + ", to start without the latest messages: " +
		"other members send you what you missed."
	return problem
}

// openRedoLog opens the redo log file, creating it atomically if necessary. It fails if the file has gone missing
// after a crash, because data may have been lost with it.
func (p *profile) openRedoLog(c *conn, open func(path string) (redo.File, error)) (redo.File, error) {
	path := p.file(redoFile)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		if p.crashed {
			// A database without a redo log key, such as one from the first release, has no redo log to lose.
			if key, err := c.profileValue(redoValue); err != nil || len(key) > 0 {
				return nil, cmp.Or(err, missingLogError(path))
			}
		}
		if err := datadir.WriteFile(p.dir, redoFile, make([]byte, redo.Size)); err != nil {
			return nil, fmt.Errorf("make redo log: %w", err)
		}
	}
	file, err := open(path)
	if err != nil {
		return nil, fmt.Errorf("open redo log: %w", err)
	}
	return file, nil
}

// file returns the path of the named file in the profile folder.
func (p *profile) file(name string) string { return filepath.Join(p.dir, name) }
func (p *profile) database() string        { return p.file(databaseFile) }

// key obtains the profile's encryption key from source, which may create one if there is no database yet.
func (p *profile) key(source keystore.KeySource) ([]byte, error) {
	key, err := source.Key(p.dir, !p.hasDatabase)
	if errors.Is(err, keystore.ErrNoKey) {
		return nil, datadir.Damaged(demes.Wordsf("the key of %s is missing", p.database()), err)
	}
	if err != nil {
		return nil, fmt.Errorf("get profile key: %w", err)
	}
	if len(key) != keystore.KeySize {
		return nil, datadir.Damaged(demes.Wordsf("the key of %s has %d bytes, not %d", p.database(), len(key), keystore.KeySize), nil)
	}
	return key, nil
}

// createFiles creates the database files with mode 0600, and restricts the permissions of existing ones. SQLite
// would otherwise create them with the user's default mode.
func (p *profile) createFiles() error {
	for _, suffix := range databaseSuffixes {
		path := p.database() + suffix
		file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return fmt.Errorf("make %s: %w", filepath.Base(path), err)
		}
		err = errors.Join(restrictToOwner(file), file.Close())
		if err != nil {
			return fmt.Errorf("make %s: %w", filepath.Base(path), err)
		}
	}
	return nil
}

// writeNotice writes profile.txt, which explains the profile folder to the user, unless the file is up to date.
// Call it only after the database is created, because later starts treat the file as proof that a database
// existed.
func (p *profile) writeNotice() error {
	if text, _ := atomicfile.Read(p.file(noticeFile)); string(text) == notice {
		return nil
	}
	return wrap("write profile notice", datadir.WriteFile(p.dir, noticeFile, []byte(notice)))
}

// restrictToOwner sets the file's mode to 0600 if its group or others have any permission.
func restrictToOwner(file *os.File) error {
	info, err := file.Stat()
	if err != nil || info.Mode().Perm()&0o077 == 0 {
		return err
	}
	return file.Chmod(0o600)
}
