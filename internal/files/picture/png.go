package picture

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"hash/crc32"
	"image"
	"io"
	"iter"
	"math"
	"slices"

	"github.com/demes-chat/demes/internal/files/picture/colorspace"
)

// maxProfile bounds an ICC profile after decompression, in bytes. Those of displays have a few thousand.
const maxProfile = 2 << 20

const pngSignature = "\x89PNG\r\n\x1a\n"

// pngChunks yields the kind and body of each whole chunk.
func pngChunks(file []byte) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		for rest := file[len(pngSignature):]; len(rest) >= 12; {
			size := int64(binary.BigEndian.Uint32(rest))
			if size > int64(len(rest)-12) || !yield(string(rest[4:8]), rest[8:8+size]) {
				return
			}
			rest = rest[12+size:]
		}
	}
}

// pngChunk returns the body of a PNG's first chunk of a kind; nil if none comes before the pixels.
func pngChunk(file []byte, wanted string) []byte {
	for kind, body := range pngChunks(file) {
		if kind == wanted {
			return body
		}
		if kind == "IDAT" {
			break
		}
	}
	return nil
}

// firstPNGFrame rewrites a PNG that lacks its end, or whose still picture is no part of its animation. It returns any
// other one unchanged.
func firstPNGFrame(file []byte) frame {
	header := pngChunk(file, "IHDR")
	hidesStill := pngChunk(file, "acTL") != nil && pngChunk(file, "fcTL") == nil
	isRegular := !hidesStill && bytes.HasSuffix(file, appendPNGChunk(nil, "IEND", nil))
	if isRegular || len(header) != 13 {
		return frame{file: file}
	}
	first := frame{file: appendPNGChunk(append(make([]byte, 0, len(file)+12), pngSignature...), "IHDR", header)}
	frames := 0
	for kind, body := range pngChunks(file) {
		switch {
		case kind == "PLTE", kind == "tRNS", kind == "IDAT" && !hidesStill:
			first.file = appendPNGChunk(first.file, kind, body)
		case kind == "fdAT" && frames == 1 && len(body) >= 4:
			first.file = appendPNGChunk(first.file, "IDAT", body[4:])
		case kind == "fcTL" && hidesStill && len(body) >= 20:
			frames++
			if frames == 1 {
				first.canvas, first.offset = point32(header), point32(body[12:])
				copy(first.file[len(pngSignature):], appendPNGChunk(nil, "IHDR", slices.Concat(body[4:12], header[8:])))
			}
		}
	}
	first.file = appendPNGChunk(first.file, "IEND", nil)
	return first
}

// point32 reads two big-endian numbers of 32 bits.
func point32(b []byte) image.Point {
	return image.Pt(int(int32(binary.BigEndian.Uint32(b))), int(int32(binary.BigEndian.Uint32(b[4:]))))
}

func appendPNGChunk(file []byte, kind string, body []byte) []byte {
	file = append(append(binary.BigEndian.AppendUint32(file, uint32(len(body))), kind...), body...)
	return binary.BigEndian.AppendUint32(file, crc32.ChecksumIEEE(file[len(file)-len(body)-4:]))
}

// pngSpace returns the colour space of a PNG, from the valid chunk with the highest precedence.
func pngSpace(file []byte) *colorspace.Space {
	if space := colorspace.FromCICP(pngChunk(file, "cICP")); space != nil {
		return space
	}
	const hasColour = 2
	channels := 3
	if header := pngChunk(file, "IHDR"); len(header) > 9 && header[9]&hasColour == 0 {
		channels = 1
	}
	if space := colorspace.FromICC(pngProfile(file), channels); space != nil || pngChunk(file, "sRGB") != nil {
		return space
	}
	number := func(b []byte) float64 { return float64(binary.BigEndian.Uint32(b)) / 100_000 }
	gamma := pngChunk(file, "gAMA")
	if len(gamma) != 4 || number(gamma) == 0 {
		return nil
	}
	var primaries colorspace.Chromaticities
	if body := pngChunk(file, "cHRM"); len(body) == 4*len(primaries) {
		for i := range primaries {
			primaries[i] = number(body[4*i:])
		}
	} else if math.Abs(2.2*number(gamma)-1) < 0.05 { // its writer meant sRGB
		return nil
	}
	return colorspace.FromGamma(1/number(gamma), primaries)
}

func pngProfile(file []byte) []byte {
	_, compressed, _ := bytes.Cut(pngChunk(file, "iCCP"), []byte{0, 0}) // the end of its name, and the method
	inflated, err := zlib.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil
	}
	profile, _ := io.ReadAll(io.LimitReader(inflated, maxProfile)) // its parser notices what is missing
	return profile
}
