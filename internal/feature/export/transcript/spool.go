package transcript

import (
	"bytes"
	"compress/flate"
	"io"
)

// spool holds lines in memory, compressed. A page has the imported past twice, and both copies must agree even if an
// import is deleted while the page is written.
type spool struct {
	compressed bytes.Buffer
	writer     *flate.Writer // it cannot fail, since it writes to memory
	size       int64
}

func (s *spool) add(line []byte) {
	if s.writer == nil {
		s.writer, _ = flate.NewWriter(&s.compressed, flate.BestSpeed)
	}
	n, _ := s.writer.Write(append(line, '\n'))
	s.size += int64(n)
}

// open returns a reader of the lines so far.
func (s *spool) open() io.Reader {
	if s.writer != nil {
		_ = s.writer.Flush()
	}
	return io.LimitReader(flate.NewReader(bytes.NewReader(s.compressed.Bytes())), s.size)
}
