package colorspace

import (
	"image"
	"os"
	"testing"
)

// profiles are those of web/e2e/fixtures/photoSamples.mjs, with their channels.
var profiles = map[string]int{"p3": 3, "tables": 3, "cmyk": 4, "grey": 1}

func sample(t testing.TB, name string) []byte {
	file, err := os.ReadFile("testdata/" + name + ".icc")
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func convert(s *Space, pixel [4]byte) [4]byte {
	s.Convert(&image.RGBA{Pix: pixel[:]})
	return pixel
}

func TestColoursAreThoseThatChromiumDraws(t *testing.T) {
	stored := [4]byte{104, 197, 80, 255}
	for name, c := range map[string]struct {
		space *Space
		want  [3]int
	}{
		"Display P3":         {FromICC(sample(t, "p3"), 3), [3]int{59, 200, 57}},
		"its code points":    {FromCICP([]byte{12, 13, 0, 1}), [3]int{59, 200, 57}},
		"lookup tables":      {FromICC(sample(t, "tables"), 3), [3]int{90, 211, 82}},
		"a profile for grey": {FromICC(sample(t, "grey"), 3), [3]int{104, 197, 80}},
		"a cut profile":      {FromICC(sample(t, "p3")[:250], 3), [3]int{104, 197, 80}},
	} {
		got := convert(c.space, stored)
		for i, want := range c.want {
			if off := int(got[i]) - want; max(off, -off) > 2 {
				t.Errorf("%s: got %v, want %v", name, got, c.want)
			}
		}
	}
}

func FuzzICC(f *testing.F) {
	for name, channels := range profiles {
		f.Add(sample(f, name), byte(channels))
	}
	f.Fuzz(func(_ *testing.T, data []byte, channels byte) {
		convert(FromICC(data, int(channels%5)), [4]byte{0, 99, 200, 200})
	})
}
