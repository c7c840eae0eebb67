package colorspace

// A stage is one step from a device's colour to XYZ.
type stage func(vector) vector

// tableSpace reads a tag that converts RGB or CMYK through lookup tables. Of CMYK it uses only the part without black.
func (p *profile) tableSpace(at, inputs int) *Space {
	var stages []stage
	if inputs == 4 {
		stages = append(stages, func(v vector) vector { return vector{1 - v[0], 1 - v[1], 1 - v[2]} })
	}
	switch p.name(at) {
	case "mft1":
		stages = append(stages, p.lut(at+48, inputs, p.number(at+10, 1), 256, 256, 1)...)
	case "mft2":
		stages = append(stages, p.lut(at+52, inputs, p.number(at+10, 1), p.number(at+48, 2), p.number(at+50, 2), 2)...)
	case "mAB ":
		stages = append(stages, p.lutAToB(at, inputs)...)
	default:
		return nil
	}
	if !p.require(p.number(at+8, 1) == inputs && p.number(at+9, 1) == 3) {
		return nil
	}
	scale := vector{2, 2, 2} // XYZ is encoded from 0 to 2
	if p.name(20) == "Lab " {
		stages, scale = append(stages, fromLab), d50
	}
	return sampled(func(v vector) vector {
		for _, next := range stages {
			v = next(v)
		}
		return v
	}, diagonal(scale))
}

// lut reads the input curves, grid and output curves of a lut8Type or lut16Type, whose numbers have size bytes.
func (p *profile) lut(at, inputs, gridPoints, inPoints, outPoints, size int) []stage {
	grid, end := p.grid(at+inputs*inPoints*size, []int{gridPoints, gridPoints, gridPoints, gridPoints}[:inputs], size)
	var in, out [3]curve
	for i := range 3 {
		in[i] = p.sampledCurve(at+i*inPoints*size, inPoints, size)
		out[i] = p.sampledCurve(end+i*outPoints*size, outPoints, size)
	}
	return []stage{perChannel(in), grid, perChannel(out)}
}

// lutAToB reads the stages of a lutAToBType. Its header has their offsets, the last stage first.
func (p *profile) lutAToB(start, inputs int) (stages []stage) {
	const bCurves, affine, clut, aCurves = 12, 16, 24, 28
	for field := aCurves; field >= bCurves; field -= 4 {
		switch at := start + p.number(start+field, 4); {
		case at == start:
		case field == clut:
			points := make([]int, inputs)
			for i := range points {
				points[i] = p.number(at+i, 1)
			}
			grid, _ := p.grid(at+20, points, p.number(at+16, 1))
			stages = append(stages, grid)
		case field == affine:
			m, offset := matrix{p.vector(at), p.vector(at + 12), p.vector(at + 24)}, p.vector(at+36)
			stages = append(stages, func(v vector) vector {
				v = m.apply(v)
				return vector{v[0] + offset[0], v[1] + offset[1], v[2] + offset[2]}
			})
		default:
			var curves [3]curve
			for i := range curves {
				next, size := p.curve(at)
				curves[i], at = next, at+(size+3)&^3
			}
			stages = append(stages, perChannel(curves))
		}
	}
	return stages
}

// grid reads a table with so many points on each axis, and returns it with the offset of its end. A fourth axis stays at 0.
func (p *profile) grid(at int, points []int, size int) (stage, int) {
	length := 3 * size
	for _, n := range points {
		length *= n
		p.require(n >= 2 && p.has(at, length))
	}
	if !p.require(size == 1 || size == 2) {
		return nil, 0
	}
	stride := length / (points[0] * points[1] * points[2])
	t := &table{[3]int(points), func(index int) (v vector) {
		for i := range v {
			v[i] = p.fraction(at+index*stride+i*size, size)
		}
		return v
	}}
	return t.lookUp, at + length
}

func perChannel(c [3]curve) stage {
	return func(v vector) vector { return vector{c[0](v[0]), c[1](v[1]), c[2](v[2])} }
}

// fromLab converts CIELAB, encoded from 0 to 1, to XYZ as fractions of white.
func fromLab(v vector) vector {
	y := (100*v[0] + 16) / 116
	for i, f := range (vector{y + (255*v[1]-128)/500, y, y - (255*v[2]-128)/200}) {
		v[i] = f * f * f
		if f < 6.0/29 {
			v[i] = (f - 4.0/29) * 108 / 841
		}
	}
	return v
}
