//go:build unix

package console

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// hasInput waits for up to some time until a terminal has something to read. It uses select,
// because poll does not work for terminals on macOS.
func hasInput(terminal *os.File, within time.Duration) bool {
	for fd := int(terminal.Fd()); ; {
		var readable unix.FdSet
		readable.Set(fd)
		timeout := unix.NsecToTimeval(within.Nanoseconds())
		if n, err := unix.Select(fd+1, &readable, nil, nil, &timeout); !errors.Is(err, unix.EINTR) {
			return n > 0
		}
	}
}
