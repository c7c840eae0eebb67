package relay

import (
	"bufio"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/nostr/nip01"
)

const fileVariable = "DEMES_TEST_RELAY_FILE"

// startProcess runs a relay in a process of its own, which the test of the kills plays.
func startProcess(t *testing.T, file string) (c client, kill func()) {
	process := exec.Command(os.Args[0], "-test.run=^TestKillsLoseNoAcknowledgedNote$")
	process.Env = append(os.Environ(), fileVariable+"="+file)
	_, _ = process.StdinPipe()
	output, _ := process.StdoutPipe()
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	url, _ := bufio.NewReader(output).ReadString('\n')
	return dial(t, strings.TrimSpace(url)+"/chat/0"), func() {
		_ = process.Process.Kill()
		_ = process.Wait()
	}
}

func TestKillsLoseNoAcknowledgedNote(t *testing.T) {
	if file := os.Getenv(fileVariable); file != "" {
		fmt.Println(startRelay(t, Config{File: file}).url)
		_, _ = io.ReadAll(os.Stdin)
		return
	}
	longtest.Only(t)
	file, random := filepath.Join(t.TempDir(), "notes.db"), rand.New(rand.NewPCG(1, 0))
	var acknowledged []int64
	for round := range int64(50) {
		c, kill := startProcess(t, file)
		for i := range int64(8) { // the relay is writing the next when it is killed
			c.write(nip01.Encode("EVENT", signed(ann, round*8+i, random.IntN(50_000))))
		}
		for i := range 1 + random.Int64N(7) {
			var ok bool
			if m := c.read(); !m.Get(2, &ok) || !ok {
				t.Fatalf("round %d: %s", round, m)
			}
			acknowledged = append(acknowledged, round*8+i)
		}
		kill()
	}
	c, kill := startProcess(t, file)
	defer kill()
	stored := c.subscribe("q", fields{"authors": of(ann)})
	if lost := slices.DeleteFunc(acknowledged, func(at int64) bool { return slices.Contains(stored, at) }); len(lost) > 0 {
		t.Errorf("these notes are lost: %v", lost)
	}
}

func TestAFullDiskLosesNoAcknowledgedNote(t *testing.T) {
	longtest.Only(t)
	// The mount is that of this thread and its children, and ends with them.
	runtime.LockOSThread()
	if syscall.Unshare(syscall.CLONE_NEWNS) != nil || syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, "") != nil {
		t.Skip("needs root, to mount a small disk")
	}
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=6m"); err != nil {
		t.Fatal(err)
	}
	defer syscall.Unmount(disk, syscall.MNT_DETACH)
	file := filepath.Join(disk, "notes.db")
	c, kill := startProcess(t, file)
	count, reason := c.fill(ann, 0)
	if reason != string(errDiskFull) || count == 0 {
		t.Errorf("after %d notes: %q", count, reason)
	}
	kill()

	c, kill = startProcess(t, file)
	defer kill()
	if got := c.subscribe("q", fields{"authors": of(ann)}); len(got) != count {
		t.Errorf("%d of %d notes are read from the full disk", len(got), count)
	}
	if err := syscall.Mount("tmpfs", disk, "tmpfs", syscall.MS_REMOUNT, "size=20m"); err != nil {
		t.Fatal(err)
	}
	c.mustPost(signed(bo, time.Now().Unix(), 50_000))
}
