package picture

import (
	"bytes"
	"encoding/binary"
	"image"
	"image/color"
	_ "image/gif" // for image.Decode
	_ "image/png"
	"io"
	"runtime/debug"

	_ "golang.org/x/image/bmp"
	_ "golang.org/x/image/webp"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/filetype"
	"github.com/demes-chat/demes/internal/files/picture/colorspace"
	"github.com/demes-chat/demes/internal/files/picture/scaledjpeg"
)

// Limits of a photo. Those of phones have up to 200 million pixels.
const (
	MaxPixels  = 256_000_000
	MaxDecoded = 128 << 20 // what its decoder allocates, in bytes

	maxDecodedJPEG = 48 << 20 // a JPEG is scaled while it is decoded; this holds an eighth of the largest one
)

// A Budget bounds the decoding of a picture. A large decoding frees its memory before it returns.
type Budget struct {
	Bytes   int          // that the decoder may allocate
	Expired func() error // is called while the decoder reads; an error ends the decoding. It may be nil
}

// ownPhotos is the budget for the pictures that the user chooses.
var ownPhotos = Budget{Bytes: MaxDecoded}

// maxRead is how many bytes a decoder gets between two calls of Budget.Expired. A few bytes can stand for many pixels.
const maxRead = 64

// expiring is a reader that fails when a budget has expired.
type expiring struct {
	from    io.Reader
	expired func() error
}

func (e expiring) Read(into []byte) (int, error) {
	if err := e.expired(); err != nil {
		return 0, err
	}
	return e.from.Read(into[:min(len(into), maxRead)])
}

func (b Budget) reader(photo []byte) io.Reader {
	if b.Expired == nil {
		return bytes.NewReader(photo)
	}
	return expiring{bytes.NewReader(photo), b.Expired}
}

func (b Budget) checkExpiry() error {
	if b.Expired == nil {
		return nil
	}
	return b.Expired()
}

// Decode returns a photo, or the first frame of an animation, upright, in sRGB, and no larger than a reduced copy.
// Errors are for the user.
func Decode(photo []byte) (image.Image, error) {
	pixels, _, err := ownPhotos.render(photo, wholeWithin(reducedArea, maxReducedSide))
	if err != nil {
		return nil, err
	}
	return pixels, nil
}

// render returns a photo as a browser draws it, cropped and scaled by a layout, and its full upright size.
func (b Budget) render(photo []byte, fit layout) (*image.RGBA, image.Point, error) {
	if len(photo) > demes.MaxPhoto {
		return nil, image.Point{}, TooLarge()
	}
	decode := b.decodeWhole
	if bytes.HasPrefix(photo, []byte{0xff, 0xd8}) {
		decode = b.decodeJPEG
	}
	d, err := decode(photo, fit)
	if err != nil {
		return nil, image.Point{}, err
	}
	d.space.Convert(d.pixels)
	turn := orientationIn(d.exif)
	return upright(d.pixels, turn), turned(d.size, turn), nil
}

// maxGarbage is how many bytes a decoder may leave to the garbage collector's own pace.
const maxGarbage = 32 << 20

// collect frees what a decoder has allocated, if that is much. A collection during the decoding counts those bytes
// as live, so the next one would come only after another picture has been allocated beside them.
func collect(allocated int64) {
	if allocated > maxGarbage {
		debug.FreeOSMemory()
	}
}

// decoded is a photo's cropped and scaled samples, and what its file says about them.
type decoded struct {
	pixels *image.RGBA
	size   image.Point // of the whole photo, as stored
	space  *colorspace.Space
	exif   []byte
}

func hasTooManyPixels(size image.Point) bool { return int64(size.X)*int64(size.Y) > MaxPixels }

// decodeJPEG decodes at the smallest scale that has enough pixels for a layout, or else the largest within the budget.
func (b Budget) decodeJPEG(photo []byte, fit layout) (decoded, error) {
	file, err := scaledjpeg.Parse(photo)
	if err != nil {
		return decoded{}, unreadable(err)
	}
	if hasTooManyPixels(file.Size) {
		return decoded{}, TooLarge()
	}
	part, size := fit(file.Size)
	isEnough := func(eighths int) bool { return size.X <= part.Dx()*eighths/8 && size.Y <= part.Dy()*eighths/8 }
	eighths := 0
	for !isEnough(eighths) && file.Memory(eighths+1) <= int64(min(b.Bytes, maxDecodedJPEG)) {
		eighths++
	}
	if eighths == 0 {
		return decoded{}, errTooHeavy
	}
	defer collect(file.Memory(eighths))
	pixels, err := file.Decode(eighths, b.checkExpiry)
	if err != nil {
		return decoded{}, unreadable(err)
	}
	part, available := fit(pixels.Rect.Size())
	if !isEnough(eighths) {
		size = available
	}
	return decoded{scale(pixels, part, size), file.Size, colorspace.FromICC(file.Profile, file.Channels()), file.Exif}, nil
}

