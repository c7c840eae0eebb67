package datadir_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/datadir"
)

func TestAFileIsReplacedWholeAndErased(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "key.new"), []byte("left by a crash"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"the first", "second"} {
		if err := datadir.WriteFile(dir, "key", []byte(text)); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(filepath.Join(dir, "key")); err != nil || string(got) != text {
			t.Errorf("the file holds %q (%v), want %q", got, err, text)
		}
	}
	for range 2 { // again is no error
		if err := datadir.Erase(dir, "key"); err != nil {
			t.Fatal(err)
		}
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("the folder still has %v (%v)", left, err)
	}
}

func TestAUserIsToldWhatIsWrongWithTheFolder(t *testing.T) {
	if err := datadir.Unusable("data", datadir.Problem("write", nil)); err != nil {
		t.Errorf("no error became %v", err)
	}
	type told struct {
		cause error
		code  demes.Code
		title string
	}
	cases := []told{
		{errors.New("odd"), demes.CodeStorage, "cannot be read or written"},
		{&fs.PathError{Op: "open", Path: "data/key", Err: syscall.EACCES}, demes.CodeStorage, "data/key cannot be used"},
		{datadir.Damaged("the key is short", nil), demes.CodeProfileDamaged, "the key is short"},
	}
	if runtime.GOOS != "windows" { // it has other numbers
		cases = append(cases, told{syscall.ENOSPC, demes.CodeStorageFull, "The disk is full"})
	}
	for _, c := range cases {
		err := datadir.Unusable("data", datadir.Problem("write", c.cause))
		var got *demes.Error
		if !errors.As(err, &got) || got.Code != c.code || !strings.Contains(got.Title, c.title) || !errors.Is(err, c.cause) {
			t.Errorf("%v became %v, want the code %s and %q", c.cause, err, c.code, c.title)
		}
	}
}
