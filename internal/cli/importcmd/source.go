package importcmd

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
)

const (
	tarBlock = 512
	// maxFolderFiles is the node's limit. It ends the listing of a wrong folder early.
	maxFolderFiles = 300_000
)

// source is an export on the disk: a file, or a folder, which the node reads as a tar archive.
type source struct {
	path      string
	size      int64 // of what open returns
	oversized int64 // of that, in files that no import holds
	isFolder  bool
	files     []folderFile
}

type folderFile struct {
	name string // from the folder, with slashes
	size int64
}

func unreadable(err error) error {
	return demes.Problem(demes.CodeBadInput, "The file cannot be read", err.Error())
}

// findSource checks that a path is a file or a folder, and lists a folder.
func findSource(path string) (*source, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, unreadable(err)
	case info.Mode().IsRegular():
		return &source{path: path, size: info.Size()}, nil
	case !info.IsDir():
		return nil, demes.Problem(demes.CodeBadInput, console.InQuotes(path)+" is not a file", "Name the export's text, JSON, ZIP or folder.")
	}
	s := &source{path: path, size: 2 * tarBlock, isFolder: true}
	err = s.list("")
	if _, isKnown := errors.AsType[*demes.Error](err); err != nil && !isKnown {
		return nil, unreadable(err)
	}
	if err == nil && len(s.files) == 0 {
		return nil, demes.Problem(demes.CodeBadInput, "The folder is empty", "Name the export's text, JSON, ZIP or folder.")
	}
	return s, err
}

// list adds the regular files in and below a subfolder. It follows no links, so nothing outside the folder is sent.
func (s *source) list(prefix string) error {
	entries, err := os.ReadDir(filepath.Join(s.path, prefix))
	if err != nil {
		return err
	}
	for _, entry := range entries {
		switch {
		case entry.IsDir():
			err = s.list(prefix + entry.Name() + "/")
		case entry.Type().IsRegular():
			err = s.add(prefix+entry.Name(), entry)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *source) add(name string, entry fs.DirEntry) error {
	if len(s.files) == maxFolderFiles {
		return demes.Problem(demes.CodeFileTooLarge, "This export is too large", "An export can have up to 300,000 files. Export the chat without media.")
	}
	info, err := entry.Info()
	if err != nil {
		return err
	}
	f := folderFile{name, info.Size()}
	var header bytes.Buffer
	if err := tar.NewWriter(&header).WriteHeader(f.header()); err != nil {
		return err
	}
	if f.size > parse.MaxSize {
		s.oversized += f.size
	}
	s.files = append(s.files, f)
	s.size += int64(header.Len()) + (f.size+tarBlock-1)/tarBlock*tarBlock
	return nil
}

func (f folderFile) header() *tar.Header {
	return &tar.Header{Typeflag: tar.TypeReg, Name: f.name, Size: f.size, Format: tar.FormatGNU}
}

// open returns the bytes to send.
func (s *source) open() (io.ReadCloser, error) {
	if !s.isFolder {
		file, err := os.Open(s.path)
		if err != nil {
			return nil, unreadable(err)
		}
		return file, nil
	}
	from, to := io.Pipe()
	go func() { to.CloseWithError(s.writeTar(to)) }()
	return from, nil
}

func (s *source) writeTar(to io.Writer) error {
	archive := tar.NewWriter(to)
	for _, f := range s.files {
		if err := s.writeFile(archive, f); err != nil {
			return err
		}
	}
	return archive.Close()
}

func (s *source) writeFile(archive *tar.Writer, f folderFile) error {
	content, err := os.Open(filepath.Join(s.path, f.name))
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }()
	if err := archive.WriteHeader(f.header()); err != nil {
		return err
	}
	_, err = io.CopyN(archive, content, f.size)
	if err == io.EOF {
		return fmt.Errorf("%s has changed", console.InQuotes(f.name))
	}
	return err
}
