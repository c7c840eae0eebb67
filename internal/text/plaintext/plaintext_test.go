package plaintext

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

var sentences = []string{
	"y", "See you at the lake.", "Grüße aus Łódź", "привет", "سلام به همه", "नमस्ते दुनिया", "明天见，一起去", "สวัสดี", "so 🎉 good",
}

func decodeAll(raw []byte) (string, error) {
	text, err := io.ReadAll(NewReader(bytes.NewReader(raw)))
	return string(text), err
}

var (
	utf16LE = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	utf16BE = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
)

func saved(t testing.TB, e encoding.Encoding, text string) []byte {
	raw, err := e.NewEncoder().Bytes([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func TestTextIsTheSameHoweverItWasSaved(t *testing.T) {
	dice := rand.New(rand.NewPCG(1, 2))
	forms := []encoding.Encoding{unicode.UTF8, utf16LE, utf16BE}
	for range 500 {
		var want string
		for range []int{1, 2, 3, 200}[dice.IntN(4)] {
			want += sentences[dice.IntN(len(sentences))] + "\n"
		}
		form, marks := forms[dice.IntN(len(forms))], dice.IntN(3)
		if form != unicode.UTF8 {
			marks++
		}
		text := strings.Repeat("\ufeff", marks) + strings.ReplaceAll(want, "\n", []string{"\n", "\r\n", "\r"}[dice.IntN(3)])
		raw := saved(t, form, text)
		if got, err := decodeAll(raw); got != want || err != nil {
			t.Fatalf("%.60q reads as %.60q, %v; want %.60q", raw, got, err, want)
		}
		if len(raw) > 200 {
			continue
		}
		if got, err := io.ReadAll(NewReader(iotest.OneByteReader(bytes.NewReader(raw)))); string(got) != want || err != nil {
			t.Fatalf("byte by byte, %q reads as %q, %v; want %q", raw, got, err, want)
		}
	}
}

func TestUTF8StaysAsItIs(t *testing.T) {
	for _, text := range []string{"", "a\nb\nc\n", "1\t2\t3\t", "hello\x00", "\x1b[1mbold\x1b[0m\n", "a\ufeffb", "\ufffd", "ring\a\n"} {
		if got, err := decodeAll([]byte(text)); got != text || err != nil {
			t.Errorf("%q reads as %q, %v", text, got, err)
		}
	}
}

func TestWhatIsNotUnicodeIsNamed(t *testing.T) {
	for raw, want := range map[string]error{
		"Gr\xfc\xdfe\r\n": ErrEncoding, "caf\xc3": ErrEncoding, "\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR": ErrEncoding, "\xff\xfeh\x00i": ErrCutShort,
	} {
		if got, err := decodeAll([]byte(raw)); !errors.Is(err, want) {
			t.Errorf("%q reads as %q, %v; want %v", raw, got, err, want)
		}
	}
}

func TestWideTextWithoutTheMarkOfUTF16IsNamed(t *testing.T) {
	utf32LE, utf32BE := utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM), utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)
	for _, sentence := range sentences {
		line := sentence + "\n"
		for _, raw := range [][]byte{
			saved(t, utf16LE, line), saved(t, utf16BE, line), saved(t, utf32LE, line), saved(t, utf32BE, line),
			saved(t, utf32LE, "\ufeff"+line), saved(t, utf32BE, "\ufeff"+line), saved(t, utf16LE, "hello"), saved(t, utf16BE, "привет"),
		} {
			if got, err := decodeAll(raw); got != "" || !errors.Is(err, ErrWide) {
				t.Errorf("%q reads as %q, %v", raw, got, err)
			}
		}
	}
}

func TestALineIsReturnedWithoutWaitingForMore(t *testing.T) {
	for _, raw := range []string{"y\n", "y\r", "\xff\xfey\x00\n\x00"} {
		input := &countedReads{Reader: strings.NewReader(raw)}
		if got, err := bufio.NewReader(NewReader(input)).ReadString('\n'); got != "y\n" || err != nil || input.reads != 1 {
			t.Errorf("%q reads as %q, %v, after %d reads; want y after one", raw, got, err, input.reads)
		}
	}
}

type countedReads struct {
	io.Reader
	reads int
}

func (c *countedReads) Read(p []byte) (int, error) {
	c.reads++
	return c.Reader.Read(p)
}

func FuzzDecode(f *testing.F) {
	for _, seed := range []string{"a\r\nb\r", "\xef\xbb\xbfa", "\xff\xfea\x00", "\x00a\x00\n", "\x00\x00\xfe\xff\x00\x00\x00a", "caf\xe9"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		text, _ := decodeAll(raw)
		if !utf8.ValidString(text) || strings.Contains(text, "\r") || strings.HasPrefix(text, "\ufeff") {
			t.Errorf("%q reads as %q, which is not clean", raw, text)
		}
	})
}
