package picture

import (
	"bytes"
	"encoding/binary"
	"image"
	"slices"

	"golang.org/x/image/webp"
)

// A frame is a still picture, or the first one of an animation.
type frame struct {
	file           []byte      // has only this frame; nil if there is none
	canvas, offset image.Point // of an animation: its size, and where the frame lies
	profile        []byte
}

// firstWebPFrame takes a WebP file (RFC 9649) apart. The decoder knows no animations, and does not compare a frame's
// size with the file's header.
func firstWebPFrame(file []byte) (first frame) {
	const frameHead = 16
	var alpha []byte
	var canvas image.Point
	for rest := file[12:]; len(rest) >= 8; {
		size := int64(binary.LittleEndian.Uint32(rest[4:]))
		if size > int64(len(rest)-8) {
			break
		}
		kind, body := string(rest[:4]), rest[8:8+size]
		rest = rest[min(8+size+size%2, int64(len(rest))):]
		switch {
		case kind == "VP8X" && size >= 10:
			canvas = point24(body[4:]).Add(image.Pt(1, 1))
		case kind == "ICCP":
			first.profile = body
		case kind == "ANMF" && size >= frameHead:
			first.canvas, first.offset, rest = canvas, point24(body).Mul(2), body[frameHead:]
		case kind == "ALPH":
			alpha = chunk(kind, body)
		case kind == "VP8 " && alpha != nil:
			first.file = withAlpha(chunk(kind, body), alpha)
			return first
		case kind == "VP8 " || kind == "VP8L":
			first.file = webpOf(chunk(kind, body))
			return first
		}
	}
	return frame{}
}

// point24 reads two little-endian numbers of 24 bits.
func point24(b []byte) image.Point {
	return image.Pt(int(binary.LittleEndian.Uint32(b)&0xffffff), int(binary.LittleEndian.Uint32(b[2:])>>8))
}

// expandRange converts a lossy WebP from the limited range of BT.601 to the full one that image.YCbCr assumes, in place.
func expandRange(pixels image.Image) {
	switch p := pixels.(type) {
	case *image.NYCbCrA:
		expandRange(&p.YCbCr)
	case *image.YCbCr:
		for i, luma := range p.Y {
			p.Y[i] = byte(max(0, min(((int(luma)-16)*255+219/2)/219, 255)))
		}
		for _, plane := range [][]byte{p.Cb, p.Cr} {
			for i, chroma := range plane {
				plane[i] = byte(max(0, min((int(chroma)-16)*255/224+1, 255)))
			}
		}
	}
}

// withAlpha returns a file of two chunks, under a header with the size that the colours have.
func withAlpha(colours, alpha []byte) []byte {
	size, err := webp.DecodeConfig(bytes.NewReader(webpOf(colours)))
	if err != nil || min(size.Width, size.Height) == 0 {
		return nil
	}
	const hasAlpha = 1 << 4
	w, h := size.Width-1, size.Height-1
	return webpOf(chunk("VP8X", []byte{hasAlpha, 0, 0, 0, byte(w), byte(w >> 8), 0, byte(h), byte(h >> 8), 0}), alpha, colours)
}

func webpOf(chunks ...[]byte) []byte {
	return chunk("RIFF", slices.Concat(slices.Insert(chunks, 0, []byte("WEBP"))...))
}

func chunk(kind string, body []byte) []byte {
	return slices.Concat(binary.LittleEndian.AppendUint32([]byte(kind), uint32(len(body))), body, make([]byte, len(body)%2))
}
