package thumbnail

import (
	"bytes"
	"image"
	"image/jpeg"
	"image/png"
	"runtime"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// paddedPNG returns a transparent PNG that is too large for a letter, and its descriptor.
func paddedPNG(t *testing.T, width, height int) (*wire.File, *bytes.Reader) {
	t.Helper()
	var out bytes.Buffer
	encoder := png.Encoder{CompressionLevel: png.BestSpeed}
	if err := encoder.Encode(&out, image.NewNRGBA(image.Rect(0, 0, width, height))); err != nil {
		t.Fatal(err)
	}
	out.Write(make([]byte, demes.MaxMailedFile))
	return &wire.File{Type: "image/png", Size: uint64(out.Len())}, bytes.NewReader(out.Bytes())
}

func TestOnlyWhatAPhotoLacksIsMade(t *testing.T) {
	for _, c := range []struct{ hasPreview, mayMail bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		file, content := paddedPNG(t, 60, 40)
		if c.hasPreview {
			file.Preview = []byte("from the page")
		}
		previews, reduced := Make(file, content, c.mayMail)
		if (previews == nil) != c.hasPreview {
			t.Errorf("%+v: got %d previews", c, len(previews))
		}
		if (reduced != nil) != c.mayMail {
			t.Errorf("%+v: the reduced copy has %d bytes", c, len(reduced))
		}
		if !c.hasPreview && (file.GetWidth() != 60 || file.GetHeight() != 40) {
			t.Errorf("%+v: the photo has %d by %d pixels, want 60 by 40", c, file.GetWidth(), file.GetHeight())
		}
	}
}

func TestALargePictureIsDecodedOnceAndLeavesNoGarbage(t *testing.T) {
	longtest.Only(t)
	const width, height = 6000, 4000
	const decoded = 4 * width * height
	file, content := paddedPNG(t, width, height)
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	previews, reduced := Make(file, content, true)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated >= 2*decoded {
		t.Errorf("allocated %d MiB for a picture of %d MiB", allocated>>20, decoded>>20)
	}
	if after.NextGC >= decoded {
		t.Errorf("the heap may grow to %d MiB before the next collection", after.NextGC>>20)
	}
	if size, err := jpeg.DecodeConfig(bytes.NewReader(reduced)); size.Width != 1697 {
		t.Errorf("the reduced copy is %d pixels wide, want 1697: %v", size.Width, err)
	}
	if len(previews) == 0 {
		t.Error("the picture has no preview")
	}
}
