package node_test

import (
	"bytes"
	"context"
	"errors"
	"image"
	"image/png"
	"io"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

// TestThePlaceIsRemovedByDefault from a picture of several chunks, and its original is not kept.
func TestThePlaceIsRemovedByDefault(t *testing.T) {
	w := newWorld(t)
	w.files = true
	id, all := w.group("Ann", "Bo")
	ann, ctx := all[0], context.Background()
	noise := image.NewGray(image.Rect(0, 0, 800, 800))
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise.Pix)
	var plain bytes.Buffer
	if err := png.Encode(&plain, noise); err != nil {
		t.Fatal(err)
	}
	photo := plain.String()[:33] + "\x00\x00\x00\x06tEXtBerlin...." + plain.String()[33:]
	preview := photo[:51] + photo[len(photo)-12:] // without pixels
	send := func(content string, remove bool) (demes.MessageView, error) {
		file := demes.NewFile{Name: "lake", Type: "image/png", Preview: []byte(preview), Original: !remove}
		return ann.SendFile(ctx, id, file, -1, strings.NewReader(content), "")
	}
	cases := []struct {
		content, stored string
		remove          bool
		place           demes.Place
	}{{photo, photo, false, ""}, {photo, plain.String(), true, demes.PlaceRemoved}, {plain.String(), plain.String(), true, demes.PlaceNone}}
	for _, c := range cases {
		sent, err := send(c.content, c.remove)
		if err != nil {
			t.Fatal(err)
		}
		if got := sent.Files[0].Preview; len(got) == 0 || bytes.Contains(got, []byte("Berlin")) == c.remove {
			t.Errorf("removal: %t, and the preview is %q", c.remove, got)
		}
		file, _ := demes.ParseHash(sent.Files[0].ID)
		_, reader, err := ann.OpenFile(ctx, id, file)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(reader)
		if err = errors.Join(err, reader.Close()); err != nil || string(got) != c.stored || sent.Files[0].Place != c.place {
			t.Errorf("want %q and %d bytes, got %q and %d: %v", c.place, len(c.stored), sent.Files[0].Place, len(got), err)
		}
	}
	if _, err := send(photo[:1000], true); !errors.Is(err, &demes.Error{Code: demes.CodePlaceUnsure}) {
		t.Errorf("a damaged picture was sent: %v", err)
	}
	if kept, err := os.ReadDir(ann.folder); err != nil || len(kept) != len(cases) {
		t.Errorf("%d files are on the disk for %d messages: %v", len(kept), len(cases), err)
	}
}