// decodeWhole decodes a format that can be scaled only afterwards.
func (b Budget) decodeWhole(photo []byte, fit layout) (decoded, error) {
	first := frame{file: photo}
	if bytes.HasPrefix(photo, []byte(pngSignature)) {
		first = firstPNGFrame(photo)
	}
	switch filetype.Of(bytes.NewReader(photo), int64(len(photo)), "") {
	case "image/heic", "image/avif":
		return decoded{}, errOnlyInPage
	case "image/webp":
		first = firstWebPFrame(photo)
	}
	header, format, err := image.DecodeConfig(bytes.NewReader(first.file))
	if err != nil || min(header.Width, header.Height) <= 0 {
		return decoded{}, unreadable(err)
	}
	header.Width, header.Height = max(header.Width, first.canvas.X), max(header.Height, first.canvas.Y)
	d := decoded{size: image.Pt(header.Width, header.Height)}
	needed := decodedBytes(first.file, header, format)
	switch {
	case hasTooManyPixels(d.size):
		return decoded{}, TooLarge()
	case needed > float64(b.Bytes):
		return decoded{}, errTooHeavy
	}
	defer collect(int64(needed))
	whole, _, err := image.Decode(b.reader(first.file))
	if err != nil || whole.Bounds().Empty() {
		return decoded{}, unreadable(err)
	}
	switch format {
	case "png":
		d.space, d.exif = pngSpace(photo), pngChunk(photo, "eXIf")
	case "webp":
		// Chromium ignores the Exif orientation of a WebP.
		expandRange(whole)
		d.space = colorspace.FromICC(first.profile, 3)
	case "bmp":
		d.space = colorspace.FromICC(bmpProfile(photo), 3)
	}
	part, size := fit(d.size)
	d.pixels = scale(whole, part.Sub(first.offset), size)
	return d, nil
}

// TooLarge returns the error for a photo with too many bytes or pixels.
func TooLarge() error {
	return demes.ProblemOf(demes.CodeBadInput, "The picture is too large",
		demes.Wordsf("Choose one of at most %d MB and %d megapixels.", demes.MaxPhoto>>20, MaxPixels/1_000_000))
}

var (
	errTooHeavy   = demes.Problem(demes.CodeBadInput, "The picture needs too much memory", "Choose a copy with fewer pixels.")
	errOnlyInPage = demes.Problem(demes.CodeBadInput, "This HEIC or AVIF picture must be converted first", "The page does that if the browser can read it. Otherwise save it as a JPEG.")
)

func unreadable(cause error) error {
	return &demes.Error{Code: demes.CodeBadInput, Title: "This file cannot be used as a picture", Detail: "Choose a JPEG, PNG, GIF, WebP or BMP file that is not damaged.", Cause: cause}
}

// decodedBytes returns how much a decoder allocates at most for the pixels of a photo whose header it has read.
func decodedBytes(photo []byte, size image.Config, format string) float64 {
	const margin = 32 // for whole blocks, and for rows that are buffered
	perPixel := 4.0
	switch {
	case format == "png" && string(photo[12:16]) != "IHDR": // the decoder lets other chunks come first
		perPixel = 16
	case format == "png":
		depth, interlaced := photo[24], photo[28] // each pass is a picture of its own first
		perPixel = 4 * float64(max(1, depth/8)) * float64(1+interlaced)
	case format == "webp" && size.ColorModel == color.YCbCrModel:
		perPixel = 2
	case format == "webp": // lossless, or with transparency, which is stored so
		perPixel = 10
	}
	return perPixel * float64(size.Width+margin) * float64(size.Height+margin)
}

// bmpProfile returns the ICC profile that a BMP with a header of version 5 embeds; nil if there is none.
func bmpProfile(file []byte) []byte {
	const headerSize = 124
	header := file[14:]
	if len(header) < headerSize || header[0] != headerSize || string(header[56:60]) != "DEBM" {
		return nil
	}
	return header[min(binary.LittleEndian.Uint32(header[112:]), uint32(len(header))):]
}
