package replicate

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// responseTimeout is how long the peer may take for the next chunk: enough for 50 members that fetch from a home
	// with 1 Mbit/s. A lost connection ends the stream earlier.
	responseTimeout = 2 * time.Minute
	// maxRequest limits the first message of a stream: maxListed files that a device holds and wants.
	maxRequest      = 1 << 20
	maxConfirmation = 4 << 10
	// maxResponse limits a response: the chunk list of the largest file, and a bit for each chunk.
	maxResponse = chunks.MaxFile/chunks.Size*(32+1) + 64
)

// stream reads and writes the file protocol (spec/contents.md#files). Messages and chunks
// follow their length in 4 bytes.
type stream struct {
	wire.Stream
	in *bufio.Reader
}

func newStream(s wire.Stream) *stream { return &stream{Stream: s, in: bufio.NewReader(s)} }

// readUint32 reads a big-endian length or chunk index of 4 bytes.
func (s *stream) readUint32() (int, error) {
	var raw [4]byte
	_, err := io.ReadFull(s.in, raw[:])
	return int(binary.BigEndian.Uint32(raw[:])), err
}

// requestChunk sends a request for the chunk with the given index.
func (s *stream) requestChunk(index int) error {
	_, err := s.Write(binary.BigEndian.AppendUint32(nil, uint32(index)))
	return err
}

// send writes a length-prefixed message.
func (s *stream) send(message []byte) error {
	out := binary.BigEndian.AppendUint32(make([]byte, 0, 4+len(message)), uint32(len(message)))
	_, err := s.Write(append(out, message...))
	return err
}

// receive reads a message of at most limit bytes, into the buffer if it fits.
func (s *stream) receive(buffer []byte, limit int) ([]byte, error) {
	if err := s.SetDeadline(time.Now().Add(responseTimeout)); err != nil {
		return nil, err
	}
	size, err := s.readUint32()
	if err != nil {
		return nil, err
	}
	if size > limit {
		return nil, fmt.Errorf("%d bytes of a file: %w", size, wire.ErrTooLarge)
	}
	if size > len(buffer) {
		buffer = make([]byte, size)
	}
	_, err = io.ReadFull(s.in, buffer[:size])
	return buffer[:size], err
}

// exchange adapts a stream to wire.Exchange, so that another package can continue on it.
type exchange struct{ *stream }

func (e exchange) Send(message []byte) error { return e.send(message) }

func (e exchange) Receive(limit int) ([]byte, error) { return e.receive(nil, limit) }

// bits has one bit for each chunk, the lowest first.
type bits []byte

func (b bits) has(i int) bool { return i/8 < len(b) && b[i/8]>>(i%8)&1 == 1 }

func (b bits) set(i int) { b[i/8] |= 1 << (i % 8) }

// missing returns a bitmap of the chunks, out of count, for which has is false; nil if there are none.
func missing(count int, has func(int) bool) (out bits) {
	for i := range count {
		if !has(i) {
			if out == nil {
				out = make(bits, (count+7)/8)
			}
			out.set(i)
		}
	}
	return out
}
