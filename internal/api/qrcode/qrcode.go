// Package qrcode draws a text as a QR code, for a page or for a terminal.
package qrcode

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"rsc.io/qr"
	"rsc.io/qr/coding"
)

// quiet is the white border that readers need, in modules (ISO/IEC 18004 §9.1).
const quiet = 4

// shortQR is how many bytes get more redundancy. A camera reads longer texts better from fewer,
// larger modules, as a screen has no scratches.
const shortQR = 256

// qrCode encodes a text in the smallest code that holds it.
func qrCode(text string) (*qr.Code, error) {
	level := qr.M
	if len(text) > shortQR {
		level = qr.L
	}
	encode := qr.Encode
	if utf8.RuneCountInString(text) < len(text) {
		encode = encodeUTF8
	}
	code, err := encode(text, level)
	if err != nil {
		return nil, fmt.Errorf("draw QR code of %d bytes: %w", len(text), err)
	}
	return code, nil
}

// inUTF8 is the header that names a code's character set (ECI 26). Without it, readers guess.
type inUTF8 struct{}

func (inUTF8) Check() error            { return nil }
func (inUTF8) Bits(coding.Version) int { return 12 }

func (inUTF8) Encode(b *coding.Bits, _ coding.Version) {
	b.Write(0b0111, 4)
	b.Write(26, 8)
}

// encodeUTF8 is qr.Encode with that header.
func encodeUTF8(text string, level qr.Level) (*qr.Code, error) {
	header, data := inUTF8{}, coding.String(text)
	for version := coding.Version(coding.MinVersion); version <= coding.MaxVersion; version++ {
		if header.Bits(version)+data.Bits(version) > 8*version.DataBytes(coding.Level(level)) {
			continue
		}
		plan, err := coding.NewPlan(version, coding.Level(level), 0)
		if err != nil {
			return nil, err
		}
		code, err := plan.Encode(header, data)
		if err != nil {
			return nil, err
		}
		return &qr.Code{Bitmap: code.Bitmap, Size: code.Size, Stride: code.Stride, Scale: 1}, nil
	}
	return nil, errors.New("the text is too long")
}

// SVG draws a text as one crisp SVG image, black on white whatever the theme:
// many readers refuse inverted codes.
func SVG(text string) (string, error) {
	code, err := qrCode(text)
	if err != nil {
		return "", err
	}
	var out strings.Builder
	size := code.Size + 2*quiet
	fmt.Fprintf(&out, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" shape-rendering="crispEdges">`, size, size)
	fmt.Fprintf(&out, `<path fill="#fff" d="M0 0h%dv%dH0z"/><path fill="#000" d="`, size, size)
	for y := range code.Size {
		for x := 0; x < code.Size; x++ {
			width := 0
			for code.Black(x+width, y) {
				width++
			}
			if width > 0 {
				fmt.Fprintf(&out, "M%d %dh%dv1h-%dz", x+quiet, y+quiet, width, width)
				x += width
			}
		}
	}
	out.WriteString(`"/></svg>`)
	return out.String(), nil
}

// Text draws a text for a terminal, two modules per character. It paints the
// light modules, so that it is right on a dark background and sets its own
// colours where escapes are allowed.
func Text(text string) (string, error) {
	code, err := qrCode(text)
	if err != nil {
		return "", err
	}
	var out strings.Builder
	for y := -quiet; y < code.Size+quiet; y += 2 {
		for x := -quiet; x < code.Size+quiet; x++ {
			out.WriteString(halfBlock(!code.Black(x, y), !code.Black(x, y+1)))
		}
		out.WriteByte('\n')
	}
	return out.String(), nil
}

func halfBlock(upper, lower bool) string {
	switch {
	case upper && lower:
		return "█"
	case upper:
		return "▀"
	case lower:
		return "▄"
	}
	return " "
}
