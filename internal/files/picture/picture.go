// Package picture makes the picture of a chat or a person from a photo: upright, square, small, and
// encoded anew, so that nothing but its pixels is left.
package picture

import (
	"bytes"
	"image"
	"image/color"
	"image/draw"
	"image/jpeg"

	"github.com/demes-chat/demes"
)

// Make returns the middle square of a photo as a JPEG of at most demes.PictureSide pixels and
// demes.MaxPicture bytes. Errors are for the user.
func Make(photo []byte) ([]byte, error) {
	whole, err := Decode(photo)
	if err != nil {
		return nil, err
	}
	small := upright(shrink(whole, demes.PictureSide), orientation(photo))
	for { // noise needs more than the lowest quality saves
		for quality := 85; quality >= 35; quality -= 10 {
			var out bytes.Buffer
			if err := jpeg.Encode(&out, small, &jpeg.Options{Quality: quality}); err != nil || out.Len() <= demes.MaxPicture {
				return out.Bytes(), err
			}
		}
		small = shrink(small, small.Rect.Dx()*3/4)
	}
}

// shrink returns the middle square of an image with at most so many pixels on a side. Each is the
// average of those that it covers. What is transparent becomes white.
func shrink(from image.Image, most int) *image.RGBA {
	all := from.Bounds()
	side := min(all.Dx(), all.Dy())
	corner := all.Min.Add(image.Pt((all.Dx()-side)/2, (all.Dy()-side)/2))
	n := min(side, most)
	out := image.NewRGBA(image.Rect(0, 0, n, n))
	band := image.NewRGBA(image.Rect(0, 0, side, side/n+1)) // the rows that become one
	for y := range n {
		top, rows := y*side/n, (y+1)*side/n-y*side/n
		draw.Draw(band, band.Rect, image.White, image.Point{}, draw.Src)
		draw.Draw(band, band.Rect, from, corner.Add(image.Pt(0, top)), draw.Over)
		for x := range n {
			out.SetRGBA(x, y, average(band, image.Rect(x*side/n, 0, (x+1)*side/n, rows)))
		}
	}
	return out
}

func average(of *image.RGBA, in image.Rectangle) color.RGBA {
	var r, g, b int
	for y := in.Min.Y; y < in.Max.Y; y++ {
		for row := of.Pix[of.PixOffset(in.Min.X, y):of.PixOffset(in.Max.X, y)]; len(row) >= 4; row = row[4:] {
			r, g, b = r+int(row[0]), g+int(row[1]), b+int(row[2])
		}
	}
	n := in.Dx() * in.Dy()
	return color.RGBA{uint8(r / n), uint8(g / n), uint8(b / n), 0xff}
}
