package parse

import (
	"archive/tar"
	"bufio"
	"bytes"
	"io"
)

const (
	tarBlock = 512
	// maxTarHeader bounds the headers of one file that an Upload holds in memory.
	maxTarHeader = 64 << 10
)

// Upload reads an export that is to be stored temporarily. From a tar archive it drops the content of each file that
// can never fit into an import. All else passes unchanged, so that Read alone decides what is damaged.
type Upload struct {
	from    *bufio.Reader
	maxFile int64

	header    bytes.Buffer // of the current file, as far as it is unread
	unread    int64        // bytes of the current file's content
	isPassing bool         // no further headers are examined
	offset    int64        // in the export, of the next header
	holes     []hole
}

// hole is a range of an export that was dropped.
type hole struct{ offset, size int64 }

// NewUpload returns an Upload that reads from an export.
func NewUpload(from io.Reader) *Upload {
	return &Upload{from: bufio.NewReader(from), maxFile: MaxSize}
}

// Read implements io.Reader.
func (u *Upload) Read(p []byte) (int, error) {
	isAtHeader := u.header.Len() == 0 && u.unread == 0 && !u.isPassing
	if isAtHeader {
		err := u.nextFile()
		if err != nil {
			return 0, err
		}
	}
	switch {
	case u.header.Len() > 0:
		return u.header.Read(p)
	case u.isPassing:
		return u.from.Read(p)
	}
	n, err := u.from.Read(p[:min(int64(len(p)), u.unread)])
	u.unread -= int64(n)
	return n, err
}

// nextFile buffers the headers of a file, and drops its content if that is too large.
func (u *Upload) nextFile() error {
	block, err := u.from.Peek(tarBlock)
	if err != nil && err != io.EOF {
		return err
	}
	isTar := u.offset > 0 || hasTarMagic(block) && !bytes.HasPrefix(block, []byte(zipMagic))
	if !isTar {
		u.isPassing = true
		return nil
	}
	h, err := tar.NewReader(io.TeeReader(io.LimitReader(u.from, maxTarHeader), &u.header)).Next()
	if err != nil || !hasPlainContent(h) {
		u.isPassing = true
		return nil
	}
	start := u.offset + int64(u.header.Len())
	if h.Size > MaxExport-start {
		return ErrTooLarge
	}
	size := (h.Size + tarBlock - 1) / tarBlock * tarBlock
	u.offset = start + size
	if h.Size <= u.maxFile {
		u.unread = size
		return nil
	}
	u.holes = append(u.holes, hole{start, size})
	_, err = io.CopyN(io.Discard, u.from, size)
	if err == io.EOF {
		return explain(io.ErrUnexpectedEOF)
	}
	return err
}

// hasPlainContent reports whether exactly h.Size bytes follow a header. That is not so for a sparse file.
func hasPlainContent(h *tar.Header) bool {
	isSparse := h.PAXRecords["GNU.sparse.major"] != "" || h.PAXRecords["GNU.sparse.map"] != ""
	return !isSparse && (h.Typeflag == tar.TypeReg || h.Size == 0)
}

// Restore returns the export and its size, given the bytes that were read from u. Dropped contents read as zeros.
func (u *Upload) Restore(stored io.ReaderAt, size int64) (io.ReaderAt, int64) {
	for _, h := range u.holes {
		stored = withHole{stored, h}
		size += h.size
	}
	return stored, size
}

// withHole inserts zeros into a file.
type withHole struct {
	file io.ReaderAt
	hole
}

func (w withHole) ReadAt(p []byte, at int64) (n int, err error) {
	for n < len(p) && err == nil {
		rest, from := p[n:], at+int64(n)
		var count int
		switch end := w.offset + w.size; {
		case from < w.offset:
			count, err = w.file.ReadAt(rest[:min(int64(len(rest)), w.offset-from)], from)
		case from < end:
			count = int(min(int64(len(rest)), end-from))
			clear(rest[:count])
		default:
			count, err = w.file.ReadAt(rest, from-w.size)
		}
		n += count
	}
	return n, err
}
