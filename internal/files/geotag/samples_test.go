package geotag

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"image"
	"image/color/palette"
	"image/gif"
	"image/jpeg"
	"image/png"
	"strings"
)

// secret stands wherever a camera or an editor may write a place.
const secret = "Secretville"

// sample is a file with the secret, and the parts that must stay.
type sample struct {
	name, content string
	stay          []string
	offsets       bool // each part must stay at its position
}

func be16(n int) string { return string(binary.BigEndian.AppendUint16(nil, uint16(n))) }
func be32(n int) string { return string(binary.BigEndian.AppendUint32(nil, uint32(n))) }
func le32(n int) string { return string(binary.LittleEndian.AppendUint32(nil, uint32(n))) }
func nul(n int) string  { return strings.Repeat("\x00", n) }

func tag(number, kind, count, value int) string {
	return be16(number) + be16(kind) + be32(count) + be32(value)
}

func directory(next int, entries ...string) string {
	return be16(len(entries)) + strings.Join(entries, "") + be32(next)
}

// laidOut puts parts a hundred bytes apart. The secret fills the space between them.
func laidOut(parts ...string) (out string) {
	for _, part := range parts {
		out += (part + strings.Repeat(secret, 10))[:100]
	}
	return out
}

var (
	turned   = tag(274, 3, 1, 6<<16)
	adobeRGB = tag(0xa001, 3, 1, 0xffff<<16)
	// exif has a description, GPS, a thumbnail's directory and Apple's maker note.
	exif = laidOut(
		"MM\x00*"+be32(8)+directory(300, tag(270, 2, 40, 400), turned, tag(tagExif, 4, 1, 100), tag(0x8825, 4, 1, 200)),
		directory(0, tag(tagMakerNote, 7, 100, 500), adobeRGB),
		directory(0, tag(2, 5, 3, 400)),
		directory(0, tag(513, 4, 1, 400), tag(514, 4, 1, 100)),
		secret,
		appleNote+directory(0, tag(17, 2, 30, 60), tag(33, 10, 1, 44))+"headroom",
	)
	xmp = `<x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#"><!-- Secretville -->
		<rdf:Description rdf:about="Secretville" xmlns:e="http://ns.adobe.com/exif/1.0/" xmlns:h="http://ns.adobe.com/hdr-gain-map/1.0/"
		e:GPSLatitude='Secretville' h:Version="1.0"><e:GPSAreaInformation><rdf:Bag><rdf:li>Secretville</rdf:li></rdf:Bag></e:GPSAreaInformation>
		<h:GainMapMax><rdf:Seq><rdf:li>2.5</rdf:li></rdf:Seq></h:GainMapMax></rdf:Description></rdf:RDF></x:xmpmeta>`
	gainMap = []string{`h:Version="1.0"`, "<rdf:li>2.5</rdf:li>"}
)

func picture(seed int) *image.Paletted {
	p := image.NewPaletted(image.Rect(0, 0, 24, 16), palette.Plan9)
	for i := range p.Pix {
		p.Pix[i] = byte(i * seed)
	}
	return p
}

func segment(marker byte, body string) string {
	return string([]byte{0xff, marker}) + be16(len(body)+2) + body
}

func plainJPEG(seed int) string {
	var b bytes.Buffer
	_ = jpeg.Encode(&b, picture(seed), nil)
	return b.String()
}

// motionPhoto has every kind of segment, a second picture and a video.
func motionPhoto() sample {
	first, second, profile := plainJPEG(3)[2:], plainJPEG(5)[2:], segment(markAPP2, "ICC_PROFILE\x00colours")
	rest := segment(markAPP1, exifPrefix+exif) + segment(markAPP1, xmpPrefix+xmp) + profile +
		segment(markAPP1, "http://ns.adobe.com/xmp/extension/\x00"+secret) + segment(0xed, "Photoshop 3.0\x00"+secret) +
		segment(0xe6, "GoPro\x00"+secret) + segment(0xfe, secret) + first + secret
	index := laidOut("MM\x00*"+be32(8)+directory(0, tag(tagPictures, 7, 32, 100)), nul(24)+be32(200+len(rest))+nul(4))
	content := "\xff\xd8" + segment(markAPP2, mpfPrefix+index) + rest + "\xff\xd8" + segment(markAPP1, exifPrefix+exif) + second + film().content
	return sample{"JPEG", content, append([]string{first, second, profile, "headroom"}, gainMap...), true}
}

func pngChunk(kind, body string) string {
	return be32(len(body)) + kind + body + be32(int(crc32.ChecksumIEEE([]byte(kind+body))))
}

func taggedPNG() sample {
	var b bytes.Buffer
	_ = png.Encode(&b, picture(3))
	head, rest, gamma, moves := b.String()[:33], b.String()[33:], pngChunk("gAMA", be32(45455)), pngChunk("acTL", be32(1)+be32(0))
	content := head + pngChunk("eXIf", exif) + gamma + pngChunk("zTXt", "Raw profile type exif\x00\x00"+secret) + pngChunk("iTXt", xmp) +
		pngChunk("prVt", secret) + moves + rest + secret
	return sample{"PNG", content, []string{head, rest, gamma, moves, turned, adobeRGB}, false}
}

