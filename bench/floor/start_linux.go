package floor

import (
	"os/exec"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// Start starts the process of a node with the settings of a DeMes that is not busy: one core, and timers
// that may be a millisecond late (docs/design.md#few-wake-ups).
func Start(command *exec.Cmd) error {
	runtime.LockOSThread() // the process inherits the slack of this thread
	defer runtime.UnlockOSThread()
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(time.Millisecond), 0, 0, 0)
	defer unix.Prctl(unix.PR_SET_TIMERSLACK, 0, 0, 0, 0) // 0 is the default
	command.Env = append(command.Environ(), "GOMAXPROCS=1")
	return command.Start()
}
