package parse

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"errors"
	"io"

	"github.com/demes-chat/demes/internal/feature/imports/merge"
)

// An export with media is a ZIP archive, or a folder. Clients send a folder as a tar archive, because they can stream
// that without reading a file twice.

// member is a file in an archive.
type member struct {
	name    string
	size    int64 // as declared
	archive io.ReaderAt
	zipped  *zip.File // nil in a tar archive
	offset  int64     // of the content, in a tar archive

	// These are set by a source that knows more than the name tells.
	title   string
	isVoice bool

	// These are set by chooseFiles.
	sum         merge.FileSum
	isOverLimit bool
}

func (m *member) open() (io.ReadCloser, error) {
	if m.zipped != nil {
		return m.zipped.Open()
	}
	return io.NopCloser(io.NewSectionReader(m.archive, m.offset, m.size)), nil
}

// uncompressed returns the content for random access, or nil if it is compressed.
func (m *member) uncompressed() (io.ReaderAt, error) {
	if m.zipped == nil {
		return io.NewSectionReader(m.archive, m.offset, m.size), nil
	}
	if m.zipped.Method != zip.Store {
		return nil, nil
	}
	offset, err := m.zipped.DataOffset()
	return io.NewSectionReader(m.archive, offset, m.size), err
}

var errManyFiles = tooLarge("An export can have up to 300,000 files. Export the chat without media.")

// lister returns the files of an archive.
type lister func(archive io.ReaderAt, size int64) ([]*member, error)

const (
	zipMagic   = "PK\x03\x04"
	tarMagicAt = 257
)

func hasTarMagic(head []byte) bool {
	magic := head[min(tarMagicAt, len(head)):]
	return bytes.HasPrefix(magic, []byte("ustar\x0000")) || bytes.HasPrefix(magic, []byte("ustar  \x00"))
}

// listerFor recognises an archive by its first bytes. It returns nil for any other file.
func listerFor(file io.ReaderAt) lister {
	head := make([]byte, tarMagicAt+8)
	n, _ := file.ReadAt(head, 0) // a shorter file is no tar archive
	switch {
	case bytes.HasPrefix(head[:n], []byte(zipMagic)):
		return listZip
	case hasTarMagic(head):
		return listTar
	case bytes.HasPrefix(head[:n], []byte("PK")): // an empty or damaged one
		return listZip
	}
	return nil
}

func listZip(archive io.ReaderAt, size int64) (all []*member, err error) {
	directory, err := openZip(archive, size, MaxListed)
	if err != nil {
		return nil, explain(err)
	}
	for _, f := range directory.File {
		if f.Flags&1 != 0 {
			return nil, refuse("The archive has a password. Use the file as the messenger made it.")
		}
		if !f.FileInfo().IsDir() {
			all = append(all, &member{name: f.Name, size: int64(min(f.UncompressedSize64, MaxExport)), archive: archive, zipped: f})
		}
	}
	return all, nil
}

func listTar(archive io.ReaderAt, size int64) (all []*member, _ error) {
	content := io.NewSectionReader(archive, 0, size)
	headers := tar.NewReader(content)
	nameBytes := 0
	for count := 0; ; count++ {
		h, err := headers.Next()
		if err == io.EOF {
			return all, checkTarEnd(content)
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) { // no name becomes a path
			return nil, explain(err)
		}
		nameBytes += len(h.Name)
		if count == MaxListed || nameBytes > MaxListed*directoryBytesPerFile {
			return nil, errManyFiles
		}
		if h.Typeflag == tar.TypeReg {
			offset, _ := content.Seek(0, io.SeekCurrent) // never fails
			all = append(all, &member{name: h.Name, size: h.Size, archive: archive, offset: offset})
		}
	}
}

// checkTarEnd fails unless an empty block was read last. Package tar takes a cut between two files for the end.
func checkTarEnd(content *io.SectionReader) error {
	end, _ := content.Seek(0, io.SeekCurrent) // never fails
	last := make([]byte, tarBlock)
	_, err := content.ReadAt(last, end-tarBlock)
	if err == nil && (end%tarBlock != 0 || !bytes.Equal(last, make([]byte, tarBlock))) {
		err = io.ErrUnexpectedEOF
	}
	return explain(err)
}

// directoryBytesPerFile bounds the memory for an archive's list of files.
const directoryBytesPerFile = 300

// openZip reads the directory of an archive, unless that is too long.
func openZip(file io.ReaderAt, size int64, entries int) (*zip.Reader, error) {
	bounded := &budget{ReaderAt: file, left: int64(entries) * directoryBytesPerFile, err: errManyFiles}
	archive, err := zip.NewReader(bounded, size)
	if bounded.left < 0 || archive != nil && len(archive.File) > entries {
		return nil, errManyFiles
	}
	bounded.err = nil
	if errors.Is(err, zip.ErrInsecurePath) { // no name becomes a path
		err = nil
	}
	return archive, err
}

// budget is a ReaderAt that fails with err after a number of bytes, unless err is nil.
type budget struct {
	io.ReaderAt
	left int64
	err  error
}

func (b *budget) ReadAt(p []byte, at int64) (int, error) {
	if b.err != nil {
		b.left -= int64(len(p))
		if b.left < 0 {
			return 0, b.err
		}
	}
	return b.ReaderAt.ReadAt(p, at)
}
