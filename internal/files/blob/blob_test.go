package blob

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
)

func openStore(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// add stores a file of random bytes.
func add(t *testing.T, s *Store, size int) (id demes.Hash, key chunks.Key, plain []byte) {
	t.Helper()
	plain = make([]byte, size)
	_, _ = rand.Read(plain)
	_, _ = rand.Read(key[:])
	id, n, err := s.Add(bytes.NewReader(plain), key, chunks.MaxFile)
	if err != nil || n != int64(size) {
		t.Fatalf("add %d bytes: %d, %v", size, n, err)
	}
	return id, key, plain
}

// read decrypts a whole file.
func read(t *testing.T, s *Store, id demes.Hash, key chunks.Key) (plain []byte) {
	t.Helper()
	f, err := s.Open(id)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for i := range f.List.Len() {
		sealed, err := f.Read(i, make([]byte, chunks.SealedSize))
		if err == nil {
			plain, err = chunks.NewBox(key).Open(plain, sealed, i, i == f.List.Len()-1)
		}
		if err != nil {
			t.Fatalf("chunk %d: %v", i, err)
		}
	}
	return plain
}

func TestWhatIsAddedIsReadAfterARestart(t *testing.T) {
	dir := t.TempDir()
	for _, size := range []int{0, 1, chunks.Size - 1, chunks.Size, chunks.Size + 1, 3*chunks.Size + 5} {
		s := openStore(t, dir)
		id, key, plain := add(t, s, size)
		if got := read(t, openStore(t, dir), id, key); !bytes.Equal(got, plain) {
			t.Errorf("a file of %d bytes has %d after a restart, or others", size, len(got))
		}
	}
}

// TestAPartGoesOnAfterACrash copies a file in three runs, with a crash in between: no chunk is
// written twice.
func TestAPartGoesOnAfterACrash(t *testing.T) {
	from := openStore(t, t.TempDir())
	id, key, plain := add(t, from, 9*chunks.Size+7)
	source, err := from.Open(id)
	if err != nil {
		t.Fatal(err)
	}
	defer source.Close()
	dir, written := t.TempDir(), 0
	for _, until := range []int{4, 7, 10} {
		s := openStore(t, dir) // nobody closes its files: that is a crash
		f, err := s.Begin(id, source.List, source.Size)
		if err != nil {
			t.Fatal(err)
		}
		for i := range until {
			if f.Has(i) {
				continue
			}
			sealed, _ := source.Read(i, make([]byte, chunks.SealedSize))
			if err := f.Write(i, sealed); err != nil {
				t.Fatal(err)
			}
			written++
		}
		if s.Has(id) != (until == 10) {
			t.Errorf("with %d of 10 chunks, Has is %v", until, s.Has(id))
		}
	}
	if written != 10 {
		t.Errorf("%d chunks were written, want each of 10 once", written)
	}
	if got := read(t, openStore(t, dir), id, key); !bytes.Equal(got, plain) {
		t.Error("the copy differs")
	}
}

func TestAlteredChunksAreRefusedAndFoundOnDisk(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, dir)
	id, _, _ := add(t, s, 2*chunks.Size)
	f, err := s.Open(id)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	sealed, _ := f.Read(0, make([]byte, chunks.SealedSize))
	sealed = bytes.Clone(sealed)
	sealed[100] ^= 1
	if err := f.Write(0, sealed); !errors.Is(err, chunks.ErrAltered) {
		t.Errorf("an altered chunk was stored: %v", err)
	}
	if _, err := f.disk.WriteAt([]byte("rot"), 50); err != nil { // as a bad disk does
		t.Fatal(err)
	}
	if _, err := f.Read(0, make([]byte, chunks.SealedSize)); !errors.Is(err, chunks.ErrAltered) {
		t.Errorf("a chunk that the disk altered was read: %v", err)
	}
	if s.Has(id) || f.Missing() != 1 || openStore(t, dir).Has(id) {
		t.Error("a damaged file counts as complete")
	}
	sealed[100] ^= 1
	if err := f.Write(0, sealed); err != nil || !s.Has(id) {
		t.Errorf("the chunk was not repaired: %v", err)
	}
}

// TestACutOffUploadLeavesNothing includes a request that ends early, which must not pass for a
// shorter file.
func TestACutOffUploadLeavesNothing(t *testing.T) {
	const limit = chunks.Size + 9
	for _, c := range []struct {
		name string
		size int
		end  error // of the request
		want error
	}{
		{"as large as allowed", limit, io.EOF, nil},
		{"a byte more", limit + 1, io.EOF, ErrTooLarge},
		{"cut off in the first chunk", 10, io.ErrUnexpectedEOF, io.ErrUnexpectedEOF},
		{"cut off between two chunks", chunks.Size, io.ErrUnexpectedEOF, io.ErrUnexpectedEOF},
	} {
		dir := t.TempDir()
		body := io.MultiReader(bytes.NewReader(make([]byte, c.size)), iotest.ErrReader(c.end))
		if _, _, err := openStore(t, dir).Add(body, chunks.Key{}, limit); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
		if left, _ := os.ReadDir(dir); c.want != nil && len(left) != 0 {
			t.Errorf("%s: %s stays behind", c.name, left[0].Name())
		}
	}
}

// TestAListThatLiesAboutChunksFillsNoDisk offers a file that claims to be small, and whose only
// chunk is large.
func TestAListThatLiesAboutChunksFillsNoDisk(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, dir)
	large, list := make([]byte, chunks.SealedSize), chunks.List{}
	list.Add(large)
	f, err := s.Begin(list.ID(1), list, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := f.Write(0, large); !errors.Is(err, chunks.ErrAltered) {
		t.Errorf("the chunk was stored: %v", err)
	}
	if info, _ := f.disk.Stat(); info.Size() > 100 {
		t.Errorf("a file of 1 byte takes %d", info.Size())
	}
}

func TestRemovedFilesAreGone(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, dir)
	id, _, _ := add(t, s, 10)
	f, err := s.Open(id) // somebody reads it just now
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Remove(id); err != nil || s.Has(id) {
		t.Errorf("not removed: %v", err)
	}
	if _, err := s.Open(id); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a removed file opens: %v", err)
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(dir, id.String())); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("it is still on disk: %v", err)
	}
	if err := s.Remove(id); err != nil {
		t.Errorf("a second time: %v", err)
	}
}
