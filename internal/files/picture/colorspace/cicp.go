package colorspace

import "math"

// codedPrimaries is table 2 of H.273.
var codedPrimaries = map[byte]Chromaticities{
	1:  bt709,
	4:  {.310, .316, .67, .33, .21, .71, .14, .08},
	5:  {.3127, .3290, .64, .33, .29, .60, .15, .06},
	6:  {.3127, .3290, .630, .340, .310, .595, .155, .070},
	7:  {.3127, .3290, .630, .340, .310, .595, .155, .070},
	9:  {.3127, .3290, .708, .292, .170, .797, .131, .046}, // BT.2020
	11: {.314, .351, .680, .320, .265, .690, .150, .060},
	12: {.3127, .3290, .680, .320, .265, .690, .150, .060}, // Display P3
}

// FromCICP returns the space of four code points: primaries, transfer function, matrix and range.
func FromCICP(codes []byte) *Space {
	isFullRangeRGB := len(codes) == 4 && codes[2] == 0 && codes[3] == 1
	if !isFullRangeRGB {
		return nil
	}
	c, known := codedPrimaries[codes[0]]
	if !known {
		return nil
	}
	switch codes[1] {
	case 1, 6, 14, 15: // video, on a display of BT.1886
		return c.space(power(2.4))
	case 4:
		return c.space(power(2.2))
	case 5:
		return c.space(power(2.8))
	case 8:
		return c.space(identity)
	case 13:
		return c.space(srgb)
	case 16:
		return sampled(func(v vector) vector { return toneMap(pq(v)) }, c.toXYZ())
	case 18:
		return sampled(func(v vector) vector { return toneMap(hlg(v)) }, c.toXYZ())
	}
	return nil
}

// The luminances that are assumed for HDR, in nits.
const (
	whiteNits = 203
	peakNits  = 1000
)

// pq returns the nits of a colour under the perceptual quantizer of BT.2100.
func pq(v vector) vector {
	for i, x := range v {
		p := math.Pow(x, 1/78.84375)
		v[i] = 10000 * math.Pow(max(0, p-0.8359375)/(18.8515625-18.6875*p), 1/0.1593017578125)
	}
	return v
}

// hlg returns the nits of a colour under the hybrid log-gamma of BT.2100.
func hlg(v vector) vector {
	for i, x := range v {
		v[i] = x * x / 3
		if x > 0.5 {
			v[i] = (math.Exp((x-0.55991073)/0.17883277) + 0.28466892) / 12
		}
	}
	return v.scaled(peakNits * math.Pow(.2627*v[0]+.6780*v[1]+.0593*v[2], 0.2))
}

// toneMap compresses nits to the range from 0 to 1. White becomes one half, and highlights roll off above it. This
// approximates what Chromium shows on a screen without HDR.
func toneMap(v vector) vector {
	const headroom = float64(peakNits)/whiteNits - 1
	brightest := max(1, max(v[0], v[1], v[2])/whiteNits)
	excess := min(brightest-1, headroom)
	mapped := (1 + excess/(1+excess-excess/headroom)) / 2
	return v.scaled(mapped / brightest / whiteNits)
}
