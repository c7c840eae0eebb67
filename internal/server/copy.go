package server

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// CopyTo copies the server's part of the data folder into another data folder, while it runs.
func (s *Server) CopyTo(dataDir string) error {
	to := filepath.Join(dataDir, Folder)
	err := fs.WalkDir(os.DirFS(s.dir), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case entry.IsDir():
			err = os.MkdirAll(filepath.Join(to, name), 0o700)
		case entry.Type().IsRegular() && !strings.HasPrefix(name, notesFile):
			err = copySmallFile(filepath.Join(s.dir, name), filepath.Join(to, name))
		}
		if errors.Is(err, fs.ErrNotExist) { // it was a temporary file
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	return s.relay.CopyTo(filepath.Join(to, notesFile))
}

func copySmallFile(from, to string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, content, 0o600)
}
