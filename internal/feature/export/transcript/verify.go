package transcript

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/humanparse"
	"github.com/demes-chat/demes/internal/text/plaintext"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// MaxFile limits a file, in bytes of UTF-8. MaxEntries usual messages take two thirds of it.
	MaxFile = 2_000_000_000
	// maxPiece limits one entry, and one piece of a page. The longest text takes a twentieth of
	// it, and the rest is for a poll in which hundreds choose everything.
	maxPiece = 4 << 20
)

// These errors say why a file cannot be judged. It is neither genuine nor changed.
var (
	ErrNoExport = errors.New("it is no export of DeMes, or it was saved without its proof, as in a PDF, a text, an archive or a single-file web page")
	ErrCutOff   = errors.New("its end is missing, as after an interrupted download")
	ErrTooLarge = fmt.Errorf("it is larger than an export can be, which has up to %d entries and %s", MaxEntries, humanparse.SizeText(MaxFile))
	ErrRestyled = errors.New("its proof is good, but a program has rewritten the layout of the page, which may now show something else")
	ErrEncoding = errors.New("a program has read or saved it in an older encoding such as Windows-1252 (ANSI), which garbles its letters")
	ErrWide     = errors.New("it looks like UTF-32, or like UTF-16 without a byte order mark")
	ErrUnread   = errors.New("it cannot be read")
)

var errShown = errors.New("the text that people see was changed: the proof says something else")

// Check verifies a file in memory, as Verify does, and keeps its proofs.
func Check(file []byte) (*Transcript, error) { return verify(bytes.NewReader(file), true) }

// Verify reads and verifies a file of any kind, however it was saved. It stops at the first
// entry that is wrong. Problem explains its errors. It keeps what the entries show, and not their proofs.
func Verify(file io.Reader) (*Transcript, error) { return verify(file, false) }

// VerifyFolder is like Verify for an archive that was unpacked.
func VerifyFolder(folder fs.FS) (*Transcript, error) {
	all, err := listFolder(folder)
	if err != nil {
		return nil, err
	}
	return verifyArchive(all, false)
}

// VerifyStream is like Verify for a stream that has declared its size. If that is too large, it reads only the first bytes.
func VerifyStream(stream io.Reader, size int64) (*Transcript, error) {
	buffered := bufio.NewReader(stream)
	magic, err := buffered.Peek(len(zipMagic))
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, fmt.Errorf("%w: %w", ErrUnread, err)
	case string(magic) == zipMagic && size > maxBuffered:
		return nil, errLargeStream
	case size > 2*MaxFile: // UTF-16 takes twice the bytes
		return nil, ErrTooLarge
	}
	return Verify(buffered)
}

func verify(file io.Reader, keep bool) (*Transcript, error) {
	buffered := bufio.NewReader(file)
	magic, err := buffered.Peek(len(zipMagic))
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: %w", ErrUnread, err)
	}
	if string(magic) != zipMagic {
		return verifyText(buffered, keep, readLines, readPage)
	}
	archive, err := openArchive(file, buffered)
	if err != nil {
		return nil, err
	}
	return verifyArchive(listZip(archive), keep)
}

// textReader verifies one kind of text. If keep is set, the transcript retains the proofs.
type textReader func(text *bufio.Reader, keep bool) (*Transcript, error)

// verifyText verifies a file that begins like JSON with read, and one that begins like a page with readMarkup.
func verifyText(file io.Reader, keep bool, read, readMarkup textReader) (*Transcript, error) {
	source := &source{from: plaintext.NewReader(file), left: MaxFile}
	text := bufio.NewReader(source)
	switch first := skipSpace(text); {
	case errors.Is(source.err, ErrWide):
		return nil, ErrWide
	case first == '<':
		read = readMarkup
	case first != '{' && first != '[' && !errors.Is(source.err, ErrUnread):
		return nil, ErrNoExport
	}
	m, err := read(text, keep)
	looksDifferent := errors.Is(err, errShown) || errors.Is(err, ErrRestyled)
	mayBeEncoding := err != nil && !errors.Is(err, ErrNoExport) && !errors.Is(err, wire.ErrNewer)
	switch {
	case source.err != nil: // whatever is wrong with the text may follow from it
		return nil, source.err
	case looksDifferent && m != nil && m.hasNewer:
		return nil, wire.ErrNewer
	case mayBeEncoding && isGarbled(source.letters):
		return nil, ErrEncoding
	case err != nil:
		return nil, err
	}
	return m, nil
}

