package blob

import (
	"bufio"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
)

// ErrTooLarge says that a file has more bytes than allowed.
var ErrTooLarge = errors.New("the file is too large")

// Add encrypts a file of at most limit bytes, and stores it. It needs the memory of two chunks.
func (s *Store) Add(plain io.Reader, key chunks.Key, limit int64) (id demes.Hash, size int64, err error) {
	name := rand.Text() + newSuffix
	disk, err := s.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return id, 0, problem("add a file", err)
	}
	list, size, err := seal(disk, bufio.NewReader(plain), Draft{Key: key}, limit, func([]byte, chunks.List) error { return nil })
	if err == nil {
		err = finish(disk, list)
	}
	if err = errors.Join(err, disk.Close()); err != nil {
		return id, 0, errors.Join(err, s.root.Remove(name))
	}
	id = list.ID(size)
	return id, size, s.publish(name, id)
}

// publish gives a finished file its id as its name. After an error, the file is deleted.
func (s *Store) publish(name string, id demes.Hash) error {
	if err := s.root.Rename(name, nameOf(id, true)); err != nil {
		return problem("add a file", errors.Join(err, s.root.Remove(name)))
	}
	if err := s.root.syncNames(); err != nil { // a message that survives a power cut must not lose its only copy
		return problem("add a file", errors.Join(err, s.root.Remove(nameOf(id, true))))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all[id] = true
	return nil
}

// seal writes the encrypted chunks that follow a draft. It calls onChunk after each but the last.
func seal(out io.Writer, in *bufio.Reader, draft Draft, limit int64, onChunk func(plain []byte, list chunks.List) error) (list chunks.List, size int64, err error) {
	list, size = slices.Clone(draft.List), draft.Size()
	box := chunks.NewBox(draft.Key)
	chunk, sealed := make([]byte, chunks.Size), make([]byte, 0, chunks.SealedSize)
	for {
		n, err := fill(in, chunk)
		if err == nil {
			_, err = in.Peek(1) // a full chunk may be the last one
		}
		last := err == io.EOF
		if err != nil && !last {
			return nil, 0, fmt.Errorf("read the file: %w", err)
		}
		size += int64(n)
		if size > limit {
			return nil, 0, ErrTooLarge
		}
		sealed = box.Seal(sealed[:0], chunk[:n], list.Len(), last)
		list.Add(sealed)
		if _, err := out.Write(sealed); err != nil {
			return nil, 0, problem("store a file", err)
		}
		if last {
			return list, size, nil
		}
		if err := onChunk(chunk, list); err != nil {
			return nil, 0, err
		}
	}
}

// fill reads until the buffer is full. Unlike io.ReadFull, it returns io.EOF only at the end of
// the file: when the sender of a request is cut off, the error is io.ErrUnexpectedEOF.
func fill(in io.Reader, buffer []byte) (n int, err error) {
	for n < len(buffer) && err == nil {
		var more int
		more, err = in.Read(buffer[n:])
		n += more
	}
	return n, err
}

// finish writes the list behind the chunks, and makes all of it durable.
func finish(disk *diskFile, list chunks.List) error {
	_, err := disk.Write(list)
	if err == nil {
		err = disk.Sync()
	}
	if err != nil {
		return problem("store a file", err)
	}
	return nil
}
