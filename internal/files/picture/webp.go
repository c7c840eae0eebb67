package picture

import (
	"bytes"
	"encoding/binary"
	"slices"

	"golang.org/x/image/webp"
)

// stillWebP returns the first frame of a WebP file (RFC 9649) as a file of its own; nil if it has
// none. The decoder knows no animations, and does not compare a frame's size with the file's header.
func stillWebP(file []byte) []byte {
	const frameHead = 16
	var alpha []byte
	for rest := file[12:]; len(rest) >= 8; {
		size := int64(binary.LittleEndian.Uint32(rest[4:]))
		if size > int64(len(rest)-8) {
			break
		}
		kind, body := string(rest[:4]), rest[8:8+size]
		rest = rest[min(8+size+size%2, int64(len(rest))):]
		switch {
		case kind == "ANMF" && size >= frameHead:
			rest = body[frameHead:]
		case kind == "ALPH":
			alpha = chunk(kind, body)
		case kind == "VP8 " && alpha != nil:
			return withAlpha(chunk(kind, body), alpha)
		case kind == "VP8 " || kind == "VP8L":
			return webpOf(chunk(kind, body))
		}
	}
	return nil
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