// Problem converts an error of Verify into an explanation for the user.
func Problem(err error) *demes.Error {
	if errors.Is(err, wire.ErrNewer) {
		return demes.Problem(demes.CodeNeedsUpdate, "This file needs a newer version of DeMes",
			"It was not checked: it may be genuine or not. Update DeMes, and try again.")
	}
	for _, cause := range []error{ErrNoExport, ErrCutOff, ErrTooLarge, ErrRestyled, ErrEncoding, ErrWide, ErrUnread, errLargeStream, errIndexAlone} {
		if errors.Is(err, cause) {
			return demes.Problem(demes.CodeBadInput, "This file cannot be checked: "+err.Error(),
				"Do not rely on it. Use the .zip, .html or .jsonl file as DeMes saved it, or ask for a new export.")
		}
	}
	return demes.Problem(demes.CodeBadInput, "This file is not as it was: "+err.Error(), "Ask for the original, or for a new export.")
}

// source ends a text at MaxFile, and remembers why it has ended early.
type source struct {
	from    io.Reader
	left    int
	err     error
	letters string // a few, from the first one that is not ASCII
}

// Read fills p. After each short read, a JSON decoder would go through the same spaces again.
func (s *source) Read(p []byte) (n int, err error) {
	if s.err != nil {
		return 0, s.err
	}
	for more := 0; n < len(p) && err == nil; n += more {
		more, err = s.from.Read(p[n:])
	}
	if s.letters == "" {
		if at := slices.IndexFunc(p[:n], func(b byte) bool { return b >= utf8.RuneSelf }); at >= 0 {
			s.letters = string(p[at:min(n, at+utf8.UTFMax*utf8.UTFMax)])
		}
	}
	s.left -= n
	switch {
	case s.left < 0:
		s.err = ErrTooLarge
	case err == nil || errors.Is(err, io.EOF):
		return n, err
	case errors.Is(err, plaintext.ErrEncoding):
		s.err = ErrEncoding
	case errors.Is(err, plaintext.ErrWide):
		s.err = ErrWide
	case errors.Is(err, plaintext.ErrCutShort):
		s.err = ErrCutOff
	default:
		s.err = fmt.Errorf("%w: %w", ErrUnread, err)
	}
	return n, s.err
}

// isGarbled reports whether a text begins with the bytes of one letter of UTF-8, each taken for a
// letter of an older encoding. Windows PowerShell does that to a file that passes through it.
func isGarbled(text string) bool {
	return slices.ContainsFunc([]*charmap.Charmap{charmap.Windows1252, charmap.Windows1251, charmap.CodePage437, charmap.CodePage850}, func(page *charmap.Charmap) bool {
		var raw []byte
		for _, r := range text {
			b, _ := page.EncodeRune(r) // what it lacks becomes ASCII
			raw = append(raw, b)
		}
		_, size := utf8.DecodeRune(raw)
		return size > 1
	})
}

// space is what JSON and HTML take for blank.
const space = " \t\n\r"

// skipSpace returns the next byte that is not blank, and leaves it unread. It is 0 if there is none.
func skipSpace(text *bufio.Reader) byte {
	for range maxPiece {
		b, err := text.ReadByte()
		if err != nil {
			break
		}
		if strings.IndexByte(space, b) < 0 {
			_ = text.UnreadByte() // one was just read
			return b
		}
	}
	return 0
}

func isBlank(text string) bool { return strings.Trim(text, space) == "" }
