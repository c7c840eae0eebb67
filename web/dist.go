package web

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"strings"
)

// gzipSuffix ends the names of the files that the build has compressed.
const gzipSuffix = ".gz"

// inflated is a file system that offers each file NAME.gz as NAME, decompressed. The compressed form can still be
// opened, but is not listed.
type inflated struct{ stored fs.FS }

// Open implements fs.FS.
func (d inflated) Open(name string) (fs.File, error) {
	file, err := d.stored.Open(name)
	if !errors.Is(err, fs.ErrNotExist) {
		return file, err
	}
	compressed, compressedErr := d.stored.Open(name + gzipSuffix)
	if compressedErr != nil {
		return nil, err
	}
	defer func() { _ = compressed.Close() }()
	info, err := compressed.Stat()
	if err != nil {
		return nil, err
	}
	reader, err := gzip.NewReader(compressed)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(reader)
	if err != nil {
		return nil, err
	}
	return inflatedFile{bytes.NewReader(content), info}, nil
}

// ReadDir implements fs.ReadDirFS.
func (d inflated) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(d.stored, name)
	for i, entry := range entries {
		if plain, isCompressed := strings.CutSuffix(entry.Name(), gzipSuffix); isCompressed {
			entries[i] = inflatedEntry{entry, d, strings.TrimPrefix(name+"/"+plain, "./")}
		}
	}
	return entries, err
}

// inflatedEntry lists a compressed file under its plain name.
type inflatedEntry struct {
	fs.DirEntry
	files inflated
	path  string
}

func (e inflatedEntry) Name() string               { return strings.TrimSuffix(e.DirEntry.Name(), gzipSuffix) }
func (e inflatedEntry) Info() (fs.FileInfo, error) { return fs.Stat(e.files, e.path) }

// inflatedFile is a decompressed file, and its own fs.FileInfo. The size is the reader's.
type inflatedFile struct {
	*bytes.Reader
	fs.FileInfo
}

func (f inflatedFile) Name() string               { return strings.TrimSuffix(f.FileInfo.Name(), gzipSuffix) }
func (f inflatedFile) Size() int64                { return f.Reader.Size() }
func (f inflatedFile) Stat() (fs.FileInfo, error) { return f, nil }
func (f inflatedFile) Close() error               { return nil }
