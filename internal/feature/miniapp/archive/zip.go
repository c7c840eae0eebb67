package archive

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes"
)

// maxEntries limits the list of an archive, which has more than its files: tools add folders,
// and macOS a shadow of each entry.
const maxEntries = 5 * MaxFiles

// startPage is the file at which an app opens.
const startPage = "index.html"

var errTooMany = refuse(demes.Wordsf("it has more than %d files", MaxFiles))

// filesIn checks an archive, and returns its files by their paths in the app. Nothing is unpacked
// until the list has passed.
func filesIn(archive []byte) (map[string]*zip.File, error) {
	if len(archive) > MaxArchive {
		return nil, refuse(demes.Wordsf("it is larger than %d MB", MaxArchive>>20))
	}
	if bytes.Count(archive, []byte("PK\x01\x02")) > maxEntries { // each entry of the list begins so
		return nil, errTooMany
	}
	reader, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, refuse("it is not a ZIP archive")
	}
	files, err := list(reader.File)
	if err != nil {
		return nil, err
	}
	files = unwrapped(files)
	if files[startPage] == nil {
		return nil, refuse("it has no index.html")
	}
	for _, f := range files {
		if unpack(f, io.Discard) != nil {
			return nil, refuse(demes.Wordsf("%q is damaged", f.Name))
		}
	}
	return files, nil
}

// list checks what an archive says of its files, and returns them by their paths.
func list(entries []*zip.File) (map[string]*zip.File, error) {
	const encrypted = 1 // a flag of an entry
	files, left := map[string]*zip.File{}, uint64(MaxUnpacked)
	for _, f := range entries {
		name, isFolder := pathOf(f.Name)
		switch {
		case leadsOut(name):
			return nil, refuse(demes.Wordsf("the path %q leads out of it", f.Name))
		case isFolder || f.Mode().IsDir() || isOfFinder(name):
			continue
		case !f.Mode().IsRegular():
			return nil, refuse(demes.Wordsf("%q is a link", f.Name))
		case files[name] != nil:
			return nil, refuse(demes.Wordsf("%q is in it twice", f.Name))
		case f.Flags&encrypted != 0:
			return nil, refuse("it is locked with a password")
		case f.Method != zip.Store && f.Method != zip.Deflate:
			return nil, refuse(demes.Wordsf("%q is compressed in another way than Deflate", f.Name))
		case len(files) == MaxFiles:
			return nil, errTooMany
		case f.UncompressedSize64 > left:
			return nil, refuse(demes.Wordsf("it has more than %d MB when it is unpacked", MaxUnpacked>>20))
		}
		files[name], left = f, left-f.UncompressedSize64
	}
	return files, nil
}

// pathOf returns the one spelling of an entry's name, whichever system wrote it.
func pathOf(name string) (clean string, isFolder bool) {
	if !utf8.ValidString(name) {
		name, _ = charmap.CodePage437.NewDecoder().String(name) // ZIP's own encoding, in which every byte is a character
	}
	name = strings.ReplaceAll(norm.NFC.String(name), `\`, "/")
	return path.Clean(name), strings.HasSuffix(name, "/")
}

// leadsOut reports whether a clean path names something outside of its archive, on any system.
func leadsOut(name string) bool {
	hasDrive := len(name) > 1 && name[1] == ':'
	isAbsolute := hasDrive || path.IsAbs(name)
	return isAbsolute || strings.HasPrefix(name+"/", "../") || strings.Contains(name, "\x00")
}

// isOfFinder reports whether macOS has added a file by itself.
func isOfFinder(name string) bool {
	return slices.Contains(strings.Split(name, "/"), "__MACOSX") || path.Base(name) == ".DS_Store" || strings.HasPrefix(path.Base(name), "._")
}

// unwrapped strips the parent folders that all files have in common.
func unwrapped(files map[string]*zip.File) map[string]*zip.File {
	around, isFirst := "", true
	for name := range files {
		if isFirst {
			around, isFirst = name, false
		}
		same := 0
		for same < min(len(name), len(around)) && name[same] == around[same] {
			same++
		}
		around = around[:strings.LastIndexByte(around[:same], '/')+1]
	}
	out := make(map[string]*zip.File, len(files))
	for name, f := range files {
		out[name[len(around):]] = f
	}
	return out
}

// unpack writes a file. Package zip fails as soon as it is longer than the archive says.
func unpack(f *zip.File, to io.Writer) error {
	from, err := f.Open()
	if err != nil {
		return fmt.Errorf("unpack %s: %w", f.Name, err)
	}
	defer func() { _ = from.Close() }()
	_, err = io.Copy(to, from)
	return err
}
