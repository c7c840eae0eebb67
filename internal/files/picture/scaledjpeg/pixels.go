package scaledjpeg

import (
	"encoding/binary"
	"image/color"
	"math"
)

// maxBlockSide is how many pixels wide a block becomes at most: eight samples, each for four pixels.
const maxBlockSide = 32

// cosines returns the basis of the inverse DCT (A.3.3) by frequency, at evenly spaced points of a block. Fewer than
// eight points scale it down, and more interpolate a subsampled component.
func cosines(points int) (basis [8][maxBlockSide]float32) {
	for x := range points {
		basis[0][x] = math.Sqrt2 / 4
		for u := 1; u < 8; u++ {
			basis[u][x] = float32(math.Cos(float64((2*x+1)*u)*math.Pi/float64(2*points)) / 2)
		}
	}
	return basis
}

// An idct turns the stored blocks of one component into samples.
type idct struct {
	side          int // of a stored block
	width, height int // of its samples
	steps         [64]float32
	across, down  [8][maxBlockSide]float32
	rows          [8][maxBlockSide]float32 // the result of the horizontal pass
}

// inverseDCT writes the samples of a plane to every fourth byte of pix.
func (d *decoder) inverseDCT(p *plane, pix []byte, stride int) error {
	n := d.eighths
	t := idct{side: n, width: n * d.file.sampling.X / p.sampling.X, height: n * d.file.sampling.Y / p.sampling.Y}
	t.across, t.down = cosines(t.width), cosines(t.height)
	for k, slot := range d.slots {
		switch {
		case slot < 0:
		case len(p.steps) == 64:
			t.steps[slot] = float32(p.steps[k])
		default:
			t.steps[slot] = float32(binary.BigEndian.Uint16(p.steps[2*k:]))
		}
	}
	for y := range p.blocks.Y {
		if err := d.expired(); err != nil {
			return err
		}
		for x := range p.blocks.X {
			t.transform(p.coefficients[(y*p.blocks.X+x)*n*n:], pix[y*t.height*stride+4*x*t.width:], stride)
		}
	}
	return nil
}

func (t *idct) transform(block []int16, pix []byte, stride int) {
	used := 0 // the rows after these are zero
	for v := range t.side {
		row := t.rows[v][:t.width]
		clear(row)
		for u, coefficient := range block[v*t.side:][:t.side] {
			if coefficient != 0 {
				used = v + 1
				amplitude := float32(coefficient) * t.steps[v*t.side+u]
				for x := range row {
					row[x] += amplitude * t.across[u][x]
				}
			}
		}
	}
	for y := range t.height {
		for x := range t.width {
			sample := float32(128.5) // the level shift, and rounding
			for v := range used {
				sample += t.rows[v][x] * t.down[v][y]
			}
			pix[y*stride+4*x] = byte(max(0, min(int32(sample), 255)))
		}
	}
}

// isYCbCr reports whether the first three components are luma and chroma.
func (f *File) isYCbCr() bool {
	switch c := f.components; {
	case len(c) == 3 && f.hasJFIF:
		return true
	case f.adobe != nil:
		return f.adobe[11] != 0
	default:
		return len(c) == 3 && string([]byte{c[0].id, c[1].id, c[2].id}) != "RGB"
	}
}

// convertToRGB replaces the components of each pixel with opaque RGBA.
func (f *File) convertToRGB(pix []byte) {
	isYCbCr, channels := f.isYCbCr(), f.Channels()
	for ; len(pix) >= 4; pix = pix[4:] {
		if channels == 1 {
			pix[1], pix[2] = pix[0], pix[0]
		} else if isYCbCr {
			pix[0], pix[1], pix[2] = color.YCbCrToRGB(pix[0], pix[1], pix[2])
		}
		if channels == 4 { // inks are stored inverted, except for the colours of YCCK
			for i, light := range pix[:3] {
				if isYCbCr {
					light = 255 - light
				}
				pix[i] = byte(int(light) * int(pix[3]) / 255)
			}
		}
		pix[3] = 0xff
	}
}
