package scaledjpeg

import (
	"bytes"
	"image"
	"image/jpeg"
	"os"
	"slices"
	"testing"

	"golang.org/x/image/draw"
)

// samples are grainy waves of 67 by 51 pixels, written by libjpeg-turbo's cjpeg. Each has a twin with the same
// coefficients, from `jpegtran -progressive -restart 2`.
var samples = []string{"420", "422", "444", "grey"}

func sample(t testing.TB, name string) []byte {
	file, err := os.ReadFile("testdata/" + name + ".jpg")
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func never() error { return nil }

func decode(data []byte, eighths int) (*image.RGBA, error) {
	f, err := Parse(data)
	if err != nil {
		return nil, err
	}
	padded, err := f.Decode(eighths, never)
	if err != nil {
		return nil, err
	}
	pixels := image.NewRGBA(padded.Rect)
	draw.Draw(pixels, pixels.Rect, padded, image.Point{}, draw.Src)
	return pixels, nil
}

func TestEveryScaleMatchesTheStandardDecoder(t *testing.T) {
	for _, name := range samples {
		whole, err := jpeg.Decode(bytes.NewReader(sample(t, name)))
		if err != nil {
			t.Fatal(err)
		}
		for eighths := 1; eighths <= 8; eighths++ {
			got, err := decode(sample(t, name), eighths)
			if err != nil {
				t.Fatal(name, err)
			}
			want := image.NewRGBA(image.Rect(0, 0, 8*eighths, 6*eighths))
			draw.CatmullRom.Scale(want, want.Rect, whole, image.Rect(0, 0, 64, 48), draw.Src, nil)
			tolerance := 8 // half of the grain, which the two filters treat differently
			switch eighths {
			case 1:
				tolerance = 12 // subsampled chroma has no slope within a block
			case 8:
				tolerance = 4 // rounding, and the interpolation of chroma
			}
			for i, value := range want.Pix {
				if off := int(got.Pix[i/want.Stride*got.Stride+i%want.Stride]) - int(value); max(off, -off) > tolerance {
					t.Fatalf("%s at %d/8: byte %d is off by %d", name, eighths, i, off)
				}
			}
			twin, err := decode(sample(t, name+".progressive"), eighths)
			if err != nil || !bytes.Equal(twin.Pix, got.Pix) {
				t.Errorf("%s at %d/8 differs from its progressive twin: %v", name, eighths, err)
			}
		}
	}
}

func TestADamagedFileIsDecodedIfItCoversThePicture(t *testing.T) {
	baseline, progressive := sample(t, "420"), sample(t, "420.progressive")
	lastScan := bytes.LastIndex(progressive, []byte{0xff, sos})
	for name, c := range map[string]struct {
		file []byte
		want error
	}{
		"no end marker":  {baseline[:len(baseline)-2], nil},
		"no last scan":   {progressive[:lastScan], nil},
		"no lower half":  {baseline[:len(baseline)*2/3], errTruncated},
		"too many scans": {slices.Concat(progressive[:lastScan], bytes.Repeat(progressive[lastScan:len(progressive)-2], maxScans)), errScan},
	} {
		if _, err := decode(c.file, 2); err != c.want {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func FuzzScaledJPEG(f *testing.F) {
	for i, name := range samples {
		f.Add(sample(f, name), byte(i))
		f.Add(sample(f, name+".progressive"), byte(2*i))
	}
	f.Fuzz(func(t *testing.T, data []byte, scale byte) {
		eighths := 1 + int(scale%8)
		file, err := Parse(data)
		if err != nil || file.Memory(eighths) > 1<<18 {
			return
		}
		if pixels, err := file.Decode(eighths, never); err == nil && pixels.Rect.Empty() {
			t.Error("the picture is empty")
		}
	})
}
