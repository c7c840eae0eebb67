package picture

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"image"
	"image/jpeg"
	"os"
	"testing"
)

// pngHead returns the header of a square PNG with colours and transparency.
func pngHead(t *testing.T, side uint64, depth, interlaced byte) []byte {
	file := encoded(t, image.NewNRGBA(image.Rect(0, 0, 1, 1)))
	binary.BigEndian.PutUint64(file[16:], side<<32|side)
	file[24], file[28] = depth, interlaced
	binary.BigEndian.PutUint32(file[29:], crc32.ChecksumIEEE(file[12:29]))
	return file[:33]
}

// jpegHead returns a square JPEG up to the beginning of its scan.
func jpegHead(t *testing.T, side uint32, marker, sampling byte) []byte {
	var out bytes.Buffer
	if err := jpeg.Encode(&out, image.NewRGBA(image.Rect(0, 0, 1, 1)), nil); err != nil {
		t.Fatal(err)
	}
	file := out.Bytes()
	frame := file[bytes.Index(file, []byte{0xff, 0xc0}):]
	binary.BigEndian.PutUint32(frame[5:], side<<16|side)
	frame[1], frame[11] = marker, sampling
	return file[:bytes.Index(file, []byte{0xff, markerScan})+4]
}

func TestTheLimitCountsDecodedBytes(t *testing.T) {
	lossless := chunk("VP8L", binary.LittleEndian.AppendUint32([]byte{0x2f}, 7000<<14|7000))
	for name, c := range map[string]struct {
		head    []byte
		refused bool
	}{
		"PNG of 25 megapixels":                 {pngHead(t, 5000, 8, 0), false},
		"the same with 16 bits":                {pngHead(t, 5000, 16, 0), true},
		"the same interlaced":                  {pngHead(t, 5000, 8, 1), true},
		"JPEG of 64 megapixels":                {jpegHead(t, 8000, 0xc0, 0x22), false},
		"the same with all colours":            {jpegHead(t, 8000, 0xc0, 0x11), false},
		"the same progressive":                 {jpegHead(t, 8000, 0xc2, 0x22), false},
		"progressive JPEG of 16 megapixels":    {jpegHead(t, 4000, 0xc2, 0x22), false},
		"large WebP that claims to be a pixel": {webpOf(chunk("VP8X", make([]byte, 10)), lossless), true},
	} {
		if _, err := Make(c.head); (err == error(errTooHeavy)) != c.refused {
			t.Errorf("%s: got %v; refused for its memory should be %t", name, err, c.refused)
		}
	}
}

func TestAJPEGIsScaledDownToItsBudget(t *testing.T) {
	file := photo(t, 400, 400, 1)
	pixels, size, err := Budget{Bytes: 60_000}.render(file, middleSquare(400))
	if err != nil || pixels.Rect.Dx() != 100 || size.X != 400 {
		t.Errorf("want a quarter of 400 pixels, got another part of %v: %v", size, err)
	}
	if _, _, err := (Budget{Bytes: 14_999}).render(file, middleSquare(400)); err != error(errTooHeavy) {
		t.Errorf("without room for an eighth: got %v, want %v", err, errTooHeavy)
	}
}

// The samples are teal. Animations turn red in their second frame.
func sample(t testing.TB, name string) []byte {
	file, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func TestAnAnimationGivesItsFirstFrame(t *testing.T) {
	for _, name := range []string{"moving.apng", "moving.webp", "lossless.webp", "transparent.webp"} {
		if r, g, _, _ := made(t, sample(t, name)).At(8, 8).RGBA(); g < r+0x2000 {
			t.Errorf("%s is not teal: red is %#x, green %#x", name, r, g)
		}
	}
}

func TestHEICAndAVIFAreNotCalledDamaged(t *testing.T) {
	for _, name := range []string{"placed.heic", "placed.avif"} {
		if _, err := Make(sample(t, name)); err != error(errOnlyInPage) {
			t.Errorf("%s: got %v, want the way to convert it", name, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(sample(f, "transparent.webp"))
	f.Add(sample(f, "moving.apng"))
	f.Add(photo(f, 8, 8, 1))
	f.Fuzz(func(_ *testing.T, file []byte) { _, _ = Decode(file) })
}

func TestDecodingEndsWhenItsBudgetExpires(t *testing.T) {
	late, calls := errors.New("too late"), 0
	budget := Budget{Bytes: MaxDecoded, Expired: func() error {
		calls++
		if calls > 12 {
			return late
		}
		return nil
	}}
	for _, file := range [][]byte{photo(t, 800, 800, 1), encoded(t, image.NewGray(image.Rect(0, 0, 800, 800)))} {
		calls = 0
		if _, _, err := budget.MakePreviews(file, 8<<10); !errors.Is(err, late) || calls > 14 {
			t.Errorf("after %d calls: %v, want %v", calls, err, late)
		}
	}
}
