package scaledjpeg

import (
	"image"
	"math/bits"
	"slices"
)

// A scan is one pass over the blocks of some components.
type scan struct {
	parts       []*part
	mcus        image.Point
	first, last int  // the band of coefficients, by zigzag index
	shift       byte // the lowest bit of a coefficient that it carries
	refines     bool // it carries only that bit
	slots       *[64]int
	blockSize   int

	in     bitReader
	eobRun int // how many more blocks have no new coefficient
}

// A part is a component within a scan.
type part struct {
	*plane
	dc, ac    *huffman
	perMCU    image.Point // blocks
	predictor int16       // the previous DC coefficient
}

// parseScan reads a scan header (B.2.3).
func (d *decoder) parseScan(header []byte) (*scan, error) {
	if len(header) < 6 || len(header) != 4+2*int(header[0]) {
		return nil, errScan
	}
	f, band := d.file, header[len(header)-3:]
	s := &scan{mcus: f.mcus(), last: 63, slots: &d.slots, blockSize: d.eighths * d.eighths}
	if f.progressive {
		s.first, s.last, s.refines, s.shift = int(band[0]), int(band[1]), band[2]>>4 != 0, band[2]&15
		isDC := s.first == 0 && s.last == 0
		isAC := 0 < s.first && s.first <= s.last && s.last <= 63 && header[0] == 1
		if !isDC && !isAC {
			return nil, errScan
		}
	}
	unused := slices.Clone(d.planes)
	for entry := range slices.Chunk(header[1:len(header)-3], 2) {
		at := slices.IndexFunc(unused, func(p *plane) bool { return p != nil && p.id == entry[0] })
		dc, ac := entry[1]>>4, entry[1]&15
		if at < 0 || max(dc, ac) >= maxTables {
			return nil, errScan
		}
		p := &part{plane: unused[at], dc: &d.huffmans[0][dc], ac: &d.huffmans[1][ac], perMCU: unused[at].sampling}
		if p.steps == nil {
			p.steps = d.quantizers[p.quantizer]
		}
		lacksDC := s.first == 0 && !s.refines && p.dc.symbols == nil
		lacksAC := s.last > 0 && p.ac.symbols == nil
		if p.steps == nil || lacksDC || lacksAC {
			return nil, errTable
		}
		s.parts, unused[at] = append(s.parts, p), nil
	}
	if p := s.parts[0]; len(s.parts) == 1 { // not interleaved (A.2.2)
		p.perMCU = image.Pt(1, 1)
		s.mcus = image.Pt(ceilDiv(f.Size.X*p.sampling.X, 8*f.sampling.X), ceilDiv(f.Size.Y*p.sampling.Y, 8*f.sampling.Y))
	}
	return s, nil
}

// reset begins a restart interval.
func (s *scan) reset(data []byte) {
	s.in, s.eobRun = bitReader{data: data}, 0
	for _, p := range s.parts {
		p.predictor = 0
	}
}

func (s *scan) readMCU(column, row int) {
	for _, p := range s.parts {
		for y := range p.perMCU.Y {
			for x := range p.perMCU.X {
				s.readBlock(p, (row*p.perMCU.Y+y)*p.blocks.X+column*p.perMCU.X+x)
			}
		}
	}
}

func (s *scan) readBlock(p *part, index int) {
	block := p.coefficients[index*s.blockSize:][:s.blockSize]
	switch {
	case s.first > 0 && s.refines:
		p.nonzero[index] = s.refineAC(p.ac, block, p.nonzero[index])
	case s.first > 0:
		p.nonzero[index] |= s.readAC(p.ac, block)
	case s.refines:
		block[0] |= int16(s.in.bits(1)) << s.shift
	default:
		_, size := s.in.symbol(p.dc)
		p.predictor += s.in.signed(size)
		block[0] = p.predictor << s.shift
		s.readAC(p.ac, block)
	}
}

// zeroRun is the run that, without a coefficient, stands for 16 zeros. The others end the block.
const zeroRun = 15

// readAC reads the AC coefficients of the band (F.2.2.2, G.1.2.2), and returns which of them are nonzero.
func (s *scan) readAC(table *huffman, block []int16) (nonzero uint64) {
	if s.eobRun > 0 {
		s.eobRun--
		return 0
	}
	for k := max(1, s.first); k <= s.last; k++ {
		run, size := s.in.symbol(table)
		if size == 0 && run != zeroRun {
			if s.first > 0 {
				s.eobRun = 1<<run + s.in.bits(run) - 1
			}
			break
		}
		k += run
		nonzero |= s.store(block, k, s.in.signed(size))
	}
	return nonzero
}

// store sets coefficient k unless it is dropped, and returns its bit if it is nonzero.
func (s *scan) store(block []int16, k int, value int16) uint64 {
	if k > s.last || value == 0 {
		return 0
	}
	if slot := s.slots[k]; slot >= 0 {
		block[slot] = value << s.shift
	}
	return 1 << k
}

// refineAC reads one more bit of each AC coefficient of the band (G.1.2.3), and returns the updated nonzero.
func (s *scan) refineAC(table *huffman, block []int16, nonzero uint64) uint64 {
	unread := upTo(s.last) &^ upTo(s.first-1)
	for s.eobRun == 0 && unread != 0 {
		run, size := s.in.symbol(table)
		if size == 0 && run != zeroRun {
			s.eobRun = 1<<run + s.in.bits(run)
			break
		}
		value := s.in.signed(min(size, 1))
		zeros := unread &^ nonzero // a run counts only these
		for range run {
			zeros &= zeros - 1
		}
		k := bits.TrailingZeros64(zeros)
		s.correct(block, nonzero&unread&upTo(k))
		nonzero |= s.store(block, k, value)
		unread &^= upTo(k)
	}
	s.correct(block, nonzero&unread)
	s.eobRun = max(0, s.eobRun-1)
	return nonzero
}

// correct reads a bit for each coefficient of a set, and adds it to the magnitude.
func (s *scan) correct(block []int16, set uint64) {
	for ; set != 0; set &= set - 1 {
		bit := int16(s.in.bits(1)) << s.shift
		switch slot := s.slots[bits.TrailingZeros64(set)]; {
		case slot < 0:
		case block[slot] < 0:
			block[slot] -= bit
		default:
			block[slot] += bit
		}
	}
}

// upTo returns the set of bits 0 to k.
func upTo(k int) uint64 { return 2<<k - 1 }
