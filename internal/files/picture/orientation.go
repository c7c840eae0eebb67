package picture

import (
	"bytes"
	"encoding/binary"
	"image"
)

// Cameras store a photo as the sensor lay, and note in Exif how to turn it: a number from 1 to 8.

const (
	tagOrientation = 0x0112
	markerExif     = 0xe1
	markerScan     = 0xda
)

// orientation returns that number of a JPEG; 0: it has none.
func orientation(photo []byte) int {
	for marker, body := range segments(photo) {
		if tiff, is := bytes.CutPrefix(body, []byte("Exif\x00\x00")); is && marker == markerExif {
			return orientationIn(tiff)
		}
	}
	return 0
}

// orientationIn reads it from the first directory of an Exif block.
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

// upright turns and mirrors a square as its orientation says.
func upright(square *image.RGBA, orientation int) *image.RGBA {
	if orientation < 2 || orientation > 8 {
		return square
	}
	last := square.Rect.Dx() - 1
	out := image.NewRGBA(square.Rect)
	for y := range last + 1 {
		for x := range last + 1 {
			from := [...]image.Point{
				2: {last - x, y}, 3: {last - x, last - y}, 4: {x, last - y},
				5: {y, x}, 6: {y, last - x}, 7: {last - y, last - x}, 8: {last - y, x},
			}[orientation]
			out.SetRGBA(x, y, square.RGBAAt(from.X, from.Y))
		}
	}
	return out
}
