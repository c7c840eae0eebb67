package picture

import (
	"bytes"
	"image"
	"image/jpeg"
)

// The size of a reduced copy at most, in pixels. Limiting the area keeps long screenshots and panoramas legible.
const (
	reducedArea    = 1600 * 1200 // enough for a phone's full screen
	maxReducedSide = 16384       // not every browser draws more
)

// reducedQualities are tried at each size. Below the last one, fewer pixels look better.
var reducedQualities = [...]int{80, 68, 56, 45}

// Reduce returns an upright JPEG of a photo with at most maxBytes, and at most two megapixels. It
// is encoded anew, so it has no metadata.
func Reduce(photo []byte, maxBytes int) ([]byte, error) {
	source, _, err := ownPhotos.render(photo, wholeWithin(reducedArea, maxReducedSide))
	if err != nil {
		return nil, err
	}
	flatten(source)
	return reduce(source, maxBytes)
}

// Copies are what Reduce and MakePreviews return for one photo.
type Copies struct {
	Reduced  []byte
	Previews Previews
	Size     image.Point // of the upright photo
}

// MakeCopies returns a photo's reduced copy and its previews, each within its limit in bytes. It decodes the photo once.
func MakeCopies(photo []byte, maxReduced, maxPreview int) (Copies, error) {
	source, size, err := ownPhotos.render(photo, wholeWithin(reducedArea, maxReducedSide))
	if err != nil {
		return Copies{}, err
	}
	flatten(source)
	reduced, err := reduce(source, maxReduced)
	if err != nil {
		return Copies{}, err
	}
	part, previewSize := largestPreview(source.Rect.Size())
	return Copies{reduced, previewsOf(scale(source, part, previewSize), size, maxPreview), size}, nil
}

// reduce encodes an opaque picture as a JPEG of at most maxBytes, with as many of its pixels as fit.
func reduce(source *image.RGBA, maxBytes int) ([]byte, error) {
	for pixels := source; ; {
		for _, quality := range reducedQualities {
			var out bytes.Buffer
			if err := jpeg.Encode(&out, pixels, &jpeg.Options{Quality: quality}); err != nil || out.Len() <= maxBytes {
				return out.Bytes(), err
			}
			if out.Len() > maxBytes*5/2 { // no quality makes it fit
				break
			}
		}
		if longerSide(pixels) <= minPreviewSide {
			return nil, TooLarge()
		}
		pixels = scale(source, source.Rect, within(source.Rect, longerSide(pixels)*5/6).Max)
	}
}
