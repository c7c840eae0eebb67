package filetype

import (
	"encoding/binary"
	"strings"
	"testing"
)

func box(kind, body string) string {
	return string(binary.BigEndian.AppendUint32(nil, uint32(8+len(body)))) + kind + body
}

// movie has its tracks at the end, as a camera writes them.
func movie(brand string, handlers ...string) string {
	tracks := ""
	for _, handler := range handlers {
		tracks += box("trak", box("tkhd", "")+box("mdia", box("hdlr", strings.Repeat("\x00", 8)+handler)))
	}
	return box("ftyp", brand) + box("mdat", strings.Repeat("\x00vide", headSize)) + box("moov", tracks)
}

const webm = "\x1a\x45\xdf\xa3\x01\x42\x82\x84webm"

var cases = []struct{ content, claim, want string }{
	{"\xff\xd8\xff\xe0\x00", "image/heic", "image/jpeg"},
	{"\x89PNG\r\n\x1a\n\x00", "image/apng", "image/png"},
	{"RIFF\x00\x00\x00\x00WEBP", "image/gif", "image/webp"},
	{box("ftyp", "mif1\x00\x00\x00\x00heic"), "image/jpeg", "image/heic"},
	{movie("avis", "pict"), "video/mp4", "image/avif"},
	{movie("isom", "soun"), "video/mp4", "audio/mp4"},
	{movie("3gp4", "soun", "vide"), "audio/3gpp", "video/mp4"},
	{movie("qt  ", "vide"), "", "video/quicktime"},
	{movie("crx ", "vide"), "image/x-canon-cr3", "image/x-canon-cr3"},
	{movie("isom", "vide")[:100], "video/mp4", "video/mp4"},
	{webm + "A_OPUS", "video/webm", "audio/webm"},
	{webm + "A_OPUS V_VP9", "audio/webm", "video/webm"},
	{"OggS\x00\x80theora\x01vorbis", "audio/ogg", "video/ogg"},
	{"OggS\x00OpusHead", "", "audio/ogg"},
	{"export {}\n", "video/mp2t", "text/plain"},
	{"<html>Not found\n", "image/jpeg", "text/plain"},
	{"GIF89a is a format\n", "text/markdown", "text/markdown"},
	{"<svg/>\n", "image/svg+xml", "image/svg+xml"},
	{"PK\x03\x04", "application/epub+zip", "application/epub+zip"},
	{"", "text/csv", "text/csv"},
}

func TestTheContentDecidesTheType(t *testing.T) {
	for _, c := range cases {
		if got := Of(strings.NewReader(c.content), int64(len(c.content)), c.claim); got != c.want {
			t.Errorf("%.30q, sent as %q, is %q, want %q", c.content, c.claim, got, c.want)
		}
	}
}

func FuzzOf(f *testing.F) {
	for _, c := range cases {
		f.Add(c.content)
	}
	f.Fuzz(func(_ *testing.T, content string) { Of(strings.NewReader(content), int64(len(content)), "") })
}