func taggedGIF() sample {
	var b bytes.Buffer
	_ = gif.EncodeAll(&b, &gif.GIF{Image: []*image.Paletted{picture(3), picture(5)}, Delay: []int{7, 9}, LoopCount: 2})
	frames := strings.TrimSuffix(b.String(), ";")
	return sample{"GIF", frames + "!\xfe\x0b" + secret + "\x00!\xff\x0bXMP DataXMP\x0b" + secret + "\x00;" + secret, []string{frames}, true}
}

func riff(kind, body string) string { return kind + le32(len(body)) + body + nul(len(body)%2) }

func taggedWebP() sample {
	frame := riff("VP8L", "the frame")
	chunks := riff("VP8X", nul(10)) + riff("ICCP", "colours") + riff("ANMF", nul(16)+frame+riff("note", secret)) +
		riff("EXIF", exifPrefix+exif) + riff("XMP ", xmp) + riff("PSAI", secret)
	return sample{"WebP", riff("RIFF", "WEBP"+chunks) + secret, []string{frame, "colours", "headroom"}, true}
}

func tiffWith(more string) string {
	page := func(next, at int) string {
		return directory(next, tag(tagStripOffsets, 4, 1, at), turned, tag(tagStripCounts, 4, 1, 8), tag(700, 1, 50, 400), tag(33922, 12, 6, 400), more)
	}
	return laidOut("MM\x00*"+be32(8)+page(100, 200), page(0, 300), "page one", "page two", secret)
}

func mp4(kind string, parts ...string) string {
	body := strings.Join(parts, "")
	return be32(len(body)+8) + kind + body
}

// track has two samples of a size, at an offset.
func track(handler, codec string, at, size int) string {
	table := mp4("stbl", mp4("stsd", nul(4), be32(1), mp4(codec, nul(28))), mp4("stsz", nul(8), be32(2), be32(size), be32(size)),
		mp4("stsc", nul(4), be32(1), be32(1), be32(2), be32(1)), mp4("stco", nul(4), be32(1), be32(at)))
	return mp4("trak", mp4("tkhd", "matrix of "+codec), mp4("mdia", mp4("hdlr", nul(8), handler), mp4("minf", table)), mp4("udta", mp4("loci", secret)))
}

func filmOf(codec, frames string) string {
	tracks := track("vide", codec, 20, len(frames)/2) + track("soun", "mp4a", 20+len(frames), 4)
	for _, timed := range [][2]string{{"meta", "gpmd"}, {"meta", "mebx"}, {"camm", "camm"}, {"sbtl", "tx3g"}} {
		tracks += track(timed[0], timed[1], 28+len(frames), len(secret))
	}
	return mp4("ftyp", "qt  ") + mp4("mdat", frames, "tweet!!!", secret, secret, "freeGPS ", secret) + mp4("uuid", nul(16), xmp) +
		mp4("moov", tracks, mp4("udta", mp4("\xa9xyz", secret)), mp4("meta", mp4("hdlr", nul(8), "mdta"), mp4("ilst", secret))) + secret
}

func film() sample {
	return sample{"MOV", filmOf("avc1", "frame 1 frame 2 "), []string{"frame 1 frame 2 tweet!!!", "matrix of avc1", "matrix of mp4a"}, true}
}

func heicOf(kind string) string {
	var data, kinds, places string
	for i, item := range [][2]string{
		{kind, "the tile"}, {"Exif", be32(6) + exifPrefix + exif}, {"mime\x00application/rdf+xml\x00", xmp}, {"uri \x00styles", secret},
	} {
		kinds += mp4("infe", "\x02", nul(3), be16(i+1), nul(2), item[0])
		places += be16(i+1) + nul(2) + be16(1) + be32(20+len(data)) + be32(len(item[1]))
		data += item[1]
	}
	return mp4("ftyp", "heic") + mp4("mdat", data, secret) + mp4("meta", nul(4), mp4("hdlr", nul(8), "pict"), mp4("iinf", nul(4), be16(4), kinds),
		mp4("iloc", nul(4), "\x44\x00", be16(4), places), mp4("iprp", mp4("ipco", mp4("udes", secret), mp4("irot", "\x03")))) + mp4("mpvd", film().content)
}

func samples() []sample {
	return []sample{
		motionPhoto(), taggedPNG(), taggedGIF(), taggedWebP(), film(),
		{"TIFF", tiffWith(tag(0x8825, 4, 1, 400)), []string{"page one", "page two", turned}, true},
		{"HEIC", heicOf("hvc1"), append([]string{"the tile", mp4("irot", "\x03"), "headroom"}, gainMap...), true},
	}
}
