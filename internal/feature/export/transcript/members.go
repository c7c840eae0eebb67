package transcript

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// SystemFiles are what file managers leave in a folder. No page can refer to one.
var SystemFiles = []string{".DS_Store", "Thumbs.db", "desktop.ini", ".directory"}

// member is a file or folder of a ZIP, or of the folder into which somebody has unpacked that.
type member struct {
	name             string // a folder's ends with a slash
	size, packedSize uint64
	isRegular        bool
	open             func() (io.ReadCloser, error)
}

func listZip(archive *zip.Reader) (all []*member) {
	for _, f := range archive.File {
		all = append(all, &member{f.Name, f.UncompressedSize64, f.CompressedSize64, f.Mode().IsRegular(), f.Open})
	}
	return all
}

// listFolder returns ErrNoExport at once unless the folder, or one directly in it, has the page.
func listFolder(folder fs.FS) (all []*member, _ error) {
	_, err := fs.Stat(folder, PageName)
	nested, _ := fs.Glob(folder, "*/"+PageName) // the pattern is valid
	if err != nil && len(nested) != 1 {
		return nil, ErrNoExport
	}
	err = fs.WalkDir(folder, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if len(all) > 2*MaxEntries { // more than its files and pages can be
			return ErrTooLarge
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		open := func() (io.ReadCloser, error) { return folder.Open(name) }
		all = append(all, &member{name, uint64(info.Size()), uint64(info.Size()), info.Mode().IsRegular(), open})
		return nil
	})
	if err != nil && !errors.Is(err, ErrTooLarge) {
		return nil, fmt.Errorf("%w: %w", ErrUnread, err)
	}
	return all, err
}

// membersOf returns the files of an archive by their paths from the folder of its page. Somebody may have unpacked and
// zipped it again, so it ignores outer folders, the spelling of paths, and what file managers add.
func membersOf(all []*member) (map[string]*member, error) {
	names := make([]string, len(all))
	exists := map[string]bool{}
	page := ""
	for i, f := range all {
		name := strings.TrimPrefix(norm.NFC.String(strings.ReplaceAll(f.name, `\`, "/")), "./")
		names[i] = name
		exists[strings.TrimSuffix(name, "/")] = true
		isPage := path.Base(name) == PageName && f.isRegular && !strings.HasSuffix(name, "/")
		if isPage && (page == "" || len(name) < len(page)) {
			page = name
		}
	}
	if page == "" {
		return nil, ErrNoExport
	}
	root := strings.TrimSuffix(page, PageName)
	members := map[string]*member{}
	for i, f := range all {
		isFolder := names[i] == "" || strings.HasSuffix(names[i], "/")
		isFolderEntry := isFolder && f.size == 0
		isAddedBySystem := f.isRegular && isSystemFile(names[i], exists)
		if isFolderEntry || isAddedBySystem {
			continue
		}
		name, isInside := strings.CutPrefix(names[i], root)
		if !isInside || members[name] != nil || !f.isRegular {
			return nil, fmt.Errorf("%q was added to it", name)
		}
		members[name] = f
	}
	return members, nil
}

// isSystemFile reports whether a path is one of SystemFiles, or where macOS stores the attributes of a file.
func isSystemFile(name string, exists map[string]bool) bool {
	folder, base := path.Split(name)
	owner, isAttributes := strings.CutPrefix(base, "._")
	isInMacFolder := strings.Contains("/"+folder, "/__MACOSX/")
	isMacSidecar := isAttributes && (isInMacFolder || exists[folder+owner])
	return slices.Contains(SystemFiles, base) || isMacSidecar
}

// checkDeclaredSizes bounds the work for a ZIP bomb before anything is unpacked. Package zip fails a read that exceeds
// the declared size.
func checkDeclaredSizes(members map[string]*member) error {
	var proof, pages, growth uint64
	for name, f := range members {
		total, size := &growth, f.size-min(f.packedSize, f.size)
		switch {
		case name == ProofName:
			total, size = &proof, f.size
		case name == PageName || strings.HasPrefix(name, pagesFolder):
			total, size = &pages, f.size
		}
		if size > MaxFile-*total {
			return ErrTooLarge
		}
		*total += size
	}
	return nil
}
