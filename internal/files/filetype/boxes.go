package filetype

import (
	"encoding/binary"
	"io"
)

// maxBoxes is how many neighbours are looked at. The tracks are among the first few, and a video in
// fragments has thousands.
const maxBoxes = 32

// ofBoxes returns the type of an MP4, MOV, HEIC or AVIF file (ISO/IEC 14496-12).
func ofBoxes(file *io.SectionReader) string {
	brands := find(file, "ftyp")
	switch {
	case mentions(brands, "avif", "avis"):
		return "image/avif"
	case mentions(brands, "heic", "heix", "heim", "heis"):
		return "image/heic"
	case has(brands, 0, "crx "): // Canon's raw photos have tracks
		return ""
	}
	handlers := find(file, "moov", "trak", "mdia", "hdlr")
	video := mentions(handlers, "\x00vide", "mhlrvide")
	if video && has(brands, 0, "qt  ") {
		return "video/quicktime"
	}
	return byTracks("mp4", video, mentions(handlers, "\x00soun", "mhlrsoun"))
}

// find returns the beginnings of all boxes at a path, one after the other.
func find(in *io.SectionReader, path ...string) (found []byte) {
	if len(path) == 0 {
		return read(in, 0, 64)
	}
	at := int64(0)
	for range maxBoxes {
		head := append(read(in, at, 16), make([]byte, 16)...)
		size, body := int64(binary.BigEndian.Uint32(head)), int64(8)
		switch size {
		case 0:
			size = in.Size() - at
		case 1:
			size, body = int64(binary.BigEndian.Uint64(head[8:])), 16
		}
		if size < body || size > in.Size()-at {
			break
		}
		if has(head, 4, path[0]) {
			found = append(found, find(io.NewSectionReader(in, at+body, size-body), path[1:]...)...)
		}
		at += size
	}
	return found
}
