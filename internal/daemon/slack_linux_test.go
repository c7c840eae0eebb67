package daemon

import (
	"os/exec"
	"testing"
)

func TestThreadsOfANodeHaveTimerSlack(t *testing.T) {
	slack, err := exec.Command("cat", "/proc/self/timerslack_ns").Output() // it inherits that of this thread
	if err != nil {
		t.Skip("this system does not show timer slack in /proc")
	}
	if string(slack) != "1000000\n" {
		t.Errorf("this program has %q ns of slack, want 1000000", slack)
	}
}
