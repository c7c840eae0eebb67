package picture

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"image"
	"image/color"
	"image/draw"
	"image/jpeg"
	"image/png"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

const markerExif, markerScan = 0xe1, 0xda

// photo returns a white JPEG whose stored top left quarter is black, with an orientation and a comment.
func photo(t testing.TB, width, height int, orientation byte) []byte {
	pixels := image.NewGray(image.Rect(0, 0, width, height))
	for y := range height {
		row := pixels.Pix[y*width:][:width]
		copy(row, bytes.Repeat([]byte{0xff}, width))
		if y < height/2 {
			clear(row[:width/2])
		}
	}
	var out bytes.Buffer
	if err := jpeg.Encode(&out, pixels, nil); err != nil {
		t.Fatal(err)
	}
	exif := slices.Concat([]byte("Exif\x00\x00MM\x00*\x00\x00\x00\x08\x00\x01\x01\x12\x00\x03\x00\x00\x00\x01\x00"), []byte{orientation}, []byte("\x00\x00\x00\x00\x00\x00at home"))
	return slices.Concat(out.Bytes()[:2], []byte{0xff, markerExif, 0, byte(len(exif) + 2)}, exif, out.Bytes()[2:])
}

func made(t *testing.T, from []byte) image.Image {
	t.Helper()
	small, err := Make(from)
	if err != nil || len(small) > demes.MaxPicture || bytes.Contains(small, []byte("at home")) || bytes.Contains(small, []byte("Exif")) {
		t.Fatalf("got %d bytes, want a small picture without metadata: %v", len(small), err)
	}
	pixels, err := jpeg.Decode(bytes.NewReader(small))
	if err != nil {
		t.Fatal(err)
	}
	return pixels
}

func isDark(c color.Color) bool { return color.GrayModel.Convert(c).(color.Gray).Y < 128 }

func TestAPhotoIsTurnedAsItsExifSays(t *testing.T) {
	corners := []image.Point{{8, 8}, {24, 8}, {24, 24}, {8, 24}} // clockwise from the top left
	for orientation, want := range []int{0, 0, 1, 2, 3, 0, 1, 2, 3, 0} {
		pixels := made(t, photo(t, 48, 32, byte(orientation)))
		if got := slices.IndexFunc(corners, func(p image.Point) bool { return isDark(pixels.At(p.X, p.Y)) }); got != want {
			t.Errorf("orientation %d: corner %d is dark, want %d", orientation, got, want)
		}
	}
}

func TestAPhotoOfTwelveMegapixelsIsShrunk(t *testing.T) {
	longtest.Only(t)
	pixels := made(t, photo(t, 4000, 3000, 6))
	if pixels.Bounds() != image.Rect(0, 0, 256, 256) || !isDark(pixels.At(200, 50)) || isDark(pixels.At(50, 50)) {
		t.Errorf("got %v, want 256 pixels with the dark quarter at the top right", pixels.Bounds())
	}
}

func encoded(t *testing.T, pixels draw.Image) []byte {
	var out bytes.Buffer
	if err := png.Encode(&out, pixels); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestNoiseFitsAndTransparencyIsWhite(t *testing.T) {
	noise := image.NewGray(image.Rect(0, 0, 256, 256))
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise.Pix)
	made(t, encoded(t, noise))
	if isDark(made(t, encoded(t, image.NewNRGBA(image.Rect(0, 0, 1, 9)))).At(0, 0)) {
		t.Error("what was transparent is dark")
	}
}

func TestWhatIsNoPhotoIsRefused(t *testing.T) {
	huge := encoded(t, image.NewGray(image.Rect(0, 0, 1, 1)))
	binary.BigEndian.PutUint64(huge[16:], 60_000<<32|60_000)
	binary.BigEndian.PutUint32(huge[29:], crc32.ChecksumIEEE(huge[12:29]))
	whole := photo(t, 48, 32, 1)
	for name, c := range map[string]struct {
		file []byte
		want error
	}{"empty": {nil, unreadable(nil)}, "text": {[]byte("<svg/>"), unreadable(nil)}, "cut off": {whole[:len(whole)-20], unreadable(nil)}, "huge": {huge, TooLarge()},
		"too many bytes": {slices.Concat(whole, make([]byte, demes.MaxPhoto)), TooLarge()}} {
		_, err := Make(c.file)
		got, _ := errors.AsType[*demes.Error](err)
		if want, _ := errors.AsType[*demes.Error](c.want); got == nil || got.Title != want.Title {
			t.Errorf("%s: got %v, want %v", name, err, want)
		}
	}
}

func FuzzOrientation(f *testing.F) {
	_, exif, _ := bytes.Cut(photo(f, 8, 8, 6), []byte("Exif\x00\x00"))
	f.Add(exif)
	f.Fuzz(func(_ *testing.T, file []byte) { upright(image.NewRGBA(image.Rect(0, 0, 2, 2)), orientationIn(file)) })
}
