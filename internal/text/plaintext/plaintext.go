// Package plaintext reads text as editors, shells and Windows save it, and returns clean
// UTF-8: without a byte order mark, and with "\n" at the end of each line.
//
// It reads UTF-8, and UTF-16 with its byte order mark. It refuses other encodings, and guesses none.
package plaintext

import (
	"bytes"
	"errors"
	"io"
	"unicode/utf8"

	"golang.org/x/text/transform"
)

// ErrEncoding says that the bytes are not text in an encoding of Unicode.
var ErrEncoding = errors.New("the text is not UTF-8 or UTF-16, but perhaps in an older encoding such as Windows-1252 (ANSI); save it as UTF-8")

// ErrWide says that the text has code units of two or four bytes, but not the byte order mark of UTF-16.
var ErrWide = errors.New("the text looks like UTF-32, or like UTF-16 without a byte order mark; save it as UTF-8")

// ErrCutShort says that UTF-16 text ends inside a character.
var ErrCutShort = errors.New("the text is UTF-16, but ends in the middle of a character; save it as UTF-8")

const byteOrderMark = '\ufeff'

// NewReader returns a reader of the text in r. It never waits for more than the end of a
// line, so r may be a terminal or a pipe that stays open. It returns the text before a
// wrong byte, and then ErrEncoding, ErrWide or ErrCutShort.
func NewReader(r io.Reader) io.Reader {
	return &reader{raw: r}
}

// NewLossyReader is NewReader for somebody who looks only for ASCII, such as a link: a byte of
// an older encoding becomes a space.
func NewLossyReader(r io.Reader) io.Reader {
	return &reader{raw: r, lossy: true}
}

type reader struct {
	raw   io.Reader
	lossy bool
	text  io.Reader // once the encoding is known
}

func (r *reader) Read(p []byte) (int, error) {
	if r.text == nil {
		head, err := readHead(r.raw)
		rest := r.raw
		if err != nil {
			rest = ended{err}
		}
		r.text = transform.NewReader(decode(head, rest), &cleaner{lossy: r.lossy})
	}
	return r.text.Read(p)
}

// maxHead is how many bytes are looked at to tell the encoding.
const maxHead = 4096

// readHead reads until it has the end of a line.
func readHead(r io.Reader) ([]byte, error) {
	head := make([]byte, 0, maxHead)
	for len(head) < maxHead {
		n, err := r.Read(head[len(head):maxHead])
		head = head[:len(head)+n]
		if err != nil || bytes.ContainsAny(head[len(head)-n:], "\r\n") {
			return head, err
		}
	}
	return head, nil
}

// ended is a reader that only fails. It also stands in for one that has ended: a terminal would wait for a second end.
type ended struct{ err error }

func (e ended) Read([]byte) (int, error) { return 0, e.err }

// cleaner checks UTF-8, drops the byte order marks at its start and ends lines with "\n".
type cleaner struct {
	lossy   bool
	begun   bool
	afterCR bool
}

func (c *cleaner) Reset() { *c = cleaner{lossy: c.lossy} }

func (c *cleaner) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	for read < len(src) {
		r, size := utf8.DecodeRune(src[read:])
		switch isWrong := r == utf8.RuneError && size == 1; {
		case !atEOF && !utf8.FullRune(src[read:]):
			return written, read, transform.ErrShortSrc
		case isWrong && !c.lossy:
			return written, read, ErrEncoding
		case written+size > len(dst):
			return written, read, transform.ErrShortDst
		case r == byteOrderMark && !c.begun, r == '\n' && c.afterCR:
		case isWrong:
			written += copy(dst[written:], " ")
		case r == '\r':
			written += copy(dst[written:], "\n")
		default:
			written += copy(dst[written:], src[read:read+size])
		}
		c.begun, c.afterCR = c.begun || r != byteOrderMark, r == '\r'
		read += size
	}
	return written, read, nil
}
