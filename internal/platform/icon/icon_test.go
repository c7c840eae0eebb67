package icon

import (
	"bytes"
	"encoding/binary"
	"image/png"
	"os"
	"testing"
)

func TestIconIsThatOfThePage(t *testing.T) {
	if source, err := os.ReadFile("../../../web/public/icon.svg"); err != nil || !bytes.Equal(source, SVG) {
		t.Errorf("the pictures are not of web/public/icon.svg (%v); run: go generate ./internal/platform/icon", err)
	}
	for _, size := range Sizes {
		if got := width(t, PNG(size)); got != size {
			t.Errorf("the picture of %d pixels has %d", size, got)
		}
	}
}

func TestIconsOfTheInstalledPage(t *testing.T) {
	for name, want := range map[string]struct {
		size  int
		fills bool
	}{"icon-192": {192, false}, "icon-512": {512, false}, "icon-maskable": {512, true}, "apple-touch-icon": {180, true}} {
		file, _ := os.ReadFile("../../../web/public/" + name + ".png")
		picture, err := png.Decode(bytes.NewReader(file))
		if err != nil {
			t.Fatalf("%s: %v; run: go generate ./internal/platform/icon", name, err)
		}
		if _, _, _, alpha := picture.At(0, 0).RGBA(); picture.Bounds().Dx() != want.size || (alpha == 0xffff) != want.fills {
			t.Errorf("%s has %d pixels and a corner of opacity %d, want %+v", name, picture.Bounds().Dx(), alpha, want)
		}
	}
}

func TestEntriesOfTheICOPointAtTheirPictures(t *testing.T) {
	file := ICO()
	for i := range int(file[4]) {
		entry := file[6+16*i:]
		length, offset := binary.LittleEndian.Uint32(entry[8:]), binary.LittleEndian.Uint32(entry[12:])
		picture := file[offset:][:length]
		if size := width(t, picture); byte(size) != entry[0] || !bytes.Equal(picture, PNG(size)) {
			t.Errorf("the entry for %d pixels has a picture of %d, with %d bytes", entry[0], size, length)
		}
	}
}

func width(t *testing.T, picture []byte) int {
	t.Helper()
	head, err := png.DecodeConfig(bytes.NewReader(picture))
	if err != nil {
		t.Fatal(err)
	}
	return head.Width
}
