package store

import (
	"errors"
	"io"
	"os"
	"path/filepath"
)

// CopyTo writes a consistent copy of the encrypted database into a folder, and returns its key. With that key, the folder
// opens as a profile that is Restored. Writes wait meanwhile.
func (s *Store) CopyTo(dir string) (key []byte, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writer == nil {
		return nil, errClosed()
	}
	source := s.readers.source
	err = s.writer.truncate(busyTimeout) // the database file then has everything
	if err == nil {
		err = copyFile(source.path, filepath.Join(dir, databaseFile))
	}
	return source.key, userError("copy the database", err)
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
