package colorspace

type (
	vector [3]float64
	matrix [3]vector // rows
)

// d50 is the white of ICC's connection space, in XYZ.
var d50 = vector{.9642, 1, .8249}

func (v vector) scaled(by float64) vector { return vector{v[0] * by, v[1] * by, v[2] * by} }

func diagonal(v vector) matrix { return matrix{{0: v[0]}, {1: v[1]}, {2: v[2]}} }

func (m matrix) apply(v vector) (out vector) {
	for i, row := range m {
		out[i] = row[0]*v[0] + row[1]*v[1] + row[2]*v[2]
	}
	return out
}

func (m matrix) times(n matrix) (out matrix) {
	for i, row := range m {
		for j := range 3 {
			out[i][j] = row[0]*n[0][j] + row[1]*n[1][j] + row[2]*n[2][j]
		}
	}
	return out
}

func (m matrix) inverse() (out matrix) {
	for i := range 3 {
		for j := range 3 {
			out[j][i] = m[(i+1)%3][(j+1)%3]*m[(i+2)%3][(j+2)%3] - m[(i+1)%3][(j+2)%3]*m[(i+2)%3][(j+1)%3]
		}
	}
	determinant := m[0][0]*out[0][0] + m[0][1]*out[1][0] + m[0][2]*out[2][0]
	for i, row := range out {
		out[i] = row.scaled(1 / determinant)
	}
	return out
}

// A table is a grid of colours over the unit cube. Its last axis varies fastest.
type table struct {
	points [3]int // on each axis; at least 2
	at     func(index int) vector
}

// lookUp interpolates trilinearly.
func (t *table) lookUp(v vector) vector {
	var weights [3][2]float64
	origin := 0
	for axis, points := range t.points {
		cell, fraction := locate(v[axis], points)
		origin, weights[axis] = origin*points+cell, [2]float64{1 - fraction, fraction}
	}
	var x, y, z float64
	for corner := range 8 {
		i, j, k := corner>>2, corner>>1&1, corner&1
		weight, colour := weights[0][i]*weights[1][j]*weights[2][k], t.at(origin+(i*t.points[1]+j)*t.points[2]+k)
		x, y, z = x+weight*colour[0], y+weight*colour[1], z+weight*colour[2]
	}
	return vector{x, y, z}
}

// locate returns between which of some evenly spaced points x lies, and how far from the lower one.
func locate(x float64, points int) (cell int, fraction float64) {
	position := clamp(x) * float64(points-1)
	cell = min(int(position), points-2)
	return cell, position - float64(cell)
}

// sampled returns the space of a conversion that is too slow to run for each pixel.
func sampled(convert func(vector) vector, toXYZ matrix) *Space {
	const n = 33
	grid := make([]vector, n*n*n)
	for i := range grid {
		grid[i] = convert(vector{float64(i / n / n), float64(i / n % n), float64(i % n)}.scaled(1.0 / (n - 1)))
	}
	return &Space{[3]curve{identity, identity, identity}, &table{[3]int{n, n, n}, func(i int) vector { return grid[i] }}, toXYZ}
}
