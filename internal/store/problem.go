package store

import (
	"errors"
	"fmt"

	"github.com/ncruces/go-sqlite3"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/datadir"
	"github.com/demes-chat/demes/internal/store/redo"
)

// errDamaged says that a row does not match its checksum.
var errDamaged = errors.New("a row does not match its checksum")

// problem turns what went wrong into an error for a user. It names what only the
// database can report, and leaves the rest to datadir.Problem.
func problem(doing string, err error) error {
	var known *demes.Error
	if err == nil || errors.As(err, &known) {
		return datadir.Problem(doing, err)
	}
	cause := fmt.Errorf("%s: %w", doing, err)
	switch {
	case isFull(err):
		return datadir.Full(cause)
	case errors.Is(err, redo.ErrDamaged):
		return withoutLatest("the file "+redoFile+" with the latest messages cannot be read", "delete "+redoFile+" and demes.db-shm", cause)
	case isDamage(err):
		return datadir.Damaged("the database cannot be read", cause)
	case isDefect(err):
		return &demes.Error{
			Code: demes.CodeInternal, Title: "DeMes could not save something because of a bug",
			Detail: "Please report this, with the log.", Cause: cause,
		}
	}
	return datadir.Problem(doing, err)
}

func newer(found, known int) error {
	return demes.Problem(demes.CodeProfileNewer,
		fmt.Sprintf("This profile was saved by a newer version of DeMes (format %d, this version supports up to %d)", found, known),
		datadir.UpdateAdvice)
}

// isFull also takes it for a full disk when the index of the write-ahead log
// cannot grow: its space is asked for by a path of its own (disk.go).
func isFull(err error) bool {
	return errors.Is(err, sqlite3.FULL) || errors.Is(err, sqlite3.IOERR_SHMSIZE) || datadir.IsFull(err)
}

func isDamage(err error) bool {
	for _, code := range []error{
		errDamaged, sqlite3.CORRUPT, sqlite3.NOTADB,
		sqlite3.IOERR_SHORT_READ, sqlite3.IOERR_CORRUPTFS, sqlite3.IOERR_DATA,
	} {
		if errors.Is(err, code) {
			return true
		}
	}
	return false
}

// isDefect reports errors of a statement rather than of a disk.
func isDefect(err error) bool {
	for _, code := range []error{
		errNumber, errRewritten, errUnreadable, sqlite3.CONSTRAINT, sqlite3.ERROR, sqlite3.MISUSE, sqlite3.RANGE,
		sqlite3.TOOBIG, sqlite3.MISMATCH,
	} {
		if errors.Is(err, code) {
			return true
		}
	}
	return false
}
