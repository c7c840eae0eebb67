package sqlite3

import (
	"errors"
	"fmt"
	"sync"
	"time"
)

var installVFS = sync.OnceFunc(start)

// Conn is a connection. Its methods are those of ncruces/go-sqlite3. It is not safe for concurrent use.
type Conn struct {
	handle   pointer
	out      pointer // for a result
	database *database
	walHook  func(*Conn, string, int) error
}

// Open opens an existing database. Each of its files is accessed through the result of wrap.
func Open(path string, flags OpenFlag, wrap Wrapper) (*Conn, error) {
	installVFS()
	db, err := acquire(path)
	if err != nil {
		return nil, err
	}
	db.wrap = wrap
	c := &Conn{database: db, out: allocate(pointerSize)}
	name := newCString(path)
	defer cFree(name)
	code := pinned(func() int32 { return cOpenV2(name, c.out, int32(flags)|openExtendedCodes, 0) })
	c.handle = readInt32(c.out)
	err = c.errorOf(code)
	if err == nil { // the defaults of the installed program's build, where the WAL hook replaces automatic checkpoints
		err = c.Exec("PRAGMA foreign_keys = ON; PRAGMA trusted_schema = OFF; PRAGMA wal_autocheckpoint = 0")
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func (c *Conn) errorOf(code Code) error {
	if code == ok {
		return nil
	}
	return fmt.Errorf("%w: %s", code, readCString(cErrmsg(c.handle)))
}

// Close closes the connection. It fails while a statement is open.
func (c *Conn) Close() error {
	if c.database == nil {
		return nil
	}
	if cNextStmt(c.handle, 0) != 0 {
		return fmt.Errorf("%w: a statement is open", BUSY)
	}
	pinned(func() int32 { return cCloseV2(c.handle) }) // never fails
	cFree(c.out)
	db := c.database
	c.handle, c.database = 0, nil
	return db.release()
}

// Exec runs any number of statements.
func (c *Conn) Exec(sql string) error {
	text := newCString(sql)
	defer cFree(text)
	return c.afterWrite(c.errorOf(pinned(func() int32 { return cExec(c.handle, text, 0, 0, 0) })))
}

// afterWrite calls the WAL hook after a successful statement outside a transaction, because this build of SQLite does
// not export sqlite3_wal_hook.
func (c *Conn) afterWrite(err error) error {
	if err != nil || c.walHook == nil || !c.GetAutocommit() {
		return err
	}
	return c.walHook(c, "main", c.database.walFrames())
}

// Config sets a boolean option.
func (c *Conn) Config(option int32, on bool) (bool, error) {
	return on, c.errorOf(Code(cDBConfig(c.handle, option, toInt(on), 0)))
}

// BusyTimeout does nothing: calls never overlap, the store has one writer, and it waits for its readers itself.
func (c *Conn) BusyTimeout(time.Duration) error { return nil }

// WALHook sets a function that gets the number of frames in the write-ahead log after each commit.
func (c *Conn) WALHook(hook func(*Conn, string, int) error) { c.walHook = hook }

// Changes returns how many rows the last statement has changed.
func (c *Conn) Changes() int64 { return cChanges64(c.handle) }

// TotalChanges returns how many rows the connection has changed.
func (c *Conn) TotalChanges() int64 { return cTotalChanges64(c.handle) }

// LastInsertRowID returns the id of the last row that was inserted.
func (c *Conn) LastInsertRowID() int64 { return cLastInsertRowid(c.handle) }

// GetAutocommit reports whether no transaction is open.
func (c *Conn) GetAutocommit() bool { return cGetAutocommit(c.handle) != 0 }

// WALCheckpoint copies the write-ahead log into the database. It fails with BUSY if a reader holds it up.
func (c *Conn) WALCheckpoint(schema string, mode CheckpointMode) (frames, copied int, _ error) {
	s, _, err := c.Prepare(fmt.Sprintf("PRAGMA %s.wal_checkpoint(%s)", schema, mode))
	if err != nil {
		return 0, 0, err
	}
	defer s.Close()
	isBusy := false
	if s.Step() {
		isBusy, frames, copied = s.ColumnInt(0) != 0, s.ColumnInt(1), s.ColumnInt(2)
	}
	err = s.Reset()
	if err == nil && isBusy {
		err = BUSY
	}
	return frames, copied, err
}
