package redo

import (
	"errors"
	"fmt"
	"os"
)

// OpenFile opens the file of a log: Size bytes, which the caller has written and synced
// once, so that no later sync has to record where its blocks are.
func OpenFile(path string) (File, error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err == nil && info.Size() != Size {
		err = fmt.Errorf("%s has %d bytes, not %d: %w", path, info.Size(), Size, ErrDamaged)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return newDiskFile(file), nil
}
