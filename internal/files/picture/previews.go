package picture

import (
	"bytes"
	"image"
	"image/jpeg"
	"slices"

	"golang.org/x/image/draw"
)

// The longer side of a preview, in pixels.
const (
	maxPreviewSide = 1024 // only a very plain photo fits into a message at this size
	minPreviewSide = 32
)

var largestPreview = wholeWithin(maxPreviewSide*maxPreviewSide, maxPreviewSide)

// previewQualities are tried at each size. Below the last one, fewer pixels look better.
var previewQualities = [...]int{56, 51, 46, 41, 36}

// bestQuality is for a photo that fits without losing pixels.
const bestQuality = 85

// Previews are JPEGs of one photo, the smallest first. The next one has about a tenth more bytes,
// so that a message can choose once it knows its room.
type Previews [][]byte

// MakePreviews returns the previews of a photo that have at most maxBytes, and the size of the upright photo in
// pixels.
func MakePreviews(photo []byte, maxBytes int) (Previews, image.Point, error) {
	return ownPhotos.MakePreviews(photo, maxBytes)
}

// MakePreviews returns the previews of an untrusted photo that have at most maxBytes, and its upright size in
// pixels. It decodes the photo within the budget.
func (b Budget) MakePreviews(photo []byte, maxBytes int) (Previews, image.Point, error) {
	source, size, err := b.render(photo, largestPreview)
	if err != nil {
		return nil, image.Point{}, err
	}
	flatten(source)
	return previewsOf(source, size, maxBytes), size, nil
}

// previewsOf encodes the previews of a photo whose upright size is size. source is opaque, and fits largestPreview.
func previewsOf(source *image.RGBA, size image.Point, maxBytes int) Previews {
	var all Previews
	add := func(pixels *image.RGBA, quality int) int {
		var out bytes.Buffer
		_ = jpeg.Encode(&out, pixels, &jpeg.Options{Quality: quality}) // memory does not fail
		if out.Len() <= maxBytes {
			all, maxBytes = append(all, bytes.Clone(out.Bytes())), out.Len()-1
		}
		return out.Len()
	}
	if source.Rect.Size() == size {
		add(source, bestQuality)
	}
	for pixels := source; ; {
		for _, quality := range previewQualities {
			if add(pixels, quality) > maxBytes*3/2 { // no quality makes it fit
				break
			}
		}
		side := longerSide(pixels) * 5 / 6
		if side < minPreviewSide {
			slices.Reverse(all)
			return all
		}
		if longerSide(source) > 2*side { // scaling takes time, and each step blurs a little
			source = pixels
		}
		pixels = image.NewRGBA(within(image.Rectangle{Max: size}, side))
		draw.CatmullRom.Scale(pixels, pixels.Rect, source, source.Rect, draw.Src, nil)
	}
}

func longerSide(of *image.RGBA) int { return max(of.Rect.Dx(), of.Rect.Dy()) }

// Share chooses a preview for each photo of a message, so that all fit into the room. They get
// about the same number of bytes, and what one cannot use goes to the others. nil: none fits.
func Share(photos []Previews, room int) [][]byte {
	chosen, rest := make([][]byte, len(photos)), slices.Clone(photos)
	for {
		next := -1
		for i, larger := range rest {
			fits := len(larger) > 0 && len(larger[0])-len(chosen[i]) <= room
			if fits && (next < 0 || len(larger[0]) < len(rest[next][0])) {
				next = i
			}
		}
		if next < 0 {
			return chosen
		}
		room -= len(rest[next][0]) - len(chosen[next])
		chosen[next], rest[next] = rest[next][0], rest[next][1:]
	}
}
