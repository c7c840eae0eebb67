package atomicfile

import (
	"errors"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestOnlySmallFilesAreRead(t *testing.T) {
	name := filepath.Join(t.TempDir(), strings.Repeat("議", 85)) // the longest that Linux allows
	for size, want := range map[int]error{maxSmall: nil, maxSmall + 1: syscall.EFBIG} {
		if err := Write(name, make([]byte, size)); err != nil {
			t.Fatal(err)
		}
		if got, err := Read(name); !errors.Is(err, want) || err == nil && len(got) != size {
			t.Errorf("of %d bytes, %d were read, with %v; want %v", size, len(got), err, want)
		}
	}
}
