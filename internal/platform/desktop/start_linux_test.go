package desktop

import (
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestOnlyThisProgramHasTimerSlack(t *testing.T) {
	runtime.LockOSThread() // the thread ends with the test
	setSlack(time.Millisecond)
	slack := func(begin func(*exec.Cmd) error) string {
		var out strings.Builder
		command := exec.Command("cat", "/proc/self/timerslack_ns")
		command.Stdout = &out
		if begin(command) != nil || command.Wait() != nil {
			t.Skip("this system does not show timer slack in /proc")
		}
		return strings.TrimSpace(out.String())
	}
	if other, own := slack(start), slack((*exec.Cmd).Start); other != "50000" || own != "1000000" {
		t.Errorf("a browser gets %s ns of slack and this program has %s, want 50000 and 1000000", other, own)
	}
}
