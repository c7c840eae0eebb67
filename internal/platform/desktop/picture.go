package desktop

import (
	"bytes"
	"image"
	"image/color"
	"image/draw"
	"image/png"

	"github.com/demes-chat/demes/internal/platform/icon"
)

// Picture returns the icon in one of icon.Sizes. With unread, it has a red dot in a white ring.
func Picture(size int, unread bool) *image.NRGBA {
	source, err := png.Decode(bytes.NewReader(icon.PNG(size)))
	if err != nil {
		panic("desktop: the embedded icon is no PNG: " + err.Error())
	}
	picture := image.NewNRGBA(source.Bounds())
	draw.Draw(picture, picture.Rect, source, image.Point{}, draw.Src)
	if ring := size * 9 / 32; unread {
		centre := image.Pt(size-ring, ring)
		fillCircle(picture, centre, ring, color.White)
		fillCircle(picture, centre, ring-max(1, size/20), color.NRGBA{0xe0, 0x1b, 0x24, 0xff})
	}
	return picture
}

func fillCircle(picture draw.Image, centre image.Point, radius int, with color.Color) {
	for y := -radius; y < radius; y++ {
		for x := -radius; x < radius; x++ {
			if dx, dy := 2*x+1, 2*y+1; dx*dx+dy*dy <= 4*radius*radius { // of the pixel's middle
				picture.Set(centre.X+x, centre.Y+y, with)
			}
		}
	}
}
