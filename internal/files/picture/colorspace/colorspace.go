// Package colorspace converts pixels to sRGB from the colour space that their file names: by an ICC profile, by
// chromaticities and gamma, or by the code points of ITU-T H.273. Colours outside sRGB are clipped, as in browsers.
package colorspace

import (
	"image"
	"math"
)

// A Space says which colours the samples of a picture stand for. nil is sRGB, which is also what an invalid or unknown
// description yields.
type Space struct {
	curves [3]curve // are applied first
	table  *table   // is applied next, if there is one
	toXYZ  matrix   // relative to D50
}

// A curve maps a sample from 0 to 1.
type curve func(float64) float64

// linearLevels is the resolution of linear light. The darkest step of sRGB is 1/3295.
const linearLevels = 1 << 13

// Convert changes the pixels of a picture to sRGB, in place.
func (s *Space) Convert(pixels *image.RGBA) {
	if s == nil {
		return
	}
	var decoded [3][256]float64
	for i := range 3 * 256 {
		decoded[i/256][i%256] = s.curves[i/256](float64(i%256) / 255)
	}
	encoded, m := srgbLevels(), bt709.toXYZ().inverse().times(s.toXYZ)
	for pix := pixels.Pix; len(pix) >= 4; pix = pix[4:] {
		alpha := uint32(pix[3])
		if 0 < alpha && alpha < 255 {
			for i, premultiplied := range pix[:3] {
				pix[i] = byte(min(255, uint32(premultiplied)*255/alpha))
			}
		}
		v := vector{decoded[0][pix[0]], decoded[1][pix[1]], decoded[2][pix[2]]}
		if s.table != nil {
			v = s.table.lookUp(v)
		}
		for i := range 3 {
			light := clamp(m[i][0]*v[0] + m[i][1]*v[1] + m[i][2]*v[2])
			pix[i] = byte(uint32(encoded[int(light*linearLevels+0.5)]) * alpha / 255)
		}
	}
}

// srgbLevels returns the sRGB sample for each level of linear light.
func srgbLevels() []byte {
	levels := make([]byte, 0, linearLevels+1)
	for sample := range 256 {
		for end := clamp(srgb((float64(sample)+0.5)/255)) * linearLevels; float64(len(levels)) <= end; {
			levels = append(levels, byte(sample))
		}
	}
	return levels
}

// clamp limits x to the range from 0 to 1. NaN becomes 0.
func clamp(x float64) float64 {
	switch {
	case x > 1:
		return 1
	case x > 0:
		return x
	}
	return 0
}

func identity(x float64) float64 { return x }

func power(gamma float64) curve { return func(x float64) float64 { return math.Pow(x, gamma) } }

func srgb(x float64) float64 {
	if x < 0.04045 {
		return x / 12.92
	}
	return math.Pow((x+0.055)/1.055, 2.4)
}

// Chromaticities are x and y of white, red, green and blue.
type Chromaticities [8]float64

var bt709 = Chromaticities{.3127, .3290, .64, .33, .30, .60, .15, .06} // also those of sRGB

// FromGamma returns the space in which light is a power of the sample. The zero Chromaticities are those of sRGB.
func FromGamma(gamma float64, c Chromaticities) *Space {
	if c == (Chromaticities{}) {
		c = bt709
	}
	return c.space(power(gamma))
}

func (c Chromaticities) space(transfer curve) *Space {
	m := c.toXYZ()
	if sum := m.apply(vector{1, 1, 1})[1]; math.IsNaN(sum) || math.IsInf(sum, 0) {
		return nil
	}
	return &Space{curves: [3]curve{transfer, transfer, transfer}, toXYZ: m}
}

// toXYZ returns the matrix for linear samples. It adapts white to D50 by the Bradford method (ICC.1, annex E).
func (c Chromaticities) toXYZ() matrix {
	white := vector{c[0] / c[1], 1, (1 - c[0] - c[1]) / c[1]}
	primaries := matrix{{c[2], c[4], c[6]}, {c[3], c[5], c[7]}, {1 - c[2] - c[3], 1 - c[4] - c[5], 1 - c[6] - c[7]}}
	cones := matrix{{.8951, .2664, -.1614}, {-.7502, 1.7135, .0367}, {.0389, -.0685, 1.0296}}
	adapt := cones.inverse().times(diagonal(cones.apply(d50))).times(diagonal(cones.apply(white)).inverse()).times(cones)
	return adapt.times(primaries).times(diagonal(primaries.inverse().apply(white)))
}
