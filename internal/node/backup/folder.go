package backup

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/datadir"
)

const (
	nameTimeLayout = "2006-01-02-150405" // UTC, so that names sort by age
	partSuffix     = ".part"             // marks a file that is still being written
)

// Name returns the file name for a manual backup made at the given time. Files with such names are never pruned.
func Name(at time.Time) string { return "demes-" + at.Format(time.DateOnly) + Extension }

// WriteFile atomically creates the named file, readable only by its owner, with the output of write. The data goes
// to a temporary file, which is synced and then renamed.
func WriteFile(name string, write func(io.Writer) error) error {
	_ = os.Remove(name + partSuffix) // left over from an interrupted attempt
	file, err := os.OpenFile(name+partSuffix, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return wrapWriteError(err)
	}
	if err = write(file); err == nil {
		err = file.Sync()
	}
	if err = errors.Join(err, file.Close()); err == nil {
		err = os.Rename(file.Name(), name)
	}
	if err != nil {
		_ = os.Remove(file.Name())
		return wrapWriteError(err)
	}
	return nil
}

// wrapWriteError converts a file system error at the backup destination into a user-facing error. Other errors are
// returned unchanged.
func wrapWriteError(err error) error {
	var known *demes.Error
	var path *fs.PathError
	var link *os.LinkError
	switch {
	case errors.As(err, &known), !errors.As(err, &path) && !errors.As(err, &link):
		return err
	case datadir.IsFull(err):
		return &demes.Error{Code: demes.CodeStorageFull, Title: "There is no room for the backup", Detail: "Free some space, or choose another folder.", Cause: err}
	}
	return &demes.Error{Code: demes.CodeBadInput, Title: "The backup cannot be written to this folder",
		Detail: "Check that the folder is there, that its disk is connected and has room, and that you may write to it.", Cause: err}
}

// CheckFolder returns a user-facing error unless name is an absolute path outside the profile's folder. A backup in
// there would be lost with the profile. The folder need not exist.
func CheckFolder(name, profileDir string) error {
	if !filepath.IsAbs(name) {
		return demes.Problem(demes.CodeBadInput, "This is not the full name of a folder", "Give its whole path, or begin with ~/ for your home folder.")
	}
	profile, err := os.Stat(profileDir)
	if err == nil && isInside(name, profile) {
		return demes.Problem(demes.CodeBadInput, "A backup in DeMes’s own folder would be lost with it", "Choose another folder, ideally on another disk.")
	}
	return nil
}

// isInside reports whether an absolute path is, or would be created in, a directory. It follows symbolic links.
func isInside(name string, dir fs.FileInfo) bool {
	for {
		if resolved, err := filepath.EvalSymlinks(name); err == nil {
			name = resolved
		}
		if info, err := os.Stat(name); err == nil && os.SameFile(info, dir) {
			return true
		}
		parent := filepath.Dir(name)
		if parent == name {
			return false
		}
		name = parent
	}
}

// prepareFolder creates the backup directory that the user named, verifies that it is writable, and returns its
// absolute path. A leading ~/ is expanded.
func prepareFolder(name, profileDir string) (string, error) {
	if rest, has := strings.CutPrefix(filepath.ToSlash(name)+"/", "~/"); has {
		if home, err := os.UserHomeDir(); err == nil {
			name = filepath.Join(home, rest)
		}
	}
	name = filepath.Clean(name)
	if err := CheckFolder(name, profileDir); err != nil {
		return "", err
	}
	if err := os.MkdirAll(name, 0o700); err != nil {
		return "", wrapWriteError(err)
	}
	trial, err := os.CreateTemp(name, "demes-*"+partSuffix)
	if err == nil {
		err = errors.Join(trial.Close(), os.Remove(trial.Name()))
	}
	if err != nil {
		return "", wrapWriteError(err)
	}
	return name, nil
}

// folder is the directory for one device's scheduled backups. Its methods ignore all other files there.
type folder struct {
	dir    string
	device demes.DeviceID
}

func (f folder) prefix() string { return "demes-" + f.device.Short() + "-" }

func (f folder) name(at time.Time) string {
	return filepath.Join(f.dir, f.prefix()+at.UTC().Format(nameTimeLayout)+Extension)
}

// list returns the paths of this device's scheduled backups that have the given suffix, oldest first.
func (f folder) list(ending string) (names []string) {
	entries, _ := os.ReadDir(f.dir) // any failure is reported when the backup is written
	for _, entry := range entries {
		if _, err := time.Parse(nameTimeLayout, strings.TrimSuffix(strings.TrimPrefix(entry.Name(), f.prefix()), ending)); err == nil &&
			strings.HasPrefix(entry.Name(), f.prefix()) && strings.HasSuffix(entry.Name(), ending) {
			names = append(names, filepath.Join(f.dir, entry.Name()))
		}
	}
	return names
}

// removePartial deletes the temporary files left by interrupted backups.
func (f folder) removePartial() {
	for _, name := range f.list(Extension + partSuffix) {
		_ = os.Remove(name) // the next backup tries again
	}
}

// prune deletes the oldest scheduled backups until at most keep remain. It never deletes the file named by newest,
// even if other files have later timestamps.
func (f folder) prune(newest string, keep int) (err error) {
	others := slices.DeleteFunc(f.list(Extension), func(name string) bool { return name == newest })
	for _, name := range others[:max(len(others)-(keep-1), 0)] {
		err = errors.Join(err, os.Remove(name))
	}
	return err
}
