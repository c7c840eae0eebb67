// Package picture makes a photo's previews, its reduced copy, and the square picture of a chat or a person: upright,
// in sRGB, small, and encoded anew, so that nothing but its pixels is left. Where viewers differ, it follows Chromium.
package picture

import (
	"bytes"
	"image/jpeg"

	"github.com/demes-chat/demes"
)

// Make returns the middle square of a photo as a JPEG of at most demes.PictureSide pixels and
// demes.MaxPicture bytes. Errors are for the user.
func Make(photo []byte) ([]byte, error) {
	small, _, err := ownPhotos.render(photo, middleSquare(demes.PictureSide))
	if err != nil {
		return nil, err
	}
	flatten(small)
	for { // noise needs more than the lowest quality saves
		for quality := 85; quality >= 35; quality -= 10 {
			var out bytes.Buffer
			if err := jpeg.Encode(&out, small, &jpeg.Options{Quality: quality}); err != nil || out.Len() <= demes.MaxPicture {
				return out.Bytes(), err
			}
		}
		small = scale(small, small.Rect, small.Rect.Max.Mul(3).Div(4))
	}
}
