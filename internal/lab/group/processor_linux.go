package group

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// ProcessorTime is what a process has used until now. It reads the process's clock, because /proc
// counts in steps of 10 ms, and an idle node takes seconds for one.
func ProcessorTime(pid int) (time.Duration, error) {
	var used unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|2), &used); err != nil { // as in clock_getcpuclockid(3)
		return 0, fmt.Errorf("read the clock of process %d: %w", pid, err)
	}
	return time.Duration(used.Nano()), nil
}
