package chunks

import (
	"bytes"
	"encoding/hex"
	"errors"
	"testing"
)

// sealAll encrypts a file, chunk by chunk.
func sealAll(plain []byte, key Key) (sealed [][]byte, list List) {
	box, count := NewBox(key), Count(int64(len(plain)))
	for i := range count {
		part := plain[i*Size : min(len(plain), (i+1)*Size)]
		sealed = append(sealed, box.Seal(nil, part, i, i == count-1))
		list.Add(sealed[i])
	}
	return sealed, list
}

// TestFilesAreSealedAsEver has vectors: another program must make the same bytes, and files
// that were sent must open for ever.
func TestFilesAreSealedAsEver(t *testing.T) {
	key := Key{1, 2, 3}
	for _, c := range []struct{ name, plain, sealed, id string }{
		{"empty", "", "2cecf73de83a2c4b1585c9710554cf3d", "96613eea9a0b737deeccacdbe69d3f84bbc79de535d025909ea7443c7b45926b"},
		{"a word", "demes", "902a88d88b36e832a5ca4a0e4131453ba9fbc918e2", "c522614093786cd793f7d279096cc752ef4bce339dda4b77e8ea91aa29835f35"},
	} {
		sealed, list := sealAll([]byte(c.plain), key)
		if got := hex.EncodeToString(sealed[0]); got != c.sealed {
			t.Errorf("%s: sealed is %s, want %s", c.name, got, c.sealed)
		}
		if got := list.ID(int64(len(c.plain))).String(); got != c.id {
			t.Errorf("%s: id is %s, want %s", c.name, got, c.id)
		}
	}
	_, list := sealAll(make([]byte, Size+1), key)
	if got := list.ID(Size + 1).String(); got != "10db02fda682237b412dd561e3e982367a3aa2caeb182999ddd878a906933855" {
		t.Errorf("two chunks: id is %s", got)
	}
}

func TestCountAtTheEdgesOfAChunk(t *testing.T) {
	for size, want := range map[int64]int{0: 1, 1: 1, Size: 1, Size + 1: 2, 2 * Size: 2, MaxFile: 8192} {
		if got := Count(size); got != want {
			t.Errorf("%d bytes have %d chunks, want %d", size, got, want)
		}
	}
}

func TestAChunkOpensOnlyInItsPlace(t *testing.T) {
	key := Key{7}
	sealed, list := sealAll(bytes.Repeat([]byte("file"), Size/2), key)
	for _, c := range []struct {
		name  string
		key   Key
		index int
		last  bool
		good  bool
	}{
		{"its place", key, 0, false, true},
		{"another place", key, 1, false, false},
		{"cut off behind it", key, 0, true, false},
		{"another key", Key{8}, 0, false, false},
	} {
		if _, err := NewBox(c.key).Open(nil, sealed[0], c.index, c.last); (err == nil) != c.good {
			t.Errorf("%s: %v", c.name, err)
		}
	}
	if err := list.CheckChunk(1, sealed[0]); !errors.Is(err, ErrAltered) {
		t.Errorf("the first chunk passes as the second: %v", err)
	}
	if err := list.CheckChunk(2, sealed[0]); !errors.Is(err, ErrAltered) {
		t.Errorf("a chunk behind the end passes: %v", err)
	}
}

func TestAListIsThatOfItsFile(t *testing.T) {
	_, list := sealAll(make([]byte, 3*Size), Key{7})
	id := list.ID(3 * Size)
	if err := list.Check(id, 3*Size); err != nil {
		t.Error(err)
	}
	if err := list.Check(id, 3*Size+1); !errors.Is(err, ErrAltered) {
		t.Errorf("a list passes for a longer file: %v", err)
	}
	if err := list.Check(id, 3*Size-1); !errors.Is(err, ErrAltered) {
		t.Errorf("a list passes for a file with as many chunks, but another size: %v", err)
	}
	list[40] ^= 1
	if err := list.Check(id, 3*Size); !errors.Is(err, ErrAltered) {
		t.Errorf("an altered list passes: %v", err)
	}
}

// FuzzOpen finds no bytes that open, except those that were sealed.
func FuzzOpen(f *testing.F) {
	key := Key{9}
	good := NewBox(key).Seal(nil, []byte("demes"), 3, true)
	f.Add(good, 3, true)
	f.Add(good[:16], 3, true)
	f.Add([]byte{}, 0, false)
	f.Fuzz(func(t *testing.T, sealed []byte, index int, last bool) {
		plain, err := NewBox(key).Open(nil, sealed, index, last)
		if isGood := bytes.Equal(sealed, good) && index == 3 && last; isGood != (err == nil) {
			t.Errorf("%x at %d opens to %q: %v", sealed, index, plain, err)
		}
		list := List(sealed)
		_ = list.CheckChunk(index, sealed)
		_ = list.Check(list.ID(int64(index)), int64(index))
	})
}

func TestAPartProvesItsFile(t *testing.T) {
	first, last := make([]byte, SealedSize), make([]byte, SealedLen(1, Size+1))
	var list List
	list.Add(first)
	list.Add(last)
	if id, err := (Part{list, Size + 1, 1, last}).Verify(); err != nil || id != list.ID(Size+1) {
		t.Errorf("a good part has the id %v: %v", id, err)
	}
	for name, bad := range map[string]Part{
		"empty": {}, "misplaced": {list, Size + 1, 0, last}, "beyond the end": {list, Size + 1, 2, last},
		"of another size": {list, Size + 2, 1, last}, "with a long list": {list, Size, 0, first},
	} {
		if _, err := bad.Verify(); !errors.Is(err, ErrAltered) {
			t.Errorf("a part that is %s got %v", name, err)
		}
	}
}
