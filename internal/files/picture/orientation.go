package picture

import (
	"encoding/binary"
	"image"
)

// Cameras store a photo as the sensor lay, and note in Exif how to turn it: a number from 1 to 8.

const tagOrientation = 0x0112

// orientationIn reads the orientation from the first directory of an Exif block.
func orientationIn(tiff []byte) int {
	if len(tiff) < 8 {
		return 0
	}
	var order binary.ByteOrder = binary.BigEndian
	if tiff[0] == 'I' {
		order = binary.LittleEndian
	}
	at := uint64(order.Uint32(tiff[4:]))
	if at+2 > uint64(len(tiff)) {
		return 0
	}
	for n, entries := order.Uint16(tiff[at:]), tiff[at+2:]; n > 0 && len(entries) >= 12; n, entries = n-1, entries[12:] {
		if order.Uint16(entries) == tagOrientation {
			return int(order.Uint16(entries[8:]))
		}
	}
	return 0
}

// turned returns the size of a picture once it is upright.
func turned(size image.Point, orientation int) image.Point {
	if 5 <= orientation && orientation <= 8 {
		return image.Pt(size.Y, size.X)
	}
	return size
}

// upright turns and mirrors a picture as its orientation says.
func upright(stored *image.RGBA, orientation int) *image.RGBA {
	if orientation < 2 || orientation > 8 {
		return stored
	}
	right, bottom := stored.Rect.Dx()-1, stored.Rect.Dy()-1
	out := image.NewRGBA(image.Rectangle{Max: turned(stored.Rect.Size(), orientation)})
	for y := range out.Rect.Dy() {
		for x := range out.Rect.Dx() {
			from := [...]image.Point{
				2: {right - x, y}, 3: {right - x, bottom - y}, 4: {x, bottom - y},
				5: {y, x}, 6: {y, bottom - x}, 7: {right - y, bottom - x}, 8: {right - y, x},
			}[orientation]
			out.SetRGBA(x, y, stored.RGBAAt(from.X, from.Y))
		}
	}
	return out
}
