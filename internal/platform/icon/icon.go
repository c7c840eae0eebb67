// Package icon has the icon of DeMes in the formats that desktops want.
//
// The source is web/public/icon.svg. After a change to it, run "go generate ./internal/platform/icon",
// which needs rsvg-convert.
package icon

import (
	"embed"
	"encoding/binary"
	"fmt"
)

//go:generate sh -c "cp ../../../web/public/icon.svg . && for n in 16 24 32 48 64 128 256 512 1024; do rsvg-convert -w ${DOLLAR}n -h ${DOLLAR}n -o ${DOLLAR}n.png icon.svg; done"

// The installed page has the icon too. Phones cut theirs to shape, and get one without round corners.
//go:generate sh -c "for n in 192 512; do rsvg-convert -w ${DOLLAR}n -o ../../../web/public/icon-${DOLLAR}n.png icon.svg; done"
//go:generate sh -c "sed 's/ rx=.12.//' icon.svg | rsvg-convert -w 512 -o ../../../web/public/icon-maskable.png"
//go:generate sh -c "sed 's/ rx=.12.//' icon.svg | rsvg-convert -w 180 -o ../../../web/public/apple-touch-icon.png"

// Sizes are the widths in pixels that PNG has.
var Sizes = []int{16, 24, 32, 48, 64, 128, 256, 512, 1024}

//go:embed *.png
var pictures embed.FS

// SVG is the drawing from which the pictures were made. It must not be changed.
//
//go:embed icon.svg
var SVG []byte

// PNG returns the icon in one of Sizes.
func PNG(size int) []byte {
	picture, err := pictures.ReadFile(fmt.Sprintf("%d.png", size))
	if err != nil {
		panic(err)
	}
	return picture
}

// ICO returns the icon for Windows, with every size up to 256 pixels.
func ICO() []byte {
	sizes := []int{16, 24, 32, 48, 64, 128, 256}
	const headSize, entrySize = 6, 16
	file := []byte{0, 0, 1, 0, byte(len(sizes)), 0}
	var data []byte
	for _, size := range sizes {
		picture := PNG(size)
		file = append(file, byte(size), byte(size), 0, 0, 1, 0, 32, 0) // 256 is written as 0; one plane of 32 bits
		file = binary.LittleEndian.AppendUint32(file, uint32(len(picture)))
		file = binary.LittleEndian.AppendUint32(file, uint32(headSize+entrySize*len(sizes)+len(data)))
		data = append(data, picture...)
	}
	return append(file, data...)
}

// ICNS returns the icon for macOS.
func ICNS() []byte {
	var entries []byte
	for _, entry := range []struct {
		kind string
		size int
	}{{"ic11", 32}, {"ic12", 64}, {"ic07", 128}, {"ic08", 256}, {"ic13", 256}, {"ic09", 512}, {"ic14", 512}, {"ic10", 1024}} {
		entries = appendChunk(entries, entry.kind, PNG(entry.size))
	}
	return appendChunk(nil, "icns", entries)
}

// appendChunk adds a part of an ICNS file: its kind, its length with these eight bytes, and its data.
func appendChunk(file []byte, kind string, data []byte) []byte {
	file = binary.BigEndian.AppendUint32(append(file, kind...), uint32(8+len(data)))
	return append(file, data...)
}
