package transcript

import (
	"archive/zip"
	"fmt"
	"path"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// systemFiles are what file managers leave in a folder. No page can refer to one.
var systemFiles = []string{".DS_Store", "Thumbs.db", "desktop.ini", ".directory"}

// membersOf returns the files of an archive by their paths from the folder of its page. Somebody may have unpacked and
// zipped it again, so it ignores outer folders, the spelling of paths, and what file managers add.
func membersOf(archive *zip.Reader) (map[string]*zip.File, error) {
	names := make([]string, len(archive.File))
	exists := map[string]bool{}
	page := ""
	for i, f := range archive.File {
		name := strings.TrimPrefix(norm.NFC.String(strings.ReplaceAll(f.Name, `\`, "/")), "./")
		names[i] = name
		exists[strings.TrimSuffix(name, "/")] = true
		isPage := path.Base(name) == PageName && f.Mode().IsRegular() && !strings.HasSuffix(name, "/")
		if isPage && (page == "" || len(name) < len(page)) {
			page = name
		}
	}
	if page == "" {
		return nil, ErrNoExport
	}
	root := strings.TrimSuffix(page, PageName)
	members := map[string]*zip.File{}
	for i, f := range archive.File {
		isFolder := names[i] == "" || strings.HasSuffix(names[i], "/")
		isFolderEntry := isFolder && f.UncompressedSize64 == 0
		isAddedBySystem := f.Mode().IsRegular() && isSystemFile(names[i], exists)
		if isFolderEntry || isAddedBySystem {
			continue
		}
		name, isInside := strings.CutPrefix(names[i], root)
		if !isInside || members[name] != nil || !f.Mode().IsRegular() {
			return nil, fmt.Errorf("%q was added to it", name)
		}
		members[name] = f
	}
	return members, nil
}

// isSystemFile reports whether a path is one of systemFiles, or where macOS stores the attributes of a file.
func isSystemFile(name string, exists map[string]bool) bool {
	folder, base := path.Split(name)
	owner, isAttributes := strings.CutPrefix(base, "._")
	isInMacFolder := strings.Contains("/"+folder, "/__MACOSX/")
	isMacSidecar := isAttributes && (isInMacFolder || exists[folder+owner])
	return slices.Contains(systemFiles, base) || isMacSidecar
}

// checkDeclaredSizes bounds the work for a ZIP bomb before anything is unpacked. Package zip fails a read that exceeds
// the declared size.
func checkDeclaredSizes(members map[string]*zip.File) error {
	var proof, pages, growth uint64
	for name, f := range members {
		total, size := &growth, f.UncompressedSize64-min(f.CompressedSize64, f.UncompressedSize64)
		switch {
		case name == ProofName:
			total, size = &proof, f.UncompressedSize64
		case name == PageName || strings.HasPrefix(name, pagesFolder):
			total, size = &pages, f.UncompressedSize64
		}
		if size > MaxFile-*total {
			return ErrTooLarge
		}
		*total += size
	}
	return nil
}
