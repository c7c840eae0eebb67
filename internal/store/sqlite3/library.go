//go:build !js

package sqlite3

import (
	lib "github.com/ncruces/go-sqlite3"
	"github.com/ncruces/go-sqlite3/vfs"
)

// The types of the library.
type (
	Conn           = lib.Conn
	Stmt           = lib.Stmt
	OpenFlag       = lib.OpenFlag
	CheckpointMode = lib.CheckpointMode
	File           = vfs.File
	SyncFlag       = vfs.SyncFlag
)

// Its result codes, flags and options, under SQLite's names.
const (
	CANTOPEN                  = lib.CANTOPEN
	CHECKPOINT_PASSIVE        = lib.CHECKPOINT_PASSIVE
	CHECKPOINT_TRUNCATE       = lib.CHECKPOINT_TRUNCATE
	CONSTRAINT                = lib.CONSTRAINT
	CORRUPT                   = lib.CORRUPT
	DBCONFIG_ENABLE_QPSG      = lib.DBCONFIG_ENABLE_QPSG
	DBCONFIG_NO_CKPT_ON_CLOSE = lib.DBCONFIG_NO_CKPT_ON_CLOSE
	ERROR                     = lib.ERROR
	FULL                      = lib.FULL
	IOERR_CORRUPTFS           = lib.IOERR_CORRUPTFS
	IOERR_DATA                = lib.IOERR_DATA
	IOERR_SHMSIZE             = lib.IOERR_SHMSIZE
	IOERR_SHORT_READ          = lib.IOERR_SHORT_READ
	MISMATCH                  = lib.MISMATCH
	MISUSE                    = lib.MISUSE
	NOTADB                    = lib.NOTADB
	NULL                      = lib.NULL
	OPEN_READWRITE            = lib.OPEN_READWRITE
	PREPARE_PERSISTENT        = lib.PREPARE_PERSISTENT
	RANGE                     = lib.RANGE
	TOOBIG                    = lib.TOOBIG
)
