package picture

import (
	"bytes"
	"crypto/rand"
	"image"
	"image/jpeg"
	"runtime"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestAReducedCopyIsUprightFitsAndHasNoMetadata(t *testing.T) {
	noise := image.NewGray(image.Rect(0, 0, 800, 800))
	_, _ = rand.Read(noise.Pix)
	if out, err := Reduce(encoded(t, noise), 50_000); err != nil || len(out) > 50_000 {
		t.Errorf("noise is reduced to %d bytes: %v", len(out), err)
	}
	out, err := Reduce(photo(t, 2000, 1000, 6), 200_000)
	if err != nil {
		t.Fatal(err)
	}
	if size, _ := jpeg.DecodeConfig(bytes.NewReader(out)); size.Width != 980 || size.Height != 1959 {
		t.Errorf("the copy has %d by %d pixels, want 980 by 1959", size.Width, size.Height)
	}
	if bytes.Contains(out, []byte("Exif")) {
		t.Error("the copy has Exif data")
	}
}

func TestALongScreenshotKeepsItsArea(t *testing.T) {
	for size, want := range map[image.Point]image.Point{
		{1080, 14400}: {379, 5059}, {12000, 2000}: {3394, 566}, {4032, 3024}: {1600, 1200}, {200, 3000}: {200, 3000}, {1, 70000}: {1, 16384},
	} {
		if _, got := wholeWithin(reducedArea, maxReducedSide)(size); got != want {
			t.Errorf("%v becomes %v, want %v", size, got, want)
		}
	}
}

// plainJPEG returns a grey JPEG with three components. Each of its codes is one zero bit.
func plainJPEG(width, height int, frame, sampling byte) []byte {
	segment := func(marker byte, body ...byte) []byte {
		return append([]byte{0xff, marker, 0, byte(len(body) + 2)}, body...)
	}
	return slices.Concat([]byte{0xff, 0xd8}, segment(0xdb, make([]byte, 65)...), segment(0xc4, []byte{1: 1, 18: 0x10, 19: 1, 35: 0}...),
		segment(frame, 8, byte(height>>8), byte(height), byte(width>>8), byte(width), 3, 1, sampling, 0, 2, 0x11, 0, 3, 0x11, 0),
		segment(markerScan, 3, 1, 0, 2, 0, 3, 0, 0, 0, 0), make([]byte, width*height/64))
}

func TestTheLargestJPEGsAreReducedWithinTheBudget(t *testing.T) {
	longtest.Only(t)
	for name, file := range map[string][]byte{
		"108 megapixels":              plainJPEG(12000, 9000, 0xc0, 0x22),
		"24 megapixels, progressive":  plainJPEG(6000, 4000, 0xc2, 0x11),
		"256 megapixels, progressive": plainJPEG(16000, 16000, 0xc2, 0x11),
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		out, err := Reduce(file, 200<<10)
		runtime.ReadMemStats(&after)
		if size, _ := jpeg.DecodeConfig(bytes.NewReader(out)); size.Width*size.Height < reducedArea*9/10 {
			t.Errorf("%s: the copy has %d by %d pixels: %v", name, size.Width, size.Height, err)
		}
		if used := after.TotalAlloc - before.TotalAlloc; used > maxDecodedJPEG+5*reducedArea {
			t.Errorf("%s: allocated %d MiB", name, used>>20)
		}
	}
}
