package sqlite3

import (
	"slices"
	"unsafe"
)

// pointer is an address in SQLite's memory.
type pointer = int32

const pointerSize = 4

// allocate returns size bytes that the caller must pass to cFree.
func allocate(size int) pointer {
	p := cMalloc(int32(max(size, 1)))
	if p == 0 {
		panic("sqlite3: out of memory")
	}
	return p
}

// newBytes allocates a copy of data.
func newBytes(data []byte) pointer {
	p := allocate(len(data))
	writeBytes(p, data)
	return p
}

// newText allocates a copy of text, without a terminating zero.
func newText(text string) pointer { return newBytes(unsafe.Slice(unsafe.StringData(text), len(text))) }

func newCString(text string) pointer { return newText(text + "\x00") }

func writeBytes(to pointer, data []byte) {
	copyIn(to, unsafe.Pointer(unsafe.SliceData(data)), int32(len(data)))
}

// appendBytes appends size bytes of SQLite's memory to a slice.
func appendBytes(to []byte, from pointer, size int32) []byte {
	old := len(to)
	to = slices.Grow(to, int(size))[:old+int(size)]
	copyOut(unsafe.Pointer(unsafe.SliceData(to[old:])), from, size)
	return to
}

func readCString(p pointer) string { return string(appendBytes(nil, p, strlen(p))) }

func readInt32(p pointer) (value int32) {
	copyOut(unsafe.Pointer(&value), p, 4)
	return value
}

func writeInt32(p pointer, value int32) { copyIn(p, unsafe.Pointer(&value), 4) }
func writeInt64(p pointer, value int64) { copyIn(p, unsafe.Pointer(&value), 8) }

func toInt(b bool) int32 {
	if b {
		return 1
	}
	return 0
}

// While SQLite runs, its frames are on the browser's stack, which Go's scheduler cannot switch. So a call that may
// reach the VFS pins its goroutine, which holds off preemption and the garbage collector, and the VFS never blocks.
// The runtime keeps these two names for such use (https://go.dev/issue/67401).

//go:linkname pin runtime.procPin
func pin() int

//go:linkname unpin runtime.procUnpin
func unpin()

// pinned makes a call to SQLite that may call back the VFS.
func pinned(call func() int32) Code {
	pin()
	code := call()
	unpin()
	return Code(code)
}
