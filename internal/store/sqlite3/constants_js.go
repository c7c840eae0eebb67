package sqlite3

import "fmt"

//lint:file-ignore ST1003 these are SQLite's names, as in library.go

// Code is a primary or extended result code (https://sqlite.org/rescode.html).
type Code int32

// The result codes that the store tells apart.
const (
	ERROR      Code = 1
	BUSY       Code = 5
	IOERR      Code = 10
	CORRUPT    Code = 11
	NOTFOUND   Code = 12
	FULL       Code = 13
	CANTOPEN   Code = 14
	TOOBIG     Code = 18
	CONSTRAINT Code = 19
	MISMATCH   Code = 20
	MISUSE     Code = 21
	RANGE      Code = 25
	NOTADB     Code = 26

	IOERR_SHORT_READ = IOERR | 2<<8
	IOERR_SHMSIZE    = IOERR | 19<<8
	IOERR_DATA       = IOERR | 32<<8
	IOERR_CORRUPTFS  = IOERR | 33<<8

	ok      Code = 0
	hasRow  Code = 100
	stepped Code = 101 // SQLITE_DONE
)

func (c Code) Error() string { return fmt.Sprintf("sqlite3: code %d", int32(c)) }

// Is reports whether target is the primary code of c.
func (c Code) Is(target error) bool { return target == c&0xff }

// The types of flags and options.
type (
	OpenFlag       int32
	SyncFlag       int32
	CheckpointMode string
)

// Flags and options.
const (
	OPEN_READWRITE OpenFlag = 0x2

	CHECKPOINT_PASSIVE  CheckpointMode = "PASSIVE"
	CHECKPOINT_TRUNCATE CheckpointMode = "TRUNCATE"

	DBCONFIG_NO_CKPT_ON_CLOSE = 1006
	DBCONFIG_ENABLE_QPSG      = 1007
	PREPARE_PERSISTENT        = 1

	// NULL is the type of a column without a value.
	NULL = 5

	openExtendedCodes = 0x02000000
	// transient makes SQLite copy a value that is bound.
	transient = -1
)
