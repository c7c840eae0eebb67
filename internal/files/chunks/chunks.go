// Package chunks seals files for a chat, and checks what members send of them.
//
// A file is cut into chunks of 256 KiB. Each is encrypted under the file's own random key.
// The hashes of the encrypted chunks form a list, and the hash of that list is the file's id.
// So any member can store, serve and check chunks without the key, and only who can read the
// message that sent the file can open them (spec/contents.md#files).
package chunks

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/demes-chat/demes"
)

const (
	// Size is how much of a file is in one chunk. Larger chunks would make a lost
	// connection cost more, smaller ones would make the list longer.
	Size = 256 << 10
	// SealedSize is the size of an encrypted chunk: all but the last of a file.
	SealedSize = Size + overhead
	overhead   = 16 // the tag of AES-GCM

	// MaxFile limits the size of a file. Its list has 256 KiB then.
	MaxFile = 2 << 30
)

// label starts what is hashed to a file's id.
const label = "DeMes 1 file\x00"

// ErrAltered says that a chunk or a list is not the one that the file's sender made.
var ErrAltered = errors.New("not what the sender of the file made")

// Count returns how many chunks a file has. An empty file has one.
func Count(size int64) int { return int(max(1, (size+Size-1)/Size)) }

// Key encrypts the chunks of one file, and no others.
type Key [32]byte

// Box seals and opens the chunks of one file.
type Box struct{ aead cipher.AEAD }

// NewBox returns the box of a key.
func NewBox(key Key) Box {
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic(err) // a key of 32 bytes is always good
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic(err)
	}
	return Box{aead}
}

// nonce binds a chunk to its place in the file. last keeps anybody from cutting off the end
// (the STREAM construction, Hoang et al. 2015).
func nonce(index int, last bool) []byte {
	out := make([]byte, 12)
	binary.BigEndian.PutUint64(out[3:], uint64(index))
	if last {
		out[11] = 1
	}
	return out
}

// Seal encrypts a chunk and appends it to out.
func (b Box) Seal(out, plain []byte, index int, last bool) []byte {
	return b.aead.Seal(out, nonce(index, last), plain, nil)
}

// Open decrypts a chunk and appends it to out.
func (b Box) Open(out, sealed []byte, index int, last bool) ([]byte, error) {
	plain, err := b.aead.Open(out, nonce(index, last), sealed, nil)
	if err != nil {
		return nil, fmt.Errorf("chunk %d: %w", index, ErrAltered)
	}
	return plain, nil
}

// List has the hashes of a file's encrypted chunks, one after the other.
type List []byte

// Add appends the hash of the next encrypted chunk.
func (l *List) Add(sealed []byte) {
	sum := sha256.Sum256(sealed)
	*l = append(*l, sum[:]...)
}

// Len returns the number of chunks.
func (l List) Len() int { return len(l) / sha256.Size }

// ID returns the id of the file. It proves the file's size too.
func (l List) ID(size int64) demes.Hash {
	return demes.Sum([]byte(label), binary.BigEndian.AppendUint64(nil, uint64(size)), l)
}

// Single returns the list and the size of the file whose only chunk is sealed. It returns ErrAltered if no chunk has
// that length.
func Single(sealed []byte) (list List, size int64, err error) {
	if len(sealed) < overhead || len(sealed) > SealedSize {
		return nil, 0, fmt.Errorf("chunk of %d bytes: %w", len(sealed), ErrAltered)
	}
	list.Add(sealed)
	return list, int64(len(sealed) - overhead), nil
}

// SealedLen returns the length of an encrypted chunk of a file.
func SealedLen(index int, size int64) int {
	return int(min(Size, size-int64(index)*Size)) + overhead
}

// Check returns ErrAltered if the list and the size are not those of a file.
func (l List) Check(id demes.Hash, size int64) error {
	if len(l) != Count(size)*sha256.Size || l.ID(size) != id {
		return fmt.Errorf("list of chunks: %w", ErrAltered)
	}
	return nil
}

// CheckChunk returns ErrAltered if an encrypted chunk is not the one at index.
func (l List) CheckChunk(index int, sealed []byte) error {
	if index < 0 || index >= l.Len() || sha256.Sum256(sealed) != [32]byte(l[index*sha256.Size:]) {
		return fmt.Errorf("chunk %d: %w", index, ErrAltered)
	}
	return nil
}

// A Part is one encrypted chunk with all that is needed to verify it alone.
type Part struct {
	List   List
	Size   int64 // of the file
	Index  int
	Sealed []byte
}

// Verify returns the id of the file that the part belongs to, or ErrAltered if it belongs to none.
func (p Part) Verify() (demes.Hash, error) {
	id := p.List.ID(p.Size)
	if err := errors.Join(p.List.Check(id, p.Size), p.List.CheckChunk(p.Index, p.Sealed)); err != nil {
		return demes.Hash{}, err
	}
	if len(p.Sealed) != SealedLen(p.Index, p.Size) {
		return demes.Hash{}, fmt.Errorf("chunk of %d bytes: %w", len(p.Sealed), ErrAltered)
	}
	return id, nil
}
