// Package scaledjpeg decodes a JPEG (ITU-T T.81) at one to eight eighths of its size. It stores only the low
// frequencies of each block, so its memory depends mostly on the size of the result, also for a progressive file.
//
// It reads what browsers read: Huffman-coded 8-bit samples in grey, YCbCr, RGB, CMYK or YCCK.
package scaledjpeg

import (
	"bytes"
	"encoding/binary"
	"errors"
	"image"
	"slices"
)

// The markers of table B.1.
const (
	sof0  = 0xc0 // baseline frame
	sof1  = 0xc1 // extended sequential frame
	sof2  = 0xc2 // progressive frame
	dht   = 0xc4
	rst0  = 0xd0
	rst7  = 0xd7
	soi   = 0xd8
	eoi   = 0xd9
	sos   = 0xda
	dqt   = 0xdb
	dri   = 0xdd
	app0  = 0xe0
	app1  = 0xe1
	app2  = 0xe2
	app14 = 0xee
)

var (
	errFrame     = errors.New("jpeg: invalid or unsupported frame")
	errTable     = errors.New("jpeg: invalid or missing table")
	errScan      = errors.New("jpeg: invalid scan")
	errTruncated = errors.New("jpeg: missing pixels")
)

// A File is a JPEG whose header has been parsed.
type File struct {
	Size    image.Point
	Exif    []byte // in TIFF format; nil if there is none
	Profile []byte // in ICC format; nil if there is none

	data        []byte
	progressive bool
	components  []component
	sampling    image.Point // the largest factors of any component
	hasJFIF     bool
	adobe       []byte // the body of Adobe's segment, which names the colour transform
}

type component struct {
	id, quantizer byte
	sampling      image.Point // its blocks in one MCU (minimum coded unit)
}

// Parse reads a JPEG up to its first scan.
func Parse(data []byte) (*File, error) {
	f := &File{data: data}
	var profile [256][]byte // by sequence number
	for marker, body, rest := nextSegment(data); marker != sos && marker != eoi; marker, body, rest = nextSegment(rest) {
		is := func(app byte, name string, minSize int) bool {
			return marker == app && len(body) >= minSize && bytes.HasPrefix(body, []byte(name))
		}
		switch {
		case marker == sof0 || marker == sof1 || marker == sof2:
			f.progressive = marker == sof2
			if err := f.parseFrame(body); err != nil {
				return nil, err
			}
		case is(app0, "JFIF\x00", 14):
			f.hasJFIF = true
		case is(app1, "Exif\x00", 6) && f.Exif == nil:
			f.Exif = body[6:]
		case is(app2, "ICC_PROFILE\x00", 14):
			profile[body[12]] = body[14:]
		case is(app14, "Adobe", 12):
			f.adobe = body
		}
	}
	if f.components == nil {
		return nil, errFrame
	}
	f.Profile = slices.Concat(profile[:]...)
	return f, nil
}

// nextMarker skips to the next marker, and returns it and what follows. The end of the data counts as eoi.
func nextMarker(data []byte) (marker byte, rest []byte) {
	for ; len(data) >= 2; data = data[1:] {
		if data[0] == 0xff && data[1] >= sof0 && data[1] != 0xff {
			return data[1], data[2:]
		}
	}
	return eoi, nil
}

// nextSegment skips to the next marker that has a body, or to eoi.
func nextSegment(data []byte) (marker byte, body, rest []byte) {
	marker, rest = nextMarker(data)
	for rst0 <= marker && marker <= soi {
		marker, rest = nextMarker(rest)
	}
	if len(rest) < 2 {
		return eoi, nil, nil
	}
	end := max(2, int(binary.BigEndian.Uint16(rest)))
	if end > len(rest) {
		return eoi, nil, nil
	}
	return marker, rest[2:end], rest[end:]
}

// parseFrame reads the frame header (B.2.2).
func (f *File) parseFrame(body []byte) error {
	count := len(body)/3 - 2
	isSupported := slices.Contains([]int{1, 3, 4}, count) && body[0] == 8 && int(body[5]) == count
	if !isSupported || f.components != nil {
		return errFrame
	}
	f.Size = image.Pt(int(binary.BigEndian.Uint16(body[3:])), int(binary.BigEndian.Uint16(body[1:])))
	for entry := range slices.Chunk(body[6:6+3*count], 3) {
		c := component{id: entry[0], quantizer: entry[2], sampling: image.Pt(int(entry[1]>>4), int(entry[1]&15))}
		if !c.sampling.In(image.Rect(1, 1, 5, 5)) || c.quantizer >= maxTables {
			return errFrame
		}
		f.sampling = image.Pt(max(f.sampling.X, c.sampling.X), max(f.sampling.Y, c.sampling.Y))
		f.components = append(f.components, c)
	}
	isFractional := func(c component) bool { return f.sampling.X%c.sampling.X != 0 || f.sampling.Y%c.sampling.Y != 0 }
	if min(f.Size.X, f.Size.Y) == 0 || slices.ContainsFunc(f.components, isFractional) {
		return errFrame
	}
	return nil
}

// Channels returns 1 for a grey picture, 4 for one in printing inks, and otherwise 3.
func (f *File) Channels() int { return len(f.components) }

// mcus returns the columns and rows of MCUs.
func (f *File) mcus() image.Point {
	return image.Pt(ceilDiv(f.Size.X, 8*f.sampling.X), ceilDiv(f.Size.Y, 8*f.sampling.Y))
}

// blocks returns the columns and rows of a component's blocks, padded to whole MCUs.
func (f *File) blocks(c component) image.Point { return times(f.mcus(), c.sampling) }

// canvas returns the size of the result, padded to whole MCUs.
func (f *File) canvas(eighths int) image.Point { return times(f.mcus(), f.sampling).Mul(eighths) }

// refinesAC reports whether scans may refine AC coefficients. At one eighth, those scans are skipped.
func (f *File) refinesAC(eighths int) bool { return f.progressive && eighths > 1 }

// Memory returns how many bytes Decode allocates, apart from tables of a fixed size.
func (f *File) Memory(eighths int) int64 {
	perBlock := int64(2 * eighths * eighths)
	if f.refinesAC(eighths) {
		perBlock += 8
	}
	total := 4 * area(f.canvas(eighths))
	for _, c := range f.components {
		total += perBlock * area(f.blocks(c))
	}
	return total
}

// Decode returns the picture at 1 to 8 eighths of its size, without applying Exif or Profile. Check Memory first.
// expired is called for each row of blocks, and its error ends the decoding.
//
// The end marker may be missing, and so may the later scans of a progressive file.
func (f *File) Decode(eighths int, expired func() error) (*image.RGBA, error) {
	d := newDecoder(f, eighths, expired)
	if err := d.readScans(); err != nil {
		return nil, err
	}
	out := image.NewRGBA(image.Rectangle{Max: f.canvas(eighths)})
	for channel, p := range d.planes {
		if !p.complete {
			return nil, errTruncated
		}
		if err := d.inverseDCT(p, out.Pix[channel:], out.Stride); err != nil {
			return nil, err
		}
	}
	f.convertToRGB(out.Pix)
	out.Rect.Max = image.Pt(ceilDiv(f.Size.X*eighths, 8), ceilDiv(f.Size.Y*eighths, 8))
	return out, nil
}

func ceilDiv(a, b int) int               { return (a + b - 1) / b }
func area(p image.Point) int64           { return int64(p.X) * int64(p.Y) }
func times(p, q image.Point) image.Point { return image.Pt(p.X*q.X, p.Y*q.Y) }
