package plaintext

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// decode returns a reader of a text as UTF-8. head is its beginning, and rest what follows.
//
// unicode.BOMOverride does not fit: it waits for a third byte, which the answer "y\n" lacks.
func decode(head []byte, rest io.Reader) io.Reader {
	all := io.MultiReader(bytes.NewReader(head), rest)
	begins := func(mark string) bool { return bytes.HasPrefix(head, []byte(mark)) }
	switch {
	case begins("\xff\xfe\x00\x00"), begins("\x00\x00\xfe\xff"): // UTF-32
		return ended{ErrWide}
	case begins("\xff\xfe"), begins("\xfe\xff"):
		return unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM).NewDecoder().Reader(&wholeUnits{r: all})
	case isWide(head):
		return ended{ErrWide}
	}
	return all
}

// isWide reports whether the first line looks like UTF-16 or UTF-32 without a mark, which can be valid UTF-8 too.
// It then has a space or a line end of two bytes, or a control character in most pairs of bytes.
func isWide(head []byte) bool {
	withControl, pairs := 0, 0
	for pair := range slices.Chunk(head, 2) {
		low, high := slices.Min(pair), slices.Max(pair)
		if low == 0 && strings.ContainsRune(" \r\n", rune(high)) {
			return true
		}
		if bytes.ContainsAny(pair, "\r\n") {
			break
		}
		pairs++
		if len(pair) == 2 && low < '\t' {
			withControl++
		}
	}
	return withControl > pairs/2
}

// wholeUnits fails at an end inside a code unit of UTF-16, which the decoder would show as U+FFFD.
type wholeUnits struct {
	r    io.Reader
	over int
}

func (w *wholeUnits) Read(p []byte) (int, error) {
	n, err := w.r.Read(p)
	w.over = (w.over + n) % 2
	if w.over > 0 && errors.Is(err, io.EOF) {
		err = ErrCutShort
	}
	return n, err
}
