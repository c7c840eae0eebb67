package blob

import (
	"bufio"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"os"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
)

const (
	// draftName is the one file of a store whose addition survives a restart.
	draftName = "draft"
	// checkpointChunks is how many chunks an interruption can lose: 8 MiB, for one sync.
	checkpointChunks = 32
)

// ErrStaleDraft says that a draft is missing or was made of other bytes. The caller starts anew, with a fresh key.
var ErrStaleDraft = errors.New("the draft does not match")

// Draft describes the chunks of an unfinished file that are durable. Its caller persists it.
type Draft struct {
	Key  chunks.Key
	List chunks.List // empty: the file begins now
	Sum  uint32      // the CRC-32 of the plaintext of those chunks
}

// Size returns how many bytes of plaintext are stored.
func (d Draft) Size() int64 { return int64(d.List.Len()) * chunks.Size }

// Resume is like Add, but can be interrupted and repeated. It reads plain from its start, and encrypts only what
// follows the draft. It calls checkpoint whenever more is durable. After an error the draft stays, until RemoveDraft.
func (s *Store) Resume(plain io.Reader, draft Draft, limit int64, checkpoint func(Draft) error) (id demes.Hash, size int64, err error) {
	disk, err := s.openDraft(draft)
	if err != nil {
		return id, 0, err
	}
	list, size, err := sealRest(disk, bufio.NewReader(plain), draft, limit, checkpoint)
	if err == nil {
		err = finish(disk, list)
	}
	if err = errors.Join(err, disk.Close()); err != nil {
		return id, 0, err
	}
	id = list.ID(size)
	return id, size, s.publish(draftName, id)
}

// openDraft opens the draft's file at the end of its durable chunks, and drops what follows them.
func (s *Store) openDraft(draft Draft) (*diskFile, error) {
	disk, err := s.root.OpenFile(draftName, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return nil, problem("add a file", err)
	}
	end := int64(draft.List.Len()) * chunks.SealedSize
	info, err := disk.Stat()
	if err == nil && info.Size() < end {
		return nil, errors.Join(ErrStaleDraft, disk.Close())
	}
	if err == nil {
		err = disk.Truncate(end)
	}
	if err == nil {
		_, err = disk.Seek(end, io.SeekStart)
	}
	if err != nil {
		return nil, problem("add a file", errors.Join(err, disk.Close()))
	}
	return disk, nil
}

// sealRest writes the encrypted chunks that follow a draft.
func sealRest(disk *diskFile, plain *bufio.Reader, draft Draft, limit int64, checkpoint func(Draft) error) (chunks.List, int64, error) {
	if err := skipDraft(plain, draft); err != nil {
		return nil, 0, err
	}
	return seal(disk, plain, draft, limit, func(chunk []byte, list chunks.List) error {
		draft.List = list
		draft.Sum = crc32.Update(draft.Sum, crc32.IEEETable, chunk)
		if list.Len()%checkpointChunks != 0 {
			return nil
		}
		if err := disk.Sync(); err != nil {
			return problem("store a file", err)
		}
		return checkpoint(draft)
	})
}

// skipDraft reads past the plaintext of a draft, and checks it.
func skipDraft(plain *bufio.Reader, draft Draft) error {
	if draft.Size() == 0 {
		return nil
	}
	sum := crc32.NewIEEE()
	_, err := io.CopyN(sum, plain, draft.Size())
	if err == nil {
		_, err = plain.Peek(1) // no chunk of a draft is sealed as the last one
	}
	if err == io.EOF || err == nil && sum.Sum32() != draft.Sum {
		return ErrStaleDraft
	}
	return err
}

// RemoveDraft deletes the file of an interrupted Resume. It is no error if there is none.
func (s *Store) RemoveDraft() error {
	if err := s.root.Remove(draftName); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return problem("delete a file", err)
	}
	return nil
}
