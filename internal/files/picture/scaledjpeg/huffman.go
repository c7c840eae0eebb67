package scaledjpeg

// A huffman table decodes canonical codes of 1 to 16 bits (annex C).
type huffman struct {
	symbols []byte
	short   [256]struct{ length, symbol byte } // the codes of up to 8 bits, by the next 8 bits
	end     [17]int                            // by length: the last code plus one
	offset  [17]int                            // by length: a symbol's index minus its code
}

// parse reads one table (B.2.4.2), and returns what follows it.
func (h *huffman) parse(data []byte) ([]byte, error) {
	if len(data) < 16 {
		return nil, errTable
	}
	*h = huffman{symbols: data[16:]}
	code, index := 0, 0
	for length := 1; length <= 16; length++ {
		count := int(data[length-1])
		if code+count > 1<<length || index+count > len(h.symbols) {
			return nil, errTable
		}
		h.end[length], h.offset[length] = code+count, index-code
		if spare := 8 - length; spare >= 0 {
			for next := code << spare; next < (code+count)<<spare; next++ {
				h.short[next].length, h.short[next].symbol = byte(length), h.symbols[next>>spare+h.offset[length]]
			}
		}
		code, index = (code+count)<<1, index+count
	}
	return h.symbols[index:], nil
}

// A bitReader reads entropy-coded data. From the next marker on, it returns zeros.
type bitReader struct {
	data    []byte
	buffer  uint64 // the next bit is the highest
	count   int    // of bits in the buffer
	padding int    // how many zeros were appended
}

// overran reports whether more bits were read than the data has.
func (r *bitReader) overran() bool { return r.padding > r.count }

func (r *bitReader) fill() {
	for ; r.count <= 56; r.count += 8 {
		var next byte
		switch {
		case len(r.data) > 0 && r.data[0] != 0xff:
			next, r.data = r.data[0], r.data[1:]
		case len(r.data) > 1 && r.data[1] == 0:
			next, r.data = 0xff, r.data[2:]
		default:
			r.padding += 8
		}
		r.buffer |= uint64(next) << (56 - r.count)
	}
}

func (r *bitReader) skip(n int) { r.buffer, r.count = r.buffer<<uint(n), r.count-n }

// bits reads a number of up to 16 bits.
func (r *bitReader) bits(n int) int {
	if r.count < n {
		r.fill()
	}
	value := int(r.buffer >> uint(64-n))
	r.skip(n)
	return value
}

// signed reads a coefficient of n bits (F.2.2.1).
func (r *bitReader) signed(n int) int16 {
	value := r.bits(n)
	if value < 1<<n>>1 {
		value -= 1<<n - 1
	}
	return int16(value)
}

// symbol reads a code, and returns the halves of its symbol. An unknown code ends the block, as in browsers.
func (r *bitReader) symbol(h *huffman) (run, size int) {
	if r.count < 16 {
		r.fill()
	}
	if short := h.short[r.buffer>>56]; short.length > 0 {
		r.skip(int(short.length))
		return int(short.symbol >> 4), int(short.symbol & 15)
	}
	for length := 9; length <= 16; length++ {
		if code := int(r.buffer >> (64 - length)); code < h.end[length] {
			r.skip(length)
			symbol := h.symbols[code+h.offset[length]]
			return int(symbol >> 4), int(symbol & 15)
		}
	}
	r.skip(16)
	return 0, 0
}
