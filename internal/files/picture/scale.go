package picture

import (
	"image"
	"image/draw"
	"math"
)

// A layout chooses the part of a photo that is used, and its new size, which is not larger. Both are as stored.
type layout func(size image.Point) (part image.Rectangle, scaled image.Point)

// middleSquare crops a photo to a square of at most maxSide pixels on a side.
func middleSquare(maxSide int) layout {
	return func(size image.Point) (image.Rectangle, image.Point) {
		side := min(size.X, size.Y)
		square := image.Rect(0, 0, side, side)
		return square.Add(size.Sub(square.Max).Div(2)), within(square, maxSide).Max
	}
}

// wholeWithin scales a photo to about maxArea pixels at most, and to at most maxSide on its longer side.
func wholeWithin(maxArea float64, maxSide int) layout {
	return func(size image.Point) (image.Rectangle, image.Point) {
		all := image.Rectangle{Max: size}
		side := math.Sqrt(maxArea * float64(max(size.X, size.Y)) / float64(min(size.X, size.Y)))
		return all, within(all, min(int(side), maxSide)).Max
	}
}

// within returns a rectangle of the same shape as r with at most maxSide pixels on its longer side.
func within(r image.Rectangle, maxSide int) image.Rectangle {
	longer := int64(max(r.Dx(), r.Dy(), maxSide))
	scaled := func(side int) int { return max(1, int((int64(side)*int64(maxSide)+longer/2)/longer)) }
	return image.Rect(0, 0, scaled(r.Dx()), scaled(r.Dy()))
}

// scale returns a part of an image at another size. Each pixel is the average of the area that it covers. What lies
// outside the image is transparent.
func scale(from image.Image, part image.Rectangle, size image.Point) *image.RGBA {
	out := image.NewRGBA(image.Rectangle{Max: size})
	if size == part.Size() {
		draw.Draw(out, out.Rect, from, part.Min, draw.Src)
		return out
	}
	row := image.NewRGBA(image.Rect(0, 0, part.Dx(), 1))
	sums := make([]uint32, len(row.Pix))
	source, left := -1, 0 // a source row has size.Y shares, of which so many are left
	for y := range size.Y {
		clear(sums)
		for needed := part.Dy(); needed > 0; {
			if left == 0 {
				source, left = source+1, size.Y
				clear(row.Pix)
				draw.Draw(row, row.Rect, from, part.Min.Add(image.Pt(0, source)), draw.Src)
			}
			weight := min(needed, left)
			for i, sample := range row.Pix {
				sums[i] += uint32(weight) * uint32(sample)
			}
			needed, left = needed-weight, left-weight
		}
		scaleRow(out.Pix[y*out.Stride:][:out.Stride], sums, part.Dy())
	}
	return out
}

// scaleRow averages a row of pixels, each the sum of count samples, into a row of another length.
func scaleRow(out []byte, sums []uint32, count int) {
	width, shares := len(sums)/4, len(out)/4
	unit := 1 / float32(width) / float32(count)
	for left := shares; len(out) >= 4; out = out[4:] {
		var r, g, b, a float32
		for needed := width; needed > 0; {
			if left == 0 {
				sums, left = sums[4:], shares
			}
			taken := min(needed, left)
			weight := float32(taken) * unit
			r, g, b, a = r+weight*float32(sums[0]), g+weight*float32(sums[1]), b+weight*float32(sums[2]), a+weight*float32(sums[3])
			needed, left = needed-taken, left-taken
		}
		out[0], out[1], out[2], out[3] = byte(r+0.5), byte(g+0.5), byte(b+0.5), byte(a+0.5)
	}
}

// flatten puts white behind a picture, in place.
func flatten(pixels *image.RGBA) {
	for pix := pixels.Pix; len(pix) >= 4; pix = pix[4:] {
		white := 0xff - pix[3]
		pix[0], pix[1], pix[2], pix[3] = pix[0]+white, pix[1]+white, pix[2]+white, 0xff
	}
}
