package colorspace

import "math"

// A profile is in the format of ICC.1. Reading beyond its end yields zeros and makes it invalid.
type profile struct {
	data    []byte
	invalid bool
}

// FromICC returns the space of an ICC profile, for a picture that was stored with 1, 3 or 4 channels.
//
// With 4, the pixels must have their black ink multiplied into the other three, as Chromium does before it applies a profile.
func FromICC(data []byte, channels int) *Space {
	p := &profile{data: data}
	model := p.name(16)
	fits := model == "RGB " && channels != 4 || model == "GRAY" && channels == 1 || model == "CMYK" && channels == 4
	if !fits || p.name(36) != "acsp" {
		return nil
	}
	if at := p.tag("cicp"); at != 0 {
		if s := FromCICP([]byte(p.name(at + 8))); s != nil {
			return s
		}
	}
	var s *Space
	switch {
	case model == "GRAY":
		grey, _ := p.curve(p.tag("kTRC"))
		s = bt709.space(grey)
	case p.tag("A2B0") != 0:
		s = p.tableSpace(p.tag("A2B0"), max(3, channels))
	default:
		s = p.matrixSpace()
	}
	if p.invalid {
		return nil
	}
	return s
}

// require makes the profile invalid unless ok, and reports whether it is still valid.
func (p *profile) require(ok bool) bool {
	p.invalid = p.invalid || !ok
	return !p.invalid
}

func (p *profile) has(at, size int) bool {
	return p.require(at >= 0 && size >= 0 && size <= len(p.data)-at)
}

// number reads a big-endian integer of size bytes.
func (p *profile) number(at, size int) (n int) {
	if p.has(at, size) {
		for _, b := range p.data[at : at+size] {
			n = n<<8 | int(b)
		}
	}
	return n
}

// fraction reads one or two bytes as a number from 0 to 1.
func (p *profile) fraction(at, size int) float64 {
	return float64(p.number(at, size)) / float64(int(1)<<(8*size)-1)
}

// fixed reads an s15Fixed16Number.
func (p *profile) fixed(at int) float64 { return float64(int32(p.number(at, 4))) / (1 << 16) }

func (p *profile) vector(at int) (v vector) {
	for i := range v {
		v[i] = p.fixed(at + 4*i)
	}
	return v
}

func (p *profile) name(at int) string {
	if !p.has(at, 4) {
		return ""
	}
	return string(p.data[at : at+4])
}

// tag returns the offset of a tag; 0 if there is none.
func (p *profile) tag(name string) int {
	for i := 0; i < p.number(128, 4); i++ {
		if entry := 132 + 12*i; p.name(entry) == name {
			return p.number(entry+4, 4)
		}
	}
	return 0
}

func (p *profile) matrixSpace() *Space {
	s := new(Space)
	for i, channel := range []string{"r", "g", "b"} {
		s.curves[i], _ = p.curve(p.tag(channel + "TRC"))
		at := p.tag(channel + "XYZ")
		p.require(p.name(at) == "XYZ ")
		for row, value := range p.vector(at + 8) {
			s.toXYZ[row][i] = value
		}
	}
	return s
}

// curve reads a curveType or a parametricCurveType, and returns it with its size in bytes.
func (p *profile) curve(at int) (curve, int) {
	if p.name(at) == "para" {
		return p.parametricCurve(at)
	}
	p.require(p.name(at) == "curv")
	switch points := p.number(at+8, 4); points {
	case 0:
		return identity, 12
	case 1:
		return power(float64(p.number(at+12, 2)) / 256), 14
	default:
		return p.sampledCurve(at+12, points, 2), 12 + 2*points
	}
}

func (p *profile) sampledCurve(at, points, size int) curve {
	p.require(points >= 2 && p.has(at, points*size))
	return func(x float64) float64 {
		cell, fraction := locate(x, points)
		return (1-fraction)*p.fraction(at+cell*size, size) + fraction*p.fraction(at+(cell+1)*size, size)
	}
}

func (p *profile) parametricCurve(at int) (curve, int) {
	kind, counts := p.number(at+8, 2), []int{1, 3, 4, 5, 7}
	if !p.require(kind < len(counts)) {
		return identity, 0
	}
	v := [7]float64{1: 1}
	for i := range counts[kind] {
		v[i] = p.fixed(at + 12 + 4*i)
	}
	g, a, b, c, d, e, f := v[0], v[1], v[2], v[3], v[4], v[5], v[6]
	if kind == 1 || kind == 2 {
		c, d, e, f = 0, -b/a, c, c
	}
	return func(x float64) float64 {
		if x < d {
			return c*x + f
		}
		return math.Pow(max(0, a*x+b), g) + e
	}, 12 + 4*counts[kind]
}
