package cli

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// smallDisk mounts a disk that only this goroutine and its processes see. fill takes all that is free on it.
func smallDisk(t *testing.T, dir string) (fill func()) {
	runtime.LockOSThread() // the thread ends with the test, and its mounts with it
	if err := syscall.Unshare(syscall.CLONE_NEWNS); err != nil {
		t.Skip("a disk of its own needs root: ", err)
	}
	err := errors.Join(os.MkdirAll(dir, 0o700), syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""))
	if err == nil {
		err = syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=4g") // files are only taken while there is much room
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	return func() {
		if err := syscall.Mount("", dir, "", syscall.MS_REMOUNT, "size=64m"); err != nil {
			t.Fatal(err)
		}
		file, err := os.CreateTemp(dir, "")
		for block := make([]byte, 1<<20); err == nil; {
			_, err = file.Write(block)
		}
		_ = file.Close()
		if !errors.Is(err, syscall.ENOSPC) {
			t.Fatal(err)
		}
	}
}

func TestAFullDiskIsEmptiedByDeleting(t *testing.T) {
	longtest.OrRace(t)
	h := newHome(t)
	fill, film := smallDisk(t, filepath.Join(h.dir, "data")), filepath.Join(h.dir, "film.bin")
	if err := os.WriteFile(film, make([]byte, 3<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	p := h.start("--port", "0")
	ways := map[string][]string{"Ducks": {"message", "delete", "--for-me", "1"}, "Geese": {"message", "delete", "1"}, "Swans": {"chat", "clear", "--yes"}, "Coots": {"chat", "delete", "--yes"}}
	for chat := range ways {
		h.wants(exitOK, "", "", "new", chat)
		h.wants(exitOK, "", "", "send", "--chat", chat, "--file", film)
	}
	p.stop(h)
	fill()
	p = h.start("--port", "0")
	h.wants(exitOK, "Free some space", "", "status")
	h.wants(exitOK, "", "", "node", "storage", "--limit", "2GB")
	for chat, args := range ways {
		fill()
		h.wants(exitError, "Free some space", "", "send", "--chat", chat, "--file", film)
		h.said("send", "--chat", chat, "mallard") // it may have to wait for room
		h.wants(exitOK, "", "", append(args, "--chat", chat)...)
		var disk syscall.Statfs_t
		if err := syscall.Statfs(filepath.Join(h.dir, "data"), &disk); err != nil || int64(disk.Bavail)*int64(disk.Bsize) < 1<<20 {
			t.Errorf("after %v, %d blocks are free: %v", args, disk.Bavail, err)
		}
	}
	p.stop(h)
}
