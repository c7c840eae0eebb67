package ops

import (
	"errors"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAnUploadBelongsToOneMessage(t *testing.T) {
	u := &uploads{}
	id := func(n int) demes.Hash { return demes.Hash{byte(n)} }
	for n := range maxUploads {
		hash := id(n)
		if dropped := u.add(storedFile{File: &wire.File{Id: hash[:]}}); dropped.File != nil {
			t.Fatalf("upload %d replaced another", n)
		}
	}
	unknown := &demes.Error{Code: demes.CodeUnknownFile}
	if _, err := u.claim([]demes.Hash{id(5), id(5)}); !errors.Is(err, unknown) {
		t.Errorf("a message has a file twice: %v", err)
	}
	if files, err := u.claim([]demes.Hash{id(7), id(5)}); err != nil || len(files) != 2 || files[0].GetId()[0] != 7 {
		t.Errorf("took %v, %v", files, err)
	}
	if _, err := u.claim([]demes.Hash{id(5)}); !errors.Is(err, unknown) {
		t.Errorf("two messages have the same file: %v", err)
	}
	for range 2 {
		u.add(storedFile{File: &wire.File{}})
	}
	if dropped := u.add(storedFile{File: &wire.File{}}); dropped.GetId()[0] != 0 {
		t.Errorf("a further upload replaced %v, not the oldest", dropped.GetId())
	}
}
