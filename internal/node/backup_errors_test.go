package node_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestABackupOnAFailingDiskIsNotCalledDamaged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		chatWithAllKinds(t, w, ann, bo)
		file := saveBackup(t, ann)
		failing := io.MultiReader(bytes.NewReader(file[:len(file)/2]), iotest.ErrReader(&os.PathError{Op: "read", Path: "stick", Err: syscall.EIO}))
		if _, err := w.Add("new").RestoreFile(t.Context(), failing, backupPassphrase); !errors.Is(err, &demes.Error{Code: demes.CodeStorage}) {
			t.Errorf("got %v, want the fault of the disk", err)
		}
	})
}

func TestABackupByHandDoesNotHideThatTheScheduleFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, dir := nodetest.ForTest(t).Add("Ann"), filepath.Join(t.TempDir(), "backups")
		must(t, ann.ScheduleBackups(t.Context(), demes.BackupSchedule{Every: demes.BackupDaily, Folder: dir, Keep: 2}, backupPassphrase))
		letNodesFinish()
		must(t, os.Rename(dir, dir+" unplugged"))
		ann.Stop()
		time.Sleep(24 * time.Hour)
		ann.Start()
		letNodesFinish()
		saveBackup(t, ann)
		if v := ann.Backups(t.Context()); v.Failure == nil || v.Last.File != "" {
			t.Errorf("the backups are shown as %+v", v)
		}
	})
}
