package sqlite3

import "iter"

// Only one worker has the files, so the locks and the index of the write-ahead log are in memory.

//lint:file-ignore U1000 SQLite calls the exports

// The levels of a lock on the database.
const (
	lockNone      = 0
	lockReserved  = 2
	lockExclusive = 4
)

// The flags of xShmLock.
const (
	shmUnlock    = 1
	shmExclusive = 8
)

// locks are those that one connection holds.
type locks struct {
	level             int32
	shared, exclusive uint8 // on the index, a bit for each slot
}

// otherLocks returns the locks of the other connections to a file's database.
func (f *openFile) otherLocks() iter.Seq[locks] {
	return func(yield func(locks) bool) {
		for _, other := range openFiles {
			if other != f && other.database == f.database && !yield(other.locks) {
				return
			}
		}
	}
}

//go:wasmexport xLock
func xLock(file pointer, level int32) Code {
	f := openFiles[file]
	for other := range f.otherLocks() {
		isExcluded := other.level > lockNone && max(level, other.level) == lockExclusive
		bothWrite := min(level, other.level) >= lockReserved
		if isExcluded || bothWrite {
			return BUSY
		}
	}
	f.locks.level = max(f.locks.level, level)
	return ok
}

//go:wasmexport xUnlock
func xUnlock(file pointer, level int32) Code {
	own := &openFiles[file].locks
	own.level = min(own.level, level)
	return ok
}

//go:wasmexport xCheckReservedLock
func xCheckReservedLock(file, out pointer) Code {
	f := openFiles[file]
	highest := f.locks.level
	for other := range f.otherLocks() {
		highest = max(highest, other.level)
	}
	writeInt32(out, toInt(highest >= lockReserved))
	return ok
}

//go:wasmexport xShmMap
func xShmMap(file pointer, region, size, _ int32, out pointer) Code {
	db := openFiles[file].database
	for len(db.walIndex) <= int(region) {
		db.walIndex = append(db.walIndex, newBytes(make([]byte, size)))
	}
	writeInt32(out, db.walIndex[region])
	return ok
}

//go:wasmexport xShmLock
func xShmLock(file pointer, first, count, flags int32) Code {
	f, slots := openFiles[file], uint8((1<<count-1)<<first)
	if flags&shmUnlock != 0 {
		f.locks.shared &^= slots
		f.locks.exclusive &^= slots
		return ok
	}
	isExclusive := flags&shmExclusive != 0
	for other := range f.otherLocks() {
		if other.exclusive&slots != 0 || isExclusive && other.shared&slots != 0 {
			return BUSY
		}
	}
	if isExclusive {
		f.locks.exclusive |= slots
	} else {
		f.locks.shared |= slots
	}
	return ok
}

//go:wasmexport xShmBarrier
func xShmBarrier(pointer) {}

// xShmUnmap keeps the index, which database.release frees.
//
//go:wasmexport xShmUnmap
func xShmUnmap(file pointer, _ int32) Code {
	own := &openFiles[file].locks
	own.shared, own.exclusive = 0, 0
	return ok
}
