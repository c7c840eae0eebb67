package main

import (
	"os/exec"
	"runtime"
	"strings"
	"testing"
)

func TestCoresFollowTheLoad(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	runtime.SetDefaultGOMAXPROCS()
	all := runtime.GOMAXPROCS(0)
	for _, step := range []struct {
		load float64
		want int
	}{{0.5, all}, {0.01, 1}, {0.5, 1}, {0.9, all}, {0.5, all}, {0.1, 1}} {
		if setCores(step.load); runtime.GOMAXPROCS(0) != step.want {
			t.Fatalf("%d cores at a load of %.2f, want %d", runtime.GOMAXPROCS(0), step.load, step.want)
		}
	}
}

func TestOnlyThisProgramHasTimerSlack(t *testing.T) {
	slack := func(start func(*exec.Cmd) error) string {
		var out strings.Builder
		command := exec.Command("cat", "/proc/self/timerslack_ns")
		command.Stdout = &out
		if start(command) != nil || command.Wait() != nil {
			t.Skip("this system does not show timer slack in /proc")
		}
		return strings.TrimSpace(out.String())
	}
	if other, own := slack(startOther), slack((*exec.Cmd).Start); other != "50000" || own != "1000000" {
		t.Errorf("a browser gets %s ns of slack and this program has %s, want 50000 and 1000000", other, own)
	}
}
