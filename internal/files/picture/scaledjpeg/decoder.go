package scaledjpeg

import (
	"encoding/binary"
	"image"
)

const (
	maxTables = 4   // of each kind
	maxScans  = 100 // encoders write about ten, and a dozen bytes can cost a pass over all blocks

	maxMissingPercent = 1 // of the blocks, in a file that has lost its last bytes. They become grey
)

// A decoder collects the coefficients of all scans.
type decoder struct {
	file    *File
	eighths int
	expired func() error
	slots   [64]int // by zigzag index: a coefficient's place in its stored block; -1 if it is dropped
	planes  []*plane

	quantizers [maxTables][]byte     // 64 steps of one or two bytes
	huffmans   [2][maxTables]huffman // DC and AC
	restart    int                   // MCUs between restart markers; 0 if there are none
}

// A plane holds the coefficients of one component.
type plane struct {
	component
	blocks       image.Point
	coefficients []int16  // eighths² for each block, row by row
	nonzero      []uint64 // for each block, a bit by zigzag index. Parsing a refinement needs it for dropped coefficients too
	steps        []byte   // the quantization table at the time of its first scan
	complete     bool     // its DC coefficients have been read
}

func newDecoder(f *File, eighths int, expired func() error) *decoder {
	d := &decoder{file: f, eighths: eighths, expired: expired, slots: zigzagSlots(eighths)}
	for _, c := range f.components {
		p := &plane{component: c, blocks: f.blocks(c)}
		p.coefficients = make([]int16, area(p.blocks.Mul(eighths)))
		if f.refinesAC(eighths) {
			p.nonzero = make([]uint64, area(p.blocks))
		}
		d.planes = append(d.planes, p)
	}
	return d
}

// zigzagSlots maps the zigzag order (figure A.6) to a block that has only the first side rows and columns.
func zigzagSlots(side int) (slots [64]int) {
	k := 0
	for diagonal := range 15 {
		for i := max(0, diagonal-7); i <= min(diagonal, 7); i++ {
			x, y := i, diagonal-i
			if diagonal%2 == 1 {
				x, y = y, x
			}
			slots[k] = -1
			if max(x, y) < side {
				slots[k] = y*side + x
			}
			k++
		}
	}
	return slots
}

func (d *decoder) readScans() (err error) {
	scans := 0
	for marker, body, rest := nextSegment(d.file.data); marker != eoi && err == nil && !d.isDone(); marker, body, rest = nextSegment(rest) {
		switch {
		case marker == dqt:
			err = d.parseQuantizers(body)
		case marker == dht:
			err = d.parseHuffmans(body)
		case marker == dri && len(body) == 2:
			d.restart = int(binary.BigEndian.Uint16(body))
		case marker == sos && scans == maxScans:
			err = errScan
		case marker == sos:
			scans++
			rest, err = d.readScan(body, rest)
		}
	}
	return err
}

// isDone reports whether no later scan can add anything. Phones append other pictures and videos.
func (d *decoder) isDone() bool {
	for _, p := range d.planes {
		if !p.complete {
			return false
		}
	}
	return !d.file.progressive
}

func (d *decoder) parseQuantizers(body []byte) error {
	for len(body) > 0 {
		precision, id := body[0]>>4, body[0]&15
		end := 1 + 64<<precision
		if precision > 1 || id >= maxTables || end > len(body) {
			return errTable
		}
		d.quantizers[id], body = body[1:end], body[end:]
	}
	return nil
}

func (d *decoder) parseHuffmans(body []byte) (err error) {
	for len(body) > 0 && err == nil {
		class, id := body[0]>>4, body[0]&15
		if class > 1 || id >= maxTables {
			return errTable
		}
		body, err = d.huffmans[class][id].parse(body[1:])
	}
	return err
}

// readScan decodes the data after a scan header, and returns what it has not read.
func (d *decoder) readScan(header, data []byte) ([]byte, error) {
	s, err := d.parseScan(header)
	if err != nil || s.first > 0 && d.eighths == 1 {
		return data, err
	}
	s.reset(data)
	done, total := 0, s.mcus.X*s.mcus.Y
	for ; done < total; done++ {
		column, row := done%s.mcus.X, done/s.mcus.X
		if column == 0 {
			if err := d.expired(); err != nil {
				return nil, err
			}
		}
		if d.restart > 0 && done > 0 && done%d.restart == 0 {
			marker, rest := nextMarker(s.in.data)
			if marker < rst0 || marker > rst7 {
				break
			}
			s.reset(rest)
		}
		s.readMCU(column, row)
		if s.in.overran() {
			break
		}
	}
	if isFirstDC := s.first == 0 && !s.refines; isFirstDC && total-done <= total/100*maxMissingPercent {
		for _, p := range s.parts {
			p.complete = true
		}
	}
	return s.in.data, nil
}
