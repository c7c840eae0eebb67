package blob

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"testing"
	"testing/iotest"

	"github.com/demes-chat/demes/internal/files/chunks"
)

func TestADraftIsResumedOnlyWithItsOwnBytes(t *testing.T) {
	const durable = checkpointChunks * chunks.Size
	content := make([]byte, durable+3*chunks.Size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	dir, draft := t.TempDir(), Draft{Key: chunks.Key{1}}
	resume := func(plain io.Reader) (*File, error) {
		s, err := Open(dir) // as after a restart
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		id, _, err := s.Resume(plain, draft, chunks.MaxFile, func(d Draft) error { draft = d; return nil })
		if err != nil {
			return nil, err
		}
		return s.Open(id)
	}

	_, err := resume(io.MultiReader(bytes.NewReader(content[:durable+2*chunks.Size]), iotest.ErrReader(io.ErrClosedPipe)))
	if !errors.Is(err, io.ErrClosedPipe) || draft.Size() != durable {
		t.Fatalf("an interruption gives %v and a draft of %d bytes, want %d", err, draft.Size(), durable)
	}
	for name, other := range map[string][]byte{"other bytes": content[1:], "fewer bytes": content[:100], "only the draft's bytes": content[:durable]} {
		if _, err := resume(bytes.NewReader(other)); !errors.Is(err, ErrStaleDraft) {
			t.Errorf("resuming with %s gives %v", name, err)
		}
	}
	f, err := resume(bytes.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	got, err := io.ReadAll(io.NewSectionReader(f.Plain(draft.Key), 0, f.Size))
	if err != nil || !bytes.Equal(got, content) {
		t.Errorf("the resumed file differs, and has %d bytes: %v", len(got), err)
	}
	if _, err := resume(bytes.NewReader(content)); !errors.Is(err, ErrStaleDraft) {
		t.Errorf("resuming without the draft's file gives %v", err)
	}
}
