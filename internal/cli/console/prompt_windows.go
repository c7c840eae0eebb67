package console

import (
	"os"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

var peekConsoleInput = windows.NewLazySystemDLL("kernel32.dll").NewProc("PeekConsoleInputW")

// keyRecord is an INPUT_RECORD, with the fields that it has for a key.
type keyRecord struct {
	kind, _       uint16
	down          int32
	_, _, _, char uint16
	_             uint32
}

// hasInput waits for up to some time until a console has a character to read. Waiting for its
// handle would also end when a key is released.
func hasInput(terminal *os.File, within time.Duration) bool {
	const step = 10 * time.Millisecond
	for range within / step {
		var records [64]keyRecord
		var n uint32
		// #nosec G103 -- the call writes up to len(records) records, and their number
		if ok, _, _ := peekConsoleInput.Call(terminal.Fd(), uintptr(unsafe.Pointer(&records[0])), uintptr(len(records)), uintptr(unsafe.Pointer(&n))); ok == 0 {
			return false
		}
		if slices.ContainsFunc(records[:n], func(r keyRecord) bool { return r.kind == windows.KEY_EVENT && r.down != 0 && r.char != 0 }) {
			return true
		}
		time.Sleep(step)
	}
	return false
}
