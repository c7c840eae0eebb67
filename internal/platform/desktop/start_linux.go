package desktop

import (
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

// usualSlack is how late Linux may end a sleep by default. A node allows more
// (docs/design.md#few-wake-ups).
const usualSlack = 50 * time.Microsecond

// start starts another program, such as the browser, which must not inherit this thread's timer slack.
func start(command *exec.Cmd) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	own, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_GET_TIMERSLACK, 0, 0)
	if errno == 0 {
		setSlack(usualSlack)
		defer setSlack(time.Duration(own))
	}
	return command.Start()
}

func setSlack(slack time.Duration) {
	_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(slack), 0)
}
