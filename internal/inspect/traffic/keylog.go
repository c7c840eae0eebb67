package traffic

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/demes-chat/demes/internal/platform/datadir"
)

// KeyLog is a file that gets the keys of connections, in the NSS key log format. Several
// processes may share one: each line is appended by one write.
type KeyLog struct {
	path string
	log  *slog.Logger
}

// OpenKeyLog makes the file if it is missing, and checks that it can be written.
func OpenKeyLog(path string, log *slog.Logger) (*KeyLog, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	k := &KeyLog{path, log}
	if err := k.append(nil); err != nil {
		return nil, err
	}
	return k, nil
}

// Path is the absolute name of the file; empty for nil.
func (k *KeyLog) Path() string {
	if k == nil {
		return ""
	}
	return k.path
}

// Write appends whole lines. It logs a failure and returns none, which would end the connection.
func (k *KeyLog) Write(lines []byte) (int, error) {
	if err := k.append(lines); err != nil {
		k.log.Warn("a key is missing in the key log", "error", err)
	}
	return len(lines), nil
}

// append opens the file each time, so that it can be deleted between two captures.
func (k *KeyLog) append(lines []byte) error {
	if info, err := os.Stat(k.path); err == nil && !info.Mode().IsRegular() { // a pipe would block
		return errors.New("it is not a regular file")
	}
	file, err := os.OpenFile(k.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if err = datadir.MakePrivate(k.path); err == nil {
		_, err = file.Write(lines)
	}
	return errors.Join(err, file.Close())
}
