//go:build unix

package desktop

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/demes-chat/demes/internal/platform/atomicfile"
)

// writeEntry writes a file by which the system knows of DeMes.
func writeEntry(file string, content []byte) error {
	if !filepath.IsAbs(file) {
		return errors.New("you have no home folder")
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(file, content)
}

// removeEntry removes such a file if it is there.
func removeEntry(file string) error {
	if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
